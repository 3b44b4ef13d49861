/*
 * Storage as JSON. Key names and order are those of dmg 2.8; empty lists print null.
 */
#include <stdio.h>
#include <string.h>

#include "ctl/drive_health.h"
#include "show/message_json.h"
#include "show/show_private.h"

#define FIRST_NEW_HEALTH_FIELD 54 /* the number after the last one of DAOS 2.8 */

static void
write_health(struct cli_json *j, const struct daosctl_nvme_health *h)
{
	static const char *const omit[] = {"status", "dev_uuid", "total_bytes", "avail_bytes", NULL};

	cli_json_object(j);
	show_message_fields_since(j, &drive_health_message(h)->base, omit, FIRST_NEW_HEALTH_FIELD);
	cli_json_object_end(j);
}

void
show_nvme_device_json(struct cli_json *j, const struct daosctl_nvme_device *d)
{
	cli_json_object(j);
	cli_json_set_string(j, "info", d->info);
	cli_json_set_string(j, "model", d->model);
	cli_json_set_string(j, "serial", d->serial);
	cli_json_set_string(j, "pci_addr", d->pci_addr);
	cli_json_set_string(j, "fw_rev", d->fw_rev);
	cli_json_set_string(j, "vendor_id", d->vendor_id);
	cli_json_set_string(j, "pci_type", d->pci_type);
	cli_json_set_i64(j, "socket_id", d->socket);
	cli_json_key(j, "health_stats");
	if (d->health != NULL)
		write_health(j, d->health);
	else
		cli_json_null(j);
	if (cli_json_list(j, "namespaces", d->n_namespaces)) {
		for (size_t i = 0; i < d->n_namespaces; i++) {
			cli_json_object(j);
			cli_json_set_u64(j, "id", d->namespaces[i].id);
			cli_json_set_u64(j, "size", d->namespaces[i].size_bytes);
			cli_json_object_end(j);
		}
		cli_json_array_end(j);
	}
	if (cli_json_list(j, "smd_devices", d->n_smd_devices)) {
		for (size_t i = 0; i < d->n_smd_devices; i++)
			show_smd_device_json(j, &d->smd_devices[i]);
		cli_json_array_end(j);
	}
	cli_json_set_string(j, "dev_state", d->dev_state);
	cli_json_set_string(j, "led_state", d->led_state);
	cli_json_object_end(j);
}

void
show_smd_device_json(struct cli_json *j, const struct daosctl_smd_device *d)
{
	/* Where a device is seen from its controller the way back is empty. */
	static const struct daosctl_nvme_device none = {.info      = "",
							.model     = "",
							.serial    = "",
							.pci_addr  = "",
							.fw_rev    = "",
							.vendor_id = "",
							.pci_type  = "",
							.dev_state = "UNKNOWN",
							.led_state = "NA"};
	char                                    roles[24];

	show_roles(d->roles, roles, sizeof(roles));
	cli_json_object(j);
	cli_json_set_u64(j, "role_bits", d->roles);
	cli_json_set_string(j, "uuid", d->uuid);
	cli_json_key(j, "tgt_ids");
	if (d->targets == NULL) {
		cli_json_null(j);
	} else {
		cli_json_array(j);
		for (size_t i = 0; i < d->n_targets; i++)
			cli_json_i64(j, d->targets[i]);
		cli_json_array_end(j);
	}
	cli_json_set_u64(j, "rank", d->rank);
	cli_json_set_u64(j, "total_bytes", d->total_bytes);
	cli_json_set_u64(j, "avail_bytes", d->avail_bytes);
	if (d->usable_bytes == SHOW_BYTES_UNKNOWN)
		cli_json_set_null(j, "usable_bytes");
	else
		cli_json_set_u64(j, "usable_bytes", d->usable_bytes);
	cli_json_set_u64(j, "cluster_size", d->cluster_size);
	cli_json_set_u64(j, "meta_size", d->meta_size);
	cli_json_set_u64(j, "meta_wal_size", d->meta_wal_size);
	cli_json_set_u64(j, "rdb_size", d->rdb_size);
	cli_json_set_u64(j, "rdb_wal_size", d->rdb_wal_size);
	cli_json_set_string(j, "roles", roles);
	cli_json_set_bool(j, "has_sys_xs", d->has_sys_xs);
	cli_json_key(j, "ctrlr");
	show_nvme_device_json(j, d->ctrlr ? d->ctrlr : &none);
	cli_json_set_u64(j, "ctrlr_namespace_id", d->namespace_id);
	cli_json_object_end(j);
}

void
show_scm_module_json(struct cli_json *j, const struct daosctl_scm_module *m)
{
	cli_json_object(j);
	cli_json_set_u64(j, "ChannelID", m->channel);
	cli_json_set_u64(j, "ChannelPosition", m->channel_slot);
	cli_json_set_u64(j, "ControllerID", m->controller);
	cli_json_set_u64(j, "SocketID", m->socket);
	cli_json_set_u64(j, "PhysicalID", m->physical_id);
	cli_json_set_u64(j, "Capacity", m->capacity_bytes);
	cli_json_set_string(j, "UID", m->uid);
	cli_json_set_string(j, "PartNumber", m->part_number);
	cli_json_set_string(j, "FirmwareRevision", m->firmware);
	cli_json_set_string(j, "HealthState", m->health);
	cli_json_object_end(j);
}

