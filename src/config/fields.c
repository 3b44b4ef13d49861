/*
 * The field table: every key of daos_server.yml, daos_control.yml and daos_agent.yml, in the order
 * in which upstream writes them. Decoder, defaults, printer, sample and suggestions are all driven by it.
 */
#include "config/config_private.h"

#include <string.h>

#include "common/version.h"
#include "config/agent.h"

#define STRINGIFY(x) #x
#define TO_STRING(x) STRINGIFY(x)
#define PORT_TEXT    TO_STRING(DAOS_DEFAULT_PORT)
#define CERTS        "/etc/daos/certs/"

/* One key: the member of the struct that holds it, its name, its type, then what else applies. */
#define ROW(type_, member, key, kind, ...)                                                         \
	{.name   = key,                                                                            \
	 .type   = CFG_TYPE_##kind,                                                                \
	 .offset = offsetof(struct type_, member),                                                 \
	 __VA_ARGS__}

/* The certificates of a role; `role` is the file name stem. */
#define TRANSPORT_ROWS(role, ...)                                                                  \
	{                                                                                          \
	    ROW(cfg_transport, allow_insecure, "allow_insecure", BOOL, .def = "false",             \
		.flags = CFG_FIELD_ALWAYS | CFG_FIELD_COMMON,                                      \
		.help  = "true: no TLS, no certificates; anyone on the network is trusted"),        \
	    ROW(cfg_transport, client_cert_dir, "client_cert_dir", STRING, .applies = CFG_LIVE, __VA_ARGS__,            \
		.help = "servers only: directory of the certificates of known clients; only its owner may write it"),           \
	    ROW(cfg_transport, ca_cert, "ca_cert", STRING, .applies = CFG_LIVE, .def = CERTS "daosCA.crt",              \
		.flags = CFG_FIELD_ALWAYS, .help = "certificate of the authority"),                \
	    ROW(cfg_transport, cert, "cert", STRING, .applies = CFG_LIVE, .def = CERTS role ".crt",                     \
		.flags = CFG_FIELD_ALWAYS, .help = "certificate of this program"),                 \
	    ROW(cfg_transport, key, "key", STRING, .applies = CFG_LIVE, .def = CERTS role ".key",                       \
		.flags = CFG_FIELD_ALWAYS, .help = "private key of that certificate"),             \
	    ROW(cfg_transport, disable_static_rsa, "disable_static_rsa", BOOL, .applies = CFG_LIVE,                     \
		.flags = CFG_FIELD_OURS,                                                           \
		.help  = "true: require forward secrecy; locks out upstream's programs"),           \
	    ROW(cfg_transport, disable_session_resumption, "disable_session_resumption", BOOL, .applies = CFG_LIVE,     \
		.flags = CFG_FIELD_OURS, .help = "true: never resume or store TLS sessions"),      \
	}

static const struct cfg_field server_transport_fields[] =
    TRANSPORT_ROWS("server", .def = CERTS "clients");
static const struct cfg_field admin_transport_fields[] = TRANSPORT_ROWS("admin", .def = NULL);

static const struct cfg_schema server_transport_schema = {
    "transport_config", sizeof(struct cfg_transport), server_transport_fields,
    ARRAY_SIZE(server_transport_fields)};
static const struct cfg_schema admin_transport_schema = {
    "transport_config", sizeof(struct cfg_transport), admin_transport_fields,
    ARRAY_SIZE(admin_transport_fields)};

/* Keys of struct cfg_fabric, which stand directly in the map that holds it. */
#define FABRIC_ROWS(t)                                                                             \
	ROW(t, fabric.provider, "provider", STRING, .flags = CFG_FIELD_COMMON,                     \
	    .help = "fabric provider, e.g. ofi+tcp; required at the top level, for all engines"),  \
	    ROW(t, fabric.fabric_iface, "fabric_iface", STRING,                                    \
		.help = "network interface; each engine needs its own key or the top level's"),    \
	    ROW(t, fabric.fabric_iface_port, "fabric_iface_port", INT, .range = "1 or more",       \
		.unset = "none",                                                                   \
		.help  = "first fabric port; each engine needs its own key or the top level's"),    \
	    ROW(t, fabric.bypass_health_chk, "bypass_health_chk", OPT_BOOL, .applies = CFG_AT_LAUNCH,                        \
		.help = "true: the engine never reads the drives' health logs, so the alerts "     \
			"DaosDriveFailing, DaosDriveWorn and DaosDriveHot cannot fire"),           \
	    ROW(t, fabric.crt_timeout, "crt_timeout", U32, .applies = CFG_AT_LAUNCH,                                         \
		.help = "seconds until an RPC between engines times out; 0: engine default"),      \
	    ROW(t, fabric.secondary_provider_endpoints, "secondary_provider_endpoints", INT_LIST,  \
		.range = "1 or more",                                                              \
		.help  = "unused: endpoints of secondary providers, which are not supported"),      \
	    ROW(t, fabric.disable_srx, "disable_srx", BOOL, .flags = CFG_FIELD_COMMON,             \
		.help = "true: no shared receive contexts"),                                       \
	    ROW(t, fabric.fabric_auth_key, "fabric_auth_key", STRING, .flags = CFG_FIELD_COMMON,   \
		.help = "authorization key of the fabric")

