/*
 * Commands to a drive, through either driver.
 */
#include "session.h"

#include <endian.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/str.h"
#include "module.h"
#include "sysfs.h"

#define ADMIN_TIMEOUT_MS  120000

bool
dev_has_user(const struct dev_env *env)
{
	return env != NULL ? env->user != NULL : dev_module_exists();
}

int
dev_user(const struct dev_env *env, const struct dev_user_ops **ret, struct fault *f)
{
	if (env == NULL)
		return dev_module_load(ret, f);
	*ret = env->user;
	return 0;
}

bool
dev_drive_is_reachable(const struct dev_env *env, const struct dev_drive *d)
{
	return d->ctrl[0] != '\0' || (dev_is_user_driver(d->driver) && dev_has_user(env));
}

static int
unreachable(const struct dev_drive *d, struct fault *f)
{
	bool user = dev_is_user_driver(d->driver);
	int  r    = fault_set(f, FAULT_BDEV_NOT_FOUND, "drive %s cannot be reached: it has %s%s%s",
			      d->text, d->driver[0] ? "driver " : "no driver", d->driver,
                          user ? ", and the module for SPDK is not installed" : "");

	fault_resolve(f,
		      "give the drive back to the kernel: " CMD("daos_server nvme reset " ARG) "%s",
		      d->text, user ? "; or install " DEV_MODULE_INSTALLED : "");
	return r;
}

int
dev_session_open(const struct dev_env *env, const struct dev_drive *d, struct dev_session *s,
		 struct fault *f)
{
	char path[SYSFS_PATH_MAX];
	int  r;

	*s = (struct dev_session)DEV_SESSION_INIT;
	if (d->ctrl[0] == '\0')
		return unreachable(d, f);
	s->fd = open(dev_sysfs_path(env, path, "/dev/%s", d->ctrl), O_RDWR | O_CLOEXEC);
	if (s->fd >= 0)
		return 0;
	r     = -errno;
	s->fd = -EBADF;
	return fault_plain(f, r, "cannot open drive %s (%s): %s", d->text, d->ctrl, strerror(-r));
}

void
dev_session_close(struct dev_session *s)
{
	if (s->user != NULL)
		s->user->detach(s->ctrl);
	closep(&s->fd);
	*s = (struct dev_session)DEV_SESSION_INIT;
}

static int
admin(const struct dev_session *s, struct nvme_passthru_cmd *cmd)
{
	int r;

	if (cmd->timeout_ms == 0)
		cmd->timeout_ms = ADMIN_TIMEOUT_MS;
	if (s->user != NULL)
		return s->user->admin(s->ctrl, cmd);
	r = nvme_submit_admin_passthru(s->fd, cmd, NULL);
	return r < 0 ? -errno : r;
}

int
dev_identify(const struct dev_session *s, enum nvme_identify_cns cns, uint32_t nsid, void *data)
{
	struct nvme_passthru_cmd cmd = {.opcode   = nvme_admin_identify,
					.nsid     = nsid,
					.addr     = (uint64_t)(uintptr_t)data,
					.data_len = NVME_IDENTIFY_DATA_SIZE,
					.cdw10    = cns};

	return admin(s, &cmd);
}

int
dev_list_namespaces(const struct dev_session *s, struct nvme_ns_list *list)
{
	struct nvme_id_ctrl ctrl = {0};
	struct nvme_id_ns   ns   = {0};
	size_t              n    = 0;
	int                 r    = dev_identify(s, NVME_IDENTIFY_CNS_NS_ACTIVE_LIST, 0, list);

	if (r <= 0 || dev_identify(s, NVME_IDENTIFY_CNS_CTRL, 0, &ctrl) != 0 ||
	    le32toh(ctrl.nn) > ARRAY_SIZE(list->ns))
		return r;
	memset(list, 0, sizeof(*list));
	for (uint32_t id = 1; id <= le32toh(ctrl.nn); id++) {
		r = dev_identify(s, NVME_IDENTIFY_CNS_NS, id, &ns);
		if (r != 0)
			return r;
		if (ns.nsze != 0)
			list->ns[n++] = htole32(id);
	}
	return 0;
}

static int
get_log(const struct dev_session *s, enum nvme_cmd_get_log_lid id, void *data, uint32_t len)
{
	struct nvme_passthru_cmd cmd = {.opcode   = nvme_admin_get_log_page,
					.nsid     = NVME_NSID_ALL,
					.addr     = (uint64_t)(uintptr_t)data,
					.data_len = len,
					.cdw10    = (len / 4 - 1) << 16 | id};

	return admin(s, &cmd);
}

int
dev_smart_log(const struct dev_session *s, struct nvme_smart_log *ret)
{
	return get_log(s, NVME_LOG_LID_SMART, ret, sizeof(*ret));
}

int
dev_vendor_log(const struct dev_session *s, uint8_t id, void *data, uint32_t len)
{
	return get_log(s, (enum nvme_cmd_get_log_lid)id, data, len);
}

int
dev_firmware_slot_log(const struct dev_session *s, struct nvme_firmware_slot *ret)
{
	return get_log(s, NVME_LOG_LID_FW_SLOT, ret, sizeof(*ret));
}

int
dev_firmware_download(const struct dev_session *s, size_t at, void *data, size_t len)
{
	struct nvme_passthru_cmd cmd = {.opcode   = nvme_admin_fw_download,
					.addr     = (uint64_t)(uintptr_t)data,
					.data_len = (uint32_t)len,
					.cdw10    = (uint32_t)(len / 4 - 1),
					.cdw11    = (uint32_t)(at / 4)};

	return admin(s, &cmd);
}

int
dev_firmware_commit(const struct dev_session *s, enum nvme_fw_commit_ca action)
{
	struct nvme_passthru_cmd cmd = {.opcode = nvme_admin_fw_commit,
					.cdw10  = (uint32_t)action << 3};

	return admin(s, &cmd);
}

int
dev_controller_reset(const struct dev_session *s)
{
	if (s->user != NULL)
		return s->user->reset(s->ctrl);
	return ioctl(s->fd, NVME_IOCTL_RESET, NULL) == 0 ? 0 : -errno;
}

uint64_t
dev_namespace_bytes(const struct nvme_id_ns *ns)
{
	uint64_t blocks = le64toh(ns->nsze);
	uint8_t  format, shift;

	nvme_id_ns_flbas_to_lbaf_inuse(ns->flbas, &format);
	shift = ns->lbaf[format].ds;
	return shift < 63 && blocks <= (uint64_t)INT64_MAX >> shift ? blocks << shift : 0;
}

const char *
dev_result_text(int result)
{
	return result < 0 ? strerror(-result) : nvme_status_to_string(result, false);
}