static void
write_scm_mount(struct cli_json *j, const struct daosctl_scm_mount *m)
{
	cli_json_object(j);
	cli_json_set_string(j, "class", m->scm_class);
	cli_json_set_strings(j, "device_list", m->device_list, m->n_devices);
	cli_json_set_string(j, "info", m->info);
	cli_json_set_string(j, "path", m->path);
	cli_json_set_u64(j, "rank", m->rank);
	cli_json_set_u64(j, "total_bytes", m->total_bytes);
	cli_json_set_u64(j, "avail_bytes", m->avail_bytes);
	cli_json_set_u64(j, "usable_bytes", m->usable_bytes);
	cli_json_object_end(j);
}

static void
write_scm_namespace(struct cli_json *j, const struct daosctl_scm_namespace *ns)
{
	cli_json_object(j);
	cli_json_set_string(j, "uuid", ns->uuid);
	cli_json_set_string(j, "blockdev", ns->blockdev);
	cli_json_set_string(j, "dev", ns->dev);
	cli_json_set_u64(j, "numa_node", ns->numa_node);
	cli_json_set_u64(j, "size", ns->size_bytes);
	cli_json_key(j, "mount");
	if (ns->mount != NULL)
		write_scm_mount(j, ns->mount);
	else
		cli_json_null(j);
	cli_json_object_end(j);
}

/* One form for the host and its nodes; the figures a level does not have are 0. */
static void
write_mem(struct cli_json *j, const struct daosctl_mem_info *total,
	  const struct daosctl_mem_node *node)
{
	cli_json_object(j);
	cli_json_set_u64(j, "numa_node_index", node ? node->numa_node : 0);
	cli_json_set_u64(j, "hugepages_total",
			 node ? node->hugepages_total : total->hugepages_total);
	cli_json_set_u64(j, "hugepages_free", node ? node->hugepages_free : total->hugepages_free);
	cli_json_set_u64(j, "hugepages_reserved", node ? 0 : total->hugepages_reserved);
	cli_json_set_u64(j, "hugepages_surplus",
			 node ? node->hugepages_surplus : total->hugepages_surplus);
	cli_json_set_u64(j, "hugepage_size_kb", node ? 0 : total->hugepage_size_kb);
	cli_json_set_u64(j, "mem_total_kb", node ? node->mem_total_kb : total->mem_total_kb);
	cli_json_set_u64(j, "mem_free_kb", node ? node->mem_free_kb : total->mem_free_kb);
	cli_json_set_u64(j, "mem_available_kb", node ? 0 : total->mem_available_kb);
	cli_json_set_u64(j, "mem_used_kb", node ? node->mem_used_kb : 0);
	if (node == NULL && cli_json_list(j, "numa_nodes", total->n_nodes)) {
		for (size_t i = 0; i < total->n_nodes; i++)
			write_mem(j, NULL, &total->nodes[i]);
		cli_json_array_end(j);
	}
	cli_json_object_end(j);
}

void
show_nvme_devices_json(struct cli_json *j, const struct daosctl_storage *s)
{
	for (size_t i = 0; i < s->n_nvme_devices; i++)
		show_nvme_device_json(j, &s->nvme_devices[i]);
}

void
show_scm_modules_json(struct cli_json *j, const struct daosctl_storage *s)
{
	for (size_t i = 0; i < s->n_scm_modules; i++)
		show_scm_module_json(j, &s->scm_modules[i]);
}

void
show_scm_namespaces_json(struct cli_json *j, const struct daosctl_storage *s)
{
	for (size_t i = 0; i < s->n_scm_namespaces; i++)
		write_scm_namespace(j, &s->scm_namespaces[i]);
}

static void
write_storage(struct cli_json *j, const struct daosctl_storage *s)
{
	cli_json_object(j);
	if (cli_json_list(j, "nvme_devices", s->n_nvme_devices)) {
		show_nvme_devices_json(j, s);
		cli_json_array_end(j);
	}
	if (cli_json_list(j, "scm_modules", s->n_scm_modules)) {
		show_scm_modules_json(j, s);
		cli_json_array_end(j);
	}
	if (cli_json_list(j, "scm_namespaces", s->n_scm_namespaces)) {
		show_scm_namespaces_json(j, s);
		cli_json_array_end(j);
	}
	if (cli_json_list(j, "scm_mount_points", s->n_scm_mounts)) {
		for (size_t i = 0; i < s->n_scm_mounts; i++)
			write_scm_mount(j, &s->scm_mounts[i]);
		cli_json_array_end(j);
	}
	cli_json_key(j, "smd_info");
	if (s->smd != NULL)
		show_smd_info_json(j, s->smd);
	else
		cli_json_null(j);
	cli_json_set_bool(j, "reboot_required", false);
	cli_json_key(j, "mem_info");
	if (s->mem_info != NULL)
		write_mem(j, s->mem_info, NULL);
	else
		cli_json_null(j);
	cli_json_object_end(j);
}

static void
write_host(struct cli_json *j, const void *entry)
{
	const struct daosctl_host_storage *h = entry;

	cli_json_key(j, "storage");
	write_storage(j, &h->storage);
	cli_json_set_string(j, "hosts", h->hosts);
}

static void
write_resp(struct cli_json *j, const struct daosctl_storage_resp *r, const char *key)
{
	cli_json_object(j);
	show_errors_json(j, &r->errors);
	cli_json_key(j, key);
	show_map_json(j, r->hosts, r->n_hosts, sizeof(*r->hosts),
		      offsetof(struct daosctl_host_storage, hash), write_host);
	cli_json_object_end(j);
}

void
show_storage_json(struct cli_json *j, const void *data)
{
	write_resp(j, data, "HostStorage");
}

void
show_smd_json(struct cli_json *j, const void *data)
{
	write_resp(j, data, "host_storage_map");
}