static const struct cfg_field tier_fields[] = {
    ROW(cfg_tier, class, "class", CLASS, .flags = CFG_FIELD_ALWAYS | CFG_FIELD_FORMATTED,
	.range = "dcpm, ram, dir, nvme, file or kdev", .unset = "required",
	.help = "kind of storage; dcpm, ram and dir are SCM and come first"),
    ROW(cfg_tier, scm_mount, "scm_mount", STRING, .flags = CFG_FIELD_FORMATTED,
	.help = "classes dcpm, ram and dir: where the SCM is mounted; required for them"),
    ROW(cfg_tier, scm_size, "scm_size", U64, .range = "4 or more",
	.unset = "as large as memory allows", .help = "class ram: size in GiB"),
    ROW(cfg_tier, scm_hugepages_disabled, "scm_hugepages_disabled", OPT_BOOL, .implied = "true",
	.help = "class ram: false mounts the ramdisk with transparent hugepages"),
    ROW(cfg_tier, scm_list, "scm_list", LIST, .flags = CFG_FIELD_FORMATTED,
	.help = "class dcpm: the one PMem device"),
    ROW(cfg_tier, bdev_list, "bdev_list", BDEV_LIST, .flags = CFG_FIELD_FORMATTED,
	.help = "class nvme: PCI addresses; file and kdev: paths"),
    ROW(cfg_tier, bdev_number, "bdev_number", INT, .help = "accepted and not used"),
    ROW(cfg_tier, bdev_size, "bdev_size", INT, .range = "1 or more", .unset = "none",
	.flags = CFG_FIELD_FORMATTED,
	.help = "class file: size of each file in GiB; required for it"),
    ROW(cfg_tier, bdev_busid_range, "bdev_busid_range", BUS_RANGE,
	.range = "LOW-HIGH, 0 to 255 each",
	.unset = "none",
	.help  = "deprecated: bdev_hotplug_range for PCI domain 0000"),
    ROW(cfg_tier, bdev_hotplug_range, "bdev_hotplug_range", LIST,
	.range = "DOMAIN:BUS or DOMAIN:LOW-HIGH, in hexadecimal without 0x",
	.unset = "the buses of bdev_list; before engine 2.8.2, those of its NUMA node if no other "
		 "engine has them",
	.help  = "class nvme without a VMD: PCI buses on which the engine takes new drives; in one "
		 "tier, for all. Upstream's server knows it from 2.8.2"),
    ROW(cfg_tier, bdev_roles, "bdev_roles", ROLES, .range = "data, meta, wal",
	.flags = CFG_FIELD_FORMATTED,
	.help = "what this tier holds with MD-on-SSD; needs control_metadata.path"),
};
const struct cfg_schema cfg_tier_schema = {"a storage tier", sizeof(struct cfg_tier), tier_fields,
					   ARRAY_SIZE(tier_fields)};

static const struct cfg_field acceleration_fields[] = {
    ROW(cfg_acceleration, engine, "engine", STRING, .range = "none, spdk or dml", .implied = "none",
	.help = "accelerator for checksums and data movement"),
    ROW(cfg_acceleration, options, "options", ACCEL_OPTIONS, .range = "move, crc",
	.unset = "both, if there is an accelerator", .help = "what is accelerated"),
};
static const struct cfg_schema acceleration_schema = {
    "acceleration", sizeof(struct cfg_acceleration), acceleration_fields,
    ARRAY_SIZE(acceleration_fields)};

/* Maps without a type of their own are described with offsets inside the engine or the server. */
static const struct cfg_field spdk_rpc_fields[] = {
    ROW(cfg_engine, spdk_rpc_server.enable, "enable", BOOL,
	.help = "run SPDK's JSON-RPC server in the engine"),
    ROW(cfg_engine, spdk_rpc_server.sock_addr, "sock_addr", STRING, .unset = "SPDK's default",
	.help = "socket of that server"),
};
static const struct cfg_field auto_faulty_fields[] = {
    ROW(cfg_engine, bdev_auto_faulty.enable, "enable", BOOL,
	.help = "true: use the two limits below instead of the engine's own; set both"),
    ROW(cfg_engine, bdev_auto_faulty.max_io_errs, "max_io_errs", U32,
	.help = "I/O errors after which a device is set faulty"),
    ROW(cfg_engine, bdev_auto_faulty.max_csum_errs, "max_csum_errs", U32,
	.help = "checksum errors after which a device is set faulty"),
};
static const struct cfg_field iobuf_fields[] = {
    ROW(cfg_engine, spdk_iobuf.small_pool_count, "small_pool_count", U32,
	.help = "small I/O buffers; 0: engine default"),
    ROW(cfg_engine, spdk_iobuf.large_pool_count, "large_pool_count", U32,
	.help = "large I/O buffers; 0: engine default"),
};
static const struct cfg_schema spdk_rpc_schema    = {"spdk_rpc_server", 0, spdk_rpc_fields,
						     ARRAY_SIZE(spdk_rpc_fields)};
