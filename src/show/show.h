/*
 * What the control API returns, as text and as JSON, in the layout of dmg 2.8 (cli-dmg.md §3, §4). Both dmg and
 * daos_server print with it: the one what hosts answered, the other what it finds on its own host.
 *
 * Texts are appended to a buffer that remembers when memory ran out; the caller looks once, at the end. Order never
 * depends on the order of answers.
 */
#pragma once

#include <daos_control/check.h>
#include <daos_control/firmware.h>
#include <daos_control/network.h>
#include <daos_control/storage.h>
#include <daos_control/telemetry.h>

#include "cli/json.h"
#include "common/str.h"

/* For usable_bytes of a device: the server does not report it. */
#define SHOW_BYTES_UNKNOWN UINT64_MAX

/* ---- programs ---- */
/* Name (const char *), release and source of this program. */
void show_program_json(struct cli_json *j, const void *name);

/* ---- hosts ---- */
/* Host set without ports; fresh memory. */
char *show_without_ports(const char *hosts);
/* "1 host", "2 hosts" */
void show_count(struct strbuf *out, size_t n, const char *one);
/* The hosts without ports between lines of dashes. */
void show_hosts_banner(const char *hosts, struct strbuf *out);

/* ---- storage ---- */
/* `data,meta`, or `NA`. */
void show_roles(uint32_t roles, char *buf, size_t size);
/* struct daosctl_storage_resp */
void show_storage_json(struct cli_json *j, const void *data);
void show_scan(const struct daosctl_storage_resp *r, struct strbuf *out);
void show_scan_verbose(const struct daosctl_storage_resp *r, struct strbuf *out);
void show_health(const struct daosctl_storage_resp *r, struct strbuf *out);
void show_format(const struct daosctl_storage_resp *r, struct strbuf *out);
void show_format_verbose(const struct daosctl_storage_resp *r, struct strbuf *out);
/* struct daosctl_plan_resp: what a format would do. */
void show_plan(const struct daosctl_plan_resp *r, struct strbuf *out);
void show_plan_json(struct cli_json *j, const void *data);
/* Tables of one host's storage, or the line that says there is none. */
void show_scm_modules(const struct daosctl_storage *s, struct strbuf *out);
void show_scm_namespaces(const struct daosctl_storage *s, struct strbuf *out);
void show_nvme_devices(const struct daosctl_storage *s, struct strbuf *out);
/* The same as elements of an open JSON array. */
void show_scm_modules_json(struct cli_json *j, const struct daosctl_storage *s);
void show_scm_namespaces_json(struct cli_json *j, const struct daosctl_storage *s);
void show_nvme_devices_json(struct cli_json *j, const struct daosctl_storage *s);

/* ---- space in use ---- */
void show_usage(const struct daosctl_storage_resp *r, struct strbuf *out);
/* Whether metadata is on SSDs, by the first hosts. */
bool show_is_md_on_ssd(const struct daosctl_storage_resp *r);
/* Then: tiers and ranks. usable: what data of new pools could take in place of what is free. On failure `why` says what hosts lack. */
int show_usage_by_rank(const struct daosctl_storage_resp *r, bool usable, struct strbuf *out,
		       struct strbuf *why);

/* ---- devices in use ---- */
struct show_smd_opts {
	bool devices, pools;
	bool verbose; /* pools with their blobs */
	bool leds;    /* of devices nothing but their LEDs */
};
void show_smd(const struct daosctl_storage_resp *r, const struct show_smd_opts *o,
	      struct strbuf *out);
/* struct daosctl_storage_resp, with the key names of requests about devices in use. */
void show_smd_json(struct cli_json *j, const void *data);

/* ---- firmware ---- */
void show_firmware(const struct daosctl_firmware_resp *r, bool verbose, struct strbuf *out);
/* struct daosctl_firmware_resp */
void show_firmware_json(struct cli_json *j, const void *data);

/* ---- network ---- */
void show_network(const struct daosctl_network_resp *r, struct strbuf *out);
/* struct daosctl_network_resp: host_errors and HostFabrics. */
void show_network_json(struct cli_json *j, const void *data);
/* struct daosctl_network_resp: the map of hosts alone, as daos_server shows its own. */
void show_fabrics_json(struct cli_json *j, const void *data);

/* ---- checker ---- */
/* `TRUST_MS: use the label of the service`, what was done about a finding; fresh memory, NULL on no memory. */
char *show_resolution(const struct daosctl_check_report *r);
void  show_check(const struct daosctl_check_state *s, bool verbose, struct strbuf *out);
void  show_check_policies(const struct daosctl_check_policies *p, struct strbuf *out);
/* struct daosctl_check_state, struct daosctl_check_policies */
void show_check_json(struct cli_json *j, const void *data);
void show_check_policies_json(struct cli_json *j, const void *data);

/* ---- metrics ---- */
void show_metrics(const struct daosctl_metrics *m, struct strbuf *out);
void show_metric_names(const struct daosctl_metrics *m, struct strbuf *out);
/* struct daosctl_metrics */
void show_metrics_json(struct cli_json *j, const void *data);
void show_metric_names_json(struct cli_json *j, const void *data);