static const struct cfg_schema auto_faulty_schema = {"bdev_auto_faulty", 0, auto_faulty_fields,
						     ARRAY_SIZE(auto_faulty_fields)};
static const struct cfg_schema iobuf_schema       = {"spdk_iobuf", 0, iobuf_fields,
						     ARRAY_SIZE(iobuf_fields)};

/* A map whose rows carry offsets of the struct around it. */
#define GROUP(key, schema_, ...)                                                                   \
	{.name = key, .type = CFG_TYPE_MAP, .offset = 0, .schema = &schema_, __VA_ARGS__}

static const struct cfg_field engine_fields[] = {
    ROW(cfg_engine, modules, "modules", STRING, .applies = CFG_LIVE,
	.help  = "no effect; use the option --modules of daos_server start",
	.unset = "the engine's default"),
    ROW(cfg_engine, targets, "targets", INT, .range = "1 or more", .unset = "required",
	.flags = CFG_FIELD_FORMATTED, .help = "targets of the engine; one core each"),
    ROW(cfg_engine, nr_xs_helpers, "nr_xs_helpers", INT, .def = "0", .range = "0 or more",
	.flags = CFG_FIELD_ALWAYS, .help = "helper threads of the engine"),
    ROW(cfg_engine, first_core, "first_core", OPT_INT, .range = "0 or more", .min = INT64_MIN,
	.unset = "none", .help = "first core of the engine; not together with pinned_numa_node"),
    ROW(cfg_engine, log_mask, "log_mask", STRING, .applies = CFG_AT_LAUNCH,
	.unset = "D_LOG_MASK of env_vars, else the engine's default",
	.help =
	    "engine log mask: ERR, WARN, INFO or DEBUG, also for a facility, e.g. ERR,mgmt=DEBUG"),
    ROW(cfg_engine, log_file, "log_file", STRING, .applies = CFG_AT_LAUNCH,
	.help = "engine log file"),
    ROW(cfg_engine, storage, "storage", TIERS, .schema = &cfg_tier_schema,
	.flags = CFG_FIELD_ALWAYS | CFG_FIELD_FORMATTED, .unset = "required",
	.help = "SCM tier first, then block device tiers"),
    ROW(cfg_engine, acceleration, "acceleration", MAP, .schema = &acceleration_schema,
	.help = "hardware acceleration"),
    GROUP("spdk_rpc_server", spdk_rpc_schema, .help = "SPDK's own control interface"),
    GROUP("bdev_auto_faulty", auto_faulty_schema, .help = "automatic eviction of devices"),
    GROUP("spdk_iobuf", iobuf_schema, .help = "SPDK buffer pools"),
    FABRIC_ROWS(cfg_engine),
    ROW(cfg_engine, env_vars, "env_vars", LIST, .applies = CFG_AT_LAUNCH, .range = "NAME=VALUE",
	.help = "environment variables of the engine; DAOS_DTX_BATCHED_ULT_MAX is 0 by default "
		"for a release with stale reads after a restart"),
    ROW(cfg_engine, env_pass_through, "env_pass_through", LIST, .applies = CFG_AT_LAUNCH,
	.help = "names of variables that the engine takes over from daos_server"),
    ROW(cfg_engine, pinned_numa_node, "pinned_numa_node", OPT_INT, .range = "0 or more",
	.unset = "from fabric_iface, unless first_core is set",
	.help  = "NUMA node whose cores the engine uses"),
    ROW(cfg_engine, engine_path, "engine_path", STRING, .applies = CFG_AT_LAUNCH,
	.flags = CFG_FIELD_OURS, .unset = "the top level's",
	.help = "daos_engine program of this engine"),
};
const struct cfg_schema cfg_engine_schema = {"an engine", sizeof(struct cfg_engine), engine_fields,
					     ARRAY_SIZE(engine_fields)};

static const struct cfg_field support_fields[] = {
    ROW(cfg_server, support_config.file_transfer_exec, "file_transfer_exec", STRING, .applies = CFG_LIVE,
	.help = "program that copies collected logs away"),
};
static const struct cfg_field metadata_fields[] = {
    ROW(cfg_server, control_metadata.path, "path", STRING, .flags = CFG_FIELD_FORMATTED,
	.help = "directory for the control plane's own data; needed when metadata is kept on SSD"),
    ROW(cfg_server, control_metadata.device, "device", STRING, .flags = CFG_FIELD_FORMATTED,
	.help = "device mounted at path"),
    ROW(cfg_server, control_metadata.allow_spdk_conf_override, "allow_spdk_conf_override", BOOL,
	.flags = CFG_FIELD_ALWAYS,
	.help  = "true: an SPDK configuration kept there is used as it stands"),
};
static const struct cfg_schema support_schema  = {"support_config", 0, support_fields,
						  ARRAY_SIZE(support_fields)};
static const struct cfg_schema metadata_schema = {"control_metadata", 0, metadata_fields,
						  ARRAY_SIZE(metadata_fields)};

static const struct cfg_field server_fields[] = {
    ROW(cfg_server, port, "port", INT, .def = PORT_TEXT, .range = "1 to 65535",
	.flags = CFG_FIELD_ALWAYS | CFG_FIELD_COMMON, .help = "port of the control plane"),
    ROW(cfg_server, control_iface, "control_iface", STRING, .unset = "all addresses",
	.help = "listen on the first IPv4 address of this interface only"),
    ROW(cfg_server, control_addr, "control_addr", STRING, .flags = CFG_FIELD_OURS,
	.range = "numeric IPv4 address",
	.help  = "listen on this address only, and be known by it; lets servers share a machine"),
    ROW(cfg_server, transport_config, "transport_config", MAP, .applies = CFG_LIVE,
	.schema = &server_transport_schema, .flags = CFG_FIELD_ALWAYS, .help = "certificates"),
    ROW(cfg_server, engines, "engines", ENGINES, .schema = &cfg_engine_schema,
	.flags = CFG_FIELD_ALWAYS | CFG_FIELD_FORMATTED,
	.help  = "one entry for each engine; a server without any only answers scans"),
    ROW(cfg_server, bdev_exclude, "bdev_exclude", LIST,
	.help = "PCI addresses that are never used"),
    ROW(cfg_server, bdev_power_protected, "bdev_power_protected", BOOL, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS,
	.help  = "true: the drives keep their write caches through a loss of power, so a first "
		 "format accepts a cache that is on"),
    ROW(cfg_server, disable_vfio, "disable_vfio", BOOL, .def = "false", .flags = CFG_FIELD_ALWAYS,
	.help = "true: NVMe without VFIO; needs root"),
    ROW(cfg_server, disable_vmd, "disable_vmd", OPT_BOOL, .flags = CFG_FIELD_ALWAYS,
	.help = "true: do not use drives behind a VMD"),
    ROW(cfg_server, disable_hotplug, "disable_hotplug", OPT_BOOL, .flags = CFG_FIELD_ALWAYS,
	.help = "true: no NVMe hotplug"),
    ROW(cfg_server, nr_hugepages, "nr_hugepages", INT, .def = "0", .range = "0 to 2147483647",
	.flags = CFG_FIELD_ALWAYS, .help = "hugepages for all engines together; 0: computed"),
    ROW(cfg_server, system_ram_reserved, "system_ram_reserved", INT, .def = "64",
	.range = "1 or more", .flags = CFG_FIELD_ALWAYS,
	.help = "GiB of memory left to the system when a ramdisk is sized"),
    ROW(cfg_server, disable_hugepages, "disable_hugepages", BOOL, .def = "false",
	.flags = CFG_FIELD_ALWAYS, .help = "true: no hugepages at all"),
    ROW(cfg_server, allow_numa_imbalance, "allow_numa_imbalance", BOOL, .def = "false",
	.flags = CFG_FIELD_ALWAYS,
	.help  = "true: NUMA nodes may have different numbers of engines"),
    ROW(cfg_server, allow_thp, "allow_thp", BOOL, .def = "false", .flags = CFG_FIELD_ALWAYS,
	.help = "true: transparent hugepages of the host are tolerated"),
    ROW(cfg_server, kernel_config_path, "kernel_config_path", STRING, .applies = CFG_LIVE,
	.help = "of releases after DAOS 2.8; accepted and not used"),
    ROW(cfg_server, control_log_mask, "control_log_mask", LOG_LEVEL, .applies = CFG_LIVE,
	.def = "INFO", .range = "DISABLED, TRACE, DEBUG, INFO, NOTICE or ERROR",
	.flags = CFG_FIELD_ALWAYS, .help = "how much daos_server logs"),
    ROW(cfg_server, control_log_file, "control_log_file", STRING, .applies = CFG_LIVE,
	.help = "log file of daos_server, besides standard output and error"),
    ROW(cfg_server, control_log_json, "control_log_json", BOOL, .applies = CFG_LIVE,
	.help = "true: one JSON object a log line"),
    ROW(cfg_server, helper_log_file, "helper_log_file", STRING, .applies = CFG_LIVE,
	.help = "log file of daos_server_helper"),
    ROW(cfg_server, firmware_helper_log_file, "firmware_helper_log_file", STRING,
	.applies = CFG_LIVE, .help = "log file of the firmware helper"),
    ROW(cfg_server, fault_path, "fault_path", STRING, .range = "1 or 2 levels",
	.unset = "/HOSTNAME", .help = "fault domain of this host, e.g. /rack0/host1"),
    ROW(cfg_server, telemetry_port, "telemetry_port", INT, .applies = CFG_LIVE,
	.range = "0 to 65535", .help = "port of the metrics exporter; 0: none"),
    ROW(cfg_server, core_dump_filter, "core_dump_filter", U8, .applies = CFG_AT_LAUNCH, .def = "19",
	.range = "0 to 255", .help = "bits for /proc/self/coredump_filter; 0: left alone"),
    ROW(cfg_server, client_env_vars, "client_env_vars", LIST, .applies = CFG_LIVE,
	.range = "NAME=VALUE", .help = "environment variables that are passed to clients"),
    GROUP("support_config", support_schema, .applies = CFG_LIVE, .help = "collecting logs"),
    ROW(cfg_server, name, "name", STRING, .def = DAOS_DEFAULT_SYSTEM, .range = "1 to 15 bytes",
	.flags = CFG_FIELD_ALWAYS | CFG_FIELD_FORMATTED, .help = "name of the DAOS system"),
    ROW(cfg_server, socket_dir, "socket_dir", STRING, .def = CFG_SOCKET_DIR,
	.flags = CFG_FIELD_ALWAYS,
	.help  = "directory of the sockets between daos_server and its engines"),
    FABRIC_ROWS(cfg_server),
    ROW(cfg_server, mgmt_svc_replicas, "mgmt_svc_replicas", LIST, .applies = CFG_LIVE,
	.range = "HOST or HOST:PORT, an odd number", .flags = CFG_FIELD_ALWAYS,
	.unset = "localhost:" PORT_TEXT, .help = "hosts that keep the system database"),
    GROUP("control_metadata", metadata_schema, .help = "where the control plane keeps its data"),
    ROW(cfg_server, fault_cb, "fault_cb", STRING, .flags = CFG_FIELD_ALWAYS,
	.help = "program that prints the fault domain; instead of fault_path"),
    ROW(cfg_server, hyperthreads, "hyperthreads", BOOL, .applies = CFG_LIVE, .def = "false",
	.flags = CFG_FIELD_ALWAYS, .help = "accepted and not used"),
    ROW(cfg_server, disable_engine_auto_restart, "disable_engine_auto_restart", BOOL,
	.applies = CFG_LIVE, .def = "false", .flags = CFG_FIELD_ALWAYS,
	.help = "true: do not restart an engine that terminated because it was excluded"),
    ROW(cfg_server, engine_auto_restart_min_delay, "engine_auto_restart_min_delay", INT,
	.applies = CFG_LIVE, .range = "0 or more", .implied = "300",
	.help = "minimum seconds between two automatic restarts; a restart that the leader orders "
		"begins no delay; 0: the default"),
    ROW(cfg_server, disable_engine_corrections, "disable_engine_corrections", BOOL,
	.applies = CFG_AT_LAUNCH, .flags = CFG_FIELD_OURS | CFG_FIELD_CORRECTIONS,
	.help = "true: start upstream's engine without the library that corrects its defects"),
    ROW(cfg_server, engine_path, "engine_path", STRING, .applies = CFG_AT_LAUNCH,
	.flags = CFG_FIELD_OURS, .unset = "the first on PATH, else the one beside daos_server",
	.help = "daos_engine program of all engines"),
    ROW(cfg_server, engine_qualification, "engine_qualification", STRING, .applies = CFG_AT_LAUNCH,
	.flags = CFG_FIELD_OURS | CFG_FIELD_CORRECTIONS, .range = "an absolute path",
	.unset = "only a known engine version gets corrections",
	.help  = "result file of daos_qualify; read at each start of an engine"),
    ROW(cfg_server, engine_ready_timeout, "engine_ready_timeout", INT, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS, .range = "0 or more", .implied = "300",
	.help = "seconds an engine may take to become ready before it is stopped; 0: the default"),
    ROW(cfg_server, allow_scrubber, "allow_scrubber", BOOL, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS,
	.help  = "true: pools may turn on the scrubber of an engine that it can crash"),
    ROW(cfg_server, disable_ms_backup, "disable_ms_backup", BOOL, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS,
	.help =
	    "true: save no periodic backups of the system database, and let an erase or a format "
	    "go on if it cannot save one"),
    ROW(cfg_server, ms_backup_dir, "ms_backup_dir", STRING, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS, .range = "an absolute path",
	.unset = "backups in the service's state directory, if it has one",
	.help  = "directory for backups of the system database"),
    ROW(cfg_server, ms_backup_interval, "ms_backup_interval", INT, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS, .range = "0 or more", .implied = "3600",
	.help = "seconds between periodic backups; 0: the default"),
    ROW(cfg_server, ms_backup_keep, "ms_backup_keep", INT, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS, .range = "0 or more", .implied = "24",
	.help = "number of periodic backups to keep; 0: the default"),
    ROW(cfg_server, power_on_wait, "power_on_wait", INT, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS, .range = "0 or more", .implied = "1800",
	.help = "seconds that ranks may be late after a stop or a power failure; 0: the default"),
    ROW(cfg_server, telemetry_upstream_only, "telemetry_upstream_only", BOOL, .applies = CFG_LIVE,
	.flags = CFG_FIELD_OURS,
	.help  = "true: /metrics omits the daos_ metrics, which DAOS 2.8 does not have"),
    ROW(cfg_server, access_points, "access_points", LIST, .applies = CFG_LIVE,
	.flags = CFG_FIELD_DEPRECATED, .help = "old name of mgmt_svc_replicas"),
    ROW(cfg_server, enable_hotplug, "enable_hotplug", OPT_BOOL, .flags = CFG_FIELD_DEPRECATED,
	.help = "opposite of disable_hotplug"),
};
/* The decoder marks the keys it has seen in one word. */
_Static_assert(ARRAY_SIZE(server_fields) <= CFG_MAX_FIELDS, "too many keys in one map");
_Static_assert(ARRAY_SIZE(engine_fields) <= CFG_MAX_FIELDS, "too many keys in one map");

const struct cfg_schema cfg_server_schema = {"daos_server.yml", sizeof(struct cfg_server),
					     server_fields, ARRAY_SIZE(server_fields)};

static const struct cfg_field control_fields[] = {
    ROW(cfg_control, name, "name", STRING, .def = DAOS_DEFAULT_SYSTEM, .range = "1 to 15 bytes",
	.flags = CFG_FIELD_ALWAYS, .help = "name of the DAOS system"),
    ROW(cfg_control, port, "port", INT, .def = PORT_TEXT, .range = "1 to 65535",
	.flags = CFG_FIELD_ALWAYS, .help = "port for hosts without one"),
    ROW(cfg_control, hostlist, "hostlist", LIST, .flags = CFG_FIELD_ALWAYS,
	.unset = "localhost:" PORT_TEXT, .help = "hosts to talk to, e.g. node[1-8]"),
    ROW(cfg_control, transport_config, "transport_config", MAP, .schema = &admin_transport_schema,
	.flags = CFG_FIELD_ALWAYS, .help = "certificates"),
};
const struct cfg_schema cfg_control_schema = {"daos_control.yml", sizeof(struct cfg_control),
					      control_fields, ARRAY_SIZE(control_fields)};

/* ---- daos_agent.yml ---- */

#define SCHEMA(what, type_, fields) {what, sizeof(struct type_), fields, ARRAY_SIZE(fields)}
#define AGENT_ROW(key, kind, ...)   ROW(cfg_agent, key, #key, kind, __VA_ARGS__)

static const struct cfg_field  agent_transport_fields[] = TRANSPORT_ROWS("agent", .def = NULL);
static const struct cfg_schema agent_transport_schema =
    SCHEMA("transport_config", cfg_transport, agent_transport_fields);

static const struct cfg_field mapped_user_fields[] = {
    ROW(cfg_mapped_user, user, "user", STRING, .unset = "required",
	.help = "user name in the credential"),
    ROW(cfg_mapped_user, group, "group", STRING, .unset = "required",
	.help = "primary group in the credential"),
    ROW(cfg_mapped_user, groups, "groups", LIST, .help = "further groups in the credential"),
};
static const struct cfg_schema mapped_user_schema =
    SCHEMA("an entry of client_user_map", cfg_mapped_user, mapped_user_fields);

static const struct cfg_field credential_fields[] = {
    ROW(cfg_credentials, cache_expiration, "cache_expiration", STRING,
	.range = "a duration such as 30s or 1h30m", .unset = "no cache",
	.help = "how long a user's credential is reused without a lookup"),
    ROW(cfg_credentials, client_user_map, "client_user_map", KEYED_RECORDS,
	.schema = &mapped_user_schema,
	.help   = "identities for uids without a name; each key is a uid or the word default"),
};
static const struct cfg_schema credential_schema =
    SCHEMA("credential_config", cfg_credentials, credential_fields);

static const struct cfg_field fabric_device_fields[] = {
    ROW(cfg_fabric_device, iface, "iface", STRING, .unset = "required",
	.help = "network interface, e.g. ib0"),
    ROW(cfg_fabric_device, domain, "domain", STRING, .help = "its fabric domain, e.g. mlx5_0"),
};
static const struct cfg_schema fabric_device_schema =
    SCHEMA("an entry of devices", cfg_fabric_device, fabric_device_fields);

static const struct cfg_field numa_fabric_fields[] = {
    ROW(cfg_numa_fabric, numa_node, "numa_node", INT, .range = "0 to 1023",
	.help = "NUMA node of the clients"),
    ROW(cfg_numa_fabric, devices, "devices", RECORDS, .schema = &fabric_device_schema,
	.help = "interfaces that those clients get in turn"),
};
static const struct cfg_schema numa_fabric_schema =
    SCHEMA("an entry of fabric_ifaces", cfg_numa_fabric, numa_fabric_fields);

static const struct cfg_field agent_fields[] = {
    AGENT_ROW(name, STRING, .def = DAOS_DEFAULT_SYSTEM, .range = "1 to 15 bytes",
	      .help = "name of the DAOS system"),
    AGENT_ROW(access_points, LIST, .applies = CFG_LIVE, .unset = "localhost:" PORT_TEXT,
	      .help = "hosts of the servers' mgmt_svc_replicas; ranges are allowed"),
    AGENT_ROW(port, INT, .applies = CFG_LIVE, .def = PORT_TEXT, .range = "1 to 65535",
	      .help = "port for hosts without one"),
    AGENT_ROW(runtime_dir, STRING, .def = "/var/run/daos_agent",
	      .help = "directory of the socket for clients; it must exist"),
    AGENT_ROW(log_file, STRING,
	      .help = "log file of daos_agent, besides standard output and error"),
    AGENT_ROW(control_log_mask, LOG_LEVEL, .def = "INFO",
	      .range = "DISABLED, ERROR, NOTICE, INFO, DEBUG or TRACE",
	      .help  = "how much daos_agent logs; DISABLED counts as INFO"),
    AGENT_ROW(credential_config, MAP, .schema = &credential_schema,
	      .help = "credentials of clients"),
    AGENT_ROW(transport_config, MAP, .schema = &agent_transport_schema, .help = "certificates"),
    AGENT_ROW(disable_caching, BOOL,
	      .help = "true: fetch attach information and scan the fabric for every client"),
    AGENT_ROW(cache_expiration, U32,
	      .help = "minutes after which cached attach information is never used; 0: no limit"),
    AGENT_ROW(disable_auto_evict, BOOL,
	      .help = "true: keep the pool handles of clients when the agent stops"),
    AGENT_ROW(enable_evict_on_start, BOOL,
	      .help = "true: evict all pool handles of this host before serving clients"),
    AGENT_ROW(exclude_fabric_ifaces, LIST,
	      .help = "scanned interfaces to avoid; not together with include_fabric_ifaces"),
    AGENT_ROW(include_fabric_ifaces, LIST, .unset = "all",
	      .help = "the only scanned interfaces to use"),
    AGENT_ROW(fabric_ifaces, RECORDS, .schema = &numa_fabric_schema, .unset = "found by a scan",
	      .help = "the interfaces of each NUMA node"),
    AGENT_ROW(provideridx, U32,
	      .help =
		  "which of the servers' providers clients use; 2.8 has only 0, the primary one"),
    AGENT_ROW(telemetry_port, INT, .range = "0 to 65535",
	      .help = "port that serves client metrics on all IPv4 addresses; 0: none"),
    AGENT_ROW(telemetry_enabled, BOOL,
	      .help = "true: clients collect and register metrics; needs telemetry_port"),
    AGENT_ROW(telemetry_retain, STRING, .range = "a duration such as 30s or 1h30m", .implied = "1m",
	      .help = "how long the metrics of an exited client stay; needs telemetry_enabled"),
    AGENT_ROW(telemetry_enabled_procs, STRING, .range = "a regular expression", .unset = "all",
	      .help = "names of the only programs that register metrics"),
    AGENT_ROW(telemetry_disabled_procs, STRING, .range = "a regular expression",
	      .help = "names of programs that register none; not with telemetry_enabled_procs"),
};
const struct cfg_schema cfg_agent_schema = SCHEMA("daos_agent.yml", cfg_agent, agent_fields);

const struct cfg_flag_name cfg_role_names[3] = {
    {"data", CFG_ROLE_DATA}, {"meta", CFG_ROLE_META}, {"wal", CFG_ROLE_WAL}};
const struct cfg_flag_name cfg_accel_names[2] = {{"crc", CFG_ACCEL_CRC}, {"move", CFG_ACCEL_MOVE}};

static const char *const class_names[_CFG_CLASS_MAX] = {
    [CFG_CLASS_NONE] = "",     [CFG_CLASS_DCPM] = "dcpm", [CFG_CLASS_RAM] = "ram",
    [CFG_CLASS_DIR] = "dir",   [CFG_CLASS_NVME] = "nvme", [CFG_CLASS_FILE] = "file",
    [CFG_CLASS_KDEV] = "kdev",
};

const char *
cfg_class_name(enum cfg_class c)
{
	return class_names[c];
}

enum cfg_class
cfg_class_parse(const char *text)
{
	for (int c = CFG_CLASS_DCPM; c < _CFG_CLASS_MAX; c++)
		if (str_eq(class_names[c], text))
			return (enum cfg_class)c;
	return CFG_CLASS_NONE;
}

bool
cfg_class_is_scm(enum cfg_class c)
{
	return c == CFG_CLASS_DCPM || c == CFG_CLASS_RAM || c == CFG_CLASS_DIR;
}

bool
cfg_class_is_bdev(enum cfg_class c)
{
	return c == CFG_CLASS_NVME || c == CFG_CLASS_FILE || c == CFG_CLASS_KDEV;
}

const char *
cfg_type_name(enum cfg_type type)
{
	static const char *const names[_CFG_TYPE_MAX] = {
	    [CFG_TYPE_STRING]        = "text",
	    [CFG_TYPE_BOOL]          = "true or false",
	    [CFG_TYPE_OPT_BOOL]      = "true or false",
	    [CFG_TYPE_INT]           = "a number",
	    [CFG_TYPE_OPT_INT]       = "a number",
	    [CFG_TYPE_U64]           = "a number from 0",
	    [CFG_TYPE_U32]           = "a number from 0 to 4294967295",
	    [CFG_TYPE_U8]            = "a number from 0 to 255",
	    [CFG_TYPE_LIST]          = "a list",
	    [CFG_TYPE_INT_LIST]      = "a list of numbers",
	    [CFG_TYPE_MAP]           = "a map",
	    [CFG_TYPE_ENGINES]       = "a list of maps",
	    [CFG_TYPE_TIERS]         = "a list of maps",
	    [CFG_TYPE_RECORDS]       = "a list of maps",
	    [CFG_TYPE_KEYED_RECORDS] = "a map of maps",
	    [CFG_TYPE_CLASS]         = "a storage class",
	    [CFG_TYPE_LOG_LEVEL]     = "a log level",
	    [CFG_TYPE_ROLES]         = "a list of roles",
	    [CFG_TYPE_ACCEL_OPTIONS] = "a list of options",
	    [CFG_TYPE_BUS_RANGE]     = "a range of buses",
	    [CFG_TYPE_BDEV_LIST]     = "a list of devices",
	};

	return names[type];
}

/* ---- defaults and freeing ---- */

static int
set_default(const struct cfg_field *f, void *p)
{
	int64_t n = 0;

	switch (f->type) {
	case CFG_TYPE_STRING:
		*(char **)p = strdup(f->def);
		return *(char **)p != NULL ? 0 : -ENOMEM;
	case CFG_TYPE_BOOL:
		*(bool *)p = str_eq(f->def, "true");
		return 0;
	case CFG_TYPE_INT:
		return str_to_i64(f->def, 10, p);
	case CFG_TYPE_U8:
		if (str_to_i64(f->def, 10, &n) < 0 || n < 0 || n > UINT8_MAX)
			return -EINVAL;
		*(uint8_t *)p = (uint8_t)n;
		return 0;
	case CFG_TYPE_LOG_LEVEL:
		return log_level_parse(f->def, p);
	default:
		return -EINVAL; /* no row of another type has a default */
	}
}

int
cfg_schema_defaults(const struct cfg_schema *schema, void *obj)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < schema->n; i++) {
		const struct cfg_field *f = &schema->fields[i];

		if (f->type == CFG_TYPE_MAP)
			r = cfg_schema_defaults(f->schema, cfg_field_ptr(f, obj));
		else if (f->def != NULL)
			r = set_default(f, cfg_field_ptr(f, obj));
	}
	return r;
}

static void
fini_engines(struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		cfg_schema_fini(&cfg_engine_schema, &cfg->engines[i]);
		free(cfg->engines[i].nvme_conf);
	}
	free(cfg->engines);
	cfg->engines   = NULL;
	cfg->n_engines = 0;
}

static void
fini_tiers(struct cfg_engine *e)
{
	for (size_t i = 0; i < e->n_storage; i++)
		cfg_schema_fini(&cfg_tier_schema, &e->storage[i]);
	free(e->storage);
	e->storage   = NULL;
	e->n_storage = 0;
}

static void
fini_records(const struct cfg_field *f, struct cfg_records *records)
{
	for (size_t i = 0; i < records->n; i++) {
		void *record = (char *)records->v + i * f->schema->size;

		if (f->type == CFG_TYPE_KEYED_RECORDS)
			free(*(char **)record);
		cfg_schema_fini(f->schema, record);
	}
	vec_fini(records);
}

void
cfg_schema_fini(const struct cfg_schema *schema, void *obj)
{
	for (size_t i = 0; i < schema->n; i++) {
		const struct cfg_field *f = &schema->fields[i];
		void                   *p = cfg_field_ptr(f, obj);

		switch (f->type) {
		case CFG_TYPE_STRING:
			free(*(char **)p);
			*(char **)p = NULL;
			break;
		case CFG_TYPE_LIST:
		case CFG_TYPE_BDEV_LIST:
			cfg_list_fini(p);
			break;
		case CFG_TYPE_INT_LIST:
			vec_fini((struct cfg_int_list *)p);
			break;
		case CFG_TYPE_MAP:
			cfg_schema_fini(f->schema, p);
			break;
		case CFG_TYPE_ENGINES:
			fini_engines(obj);
			break;
		case CFG_TYPE_TIERS:
			fini_tiers(obj);
			break;
		case CFG_TYPE_RECORDS:
		case CFG_TYPE_KEYED_RECORDS:
			fini_records(f, p);
			break;
		default:
			break;
		}
	}
}
