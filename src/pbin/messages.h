/*
 * Requests and answers of the privileged helper (storage.md §2), one struct a message, with the
 * members and the order of the protocol. Each has a description for the codec: PBIN_SCM_SCAN_REQ
 * describes struct pbin_scm_scan_req, and so on.
 *
 * A struct that was decoded owns its memory (pbin_fini()). One that is only encoded may borrow its
 * texts and lists, and then must not be released that way.
 */
#pragma once

#include "common/vec.h"
#include "pbin/codec.h"

/* Names of the methods, "Ping" to "NvmeFirmwareUpdate". */
#define PBIN_PING                 "Ping"
#define PBIN_METADATA_MOUNT       "MetadataMount"
#define PBIN_METADATA_UNMOUNT     "MetadataUnmount"
#define PBIN_METADATA_FORMAT      "MetadataFormat"
#define PBIN_METADATA_CHECK       "MetadataNeedsFormat"
#define PBIN_SCM_MOUNT            "ScmMount"
#define PBIN_SCM_UNMOUNT          "ScmUnmount"
#define PBIN_SCM_FORMAT           "ScmFormat"
#define PBIN_SCM_CHECK            "ScmCheckFormat"
#define PBIN_SCM_SCAN             "ScmScan"
#define PBIN_SCM_PREPARE          "ScmPrepare"
#define PBIN_BDEV_PREPARE         "BdevPrepare"
#define PBIN_BDEV_SCAN            "BdevScan"
#define PBIN_BDEV_FORMAT          "BdevFormat"
#define PBIN_BDEV_WRITE_CONFIG    "BdevWriteConfig"
#define PBIN_BDEV_READ_CONFIG     "BdevReadConfig"
#define PBIN_SCM_FIRMWARE_QUERY   "ScmFirmwareQuery"
#define PBIN_SCM_FIRMWARE_UPDATE  "ScmFirmwareUpdate"
#define PBIN_NVME_FIRMWARE_QUERY  "NvmeFirmwareQuery"
#define PBIN_NVME_FIRMWARE_UPDATE "NvmeFirmwareUpdate"

struct pbin_nothing {
	bool unused;
};

struct pbin_ping_resp {
	char *version;
	char *app_name;
	bool  kernel_nvme; /* ours: drives are used through the kernel's driver, there is no SPDK */
};

struct pbin_fault {
	char   *domain;
	int64_t code;
	char   *description;
	char   *reason;
	char   *resolution;
};

/* A fault as a member of an answer, in fresh memory; 0 or -ENOMEM. */
int pbin_fault_new(const struct fault *f, struct pbin_fault **ret);
/* The other way round. */
void pbin_fault_get(const struct pbin_fault *e, struct fault *f);

/* ---- control metadata ---- */

struct pbin_meta_mount_req {
	bool  forwarded;
	char *root_path;
	char *device;
};

struct pbin_meta_format_req {
	bool    forwarded;
	char   *root_path;
	char   *device;
	char   *data_path;
	int64_t owner_uid;
	int64_t owner_gid;
	VEC(int64_t) engine_idxs;
};

struct pbin_mount_resp {
	char *target;
	bool  mounted;
};

/* ---- SCM ---- */

struct pbin_ramdisk {
	int64_t size_gib;
	int64_t numa_node;
	bool    disable_hugepages;
};

struct pbin_dcpm {
	char *device;
};

struct pbin_scm_mount_req {
	bool forwarded;
	char *class; /* "ram" or "dcpm" */
	char                *device;
	char                *target;
	struct pbin_ramdisk *ramdisk;
};

struct pbin_scm_format_req {
	bool                 forwarded;
	bool                 force;
	char                *mountpoint;
	int64_t              owner_uid;
	int64_t              owner_gid;
	struct pbin_ramdisk *ramdisk;
	struct pbin_dcpm    *dcpm;
};

struct pbin_scm_format_resp {
	char *mountpoint;
	bool  formatted;
	bool  mounted;
	bool  mountable;
};

struct pbin_scm_scan_req {
	bool                forwarded;
	struct pbin_opt_int socket_id;
	bool                pmem_in_config;
};

struct pbin_scm_module {
	int64_t channel_id;
	int64_t channel_position;
	int64_t controller_id;
	int64_t socket_id;
	int64_t physical_id;
	int64_t capacity;
	char   *uid;
	char   *part_number;
	char   *firmware_revision;
	char   *health_state;
};

struct pbin_scm_namespace {
	char   *uuid;
	char   *blockdev; /* "pmem0" */
	char   *name;     /* "namespace0.0" */
	int64_t numa_node;
	int64_t size;
};

struct pbin_scm_scan_resp {
	VEC(struct pbin_scm_module) modules;
	VEC(struct pbin_scm_namespace) namespaces;
};

struct pbin_scm_prepare_req {
	bool                forwarded;
	bool                reset;
	int64_t             namespaces_per_socket;
	struct pbin_opt_int socket_id;
};

/* States of the persistent memory of a socket (storage.md §3.1). */
enum pbin_scm_state {
	PBIN_SCM_UNKNOWN,
	PBIN_SCM_NO_REGIONS,
	PBIN_SCM_FREE_CAPACITY,
	PBIN_SCM_NO_FREE_CAPACITY,
	PBIN_SCM_NOT_INTERLEAVED,
	PBIN_SCM_NO_MODULES,
	PBIN_SCM_NOT_HEALTHY,
	PBIN_SCM_PARTIAL_FREE_CAPACITY,
	PBIN_SCM_UNKNOWN_MODE,
	_PBIN_SCM_STATE_MAX
};

/* "NoRegions" and so on; "Unknown" for other numbers. */
const char *pbin_scm_state_name(int64_t state);

struct pbin_scm_socket {
	struct pbin_opt_int socket_id;
	int64_t             state; /* enum pbin_scm_state */
};

struct pbin_scm_prepare_resp {
	struct pbin_scm_socket *socket;
	bool                    reboot_required;
	VEC(struct pbin_scm_namespace) namespaces;
	VEC(int64_t) bare_sockets; /* with modules but no region; upstream's helper sends none */
};

/* ---- NVMe ---- */

struct pbin_bdev_prepare_req {
	bool    forwarded;
	int64_t hugepage_count;
	char   *huge_nodes; /* "nodes_hp[0]=128,nodes_hp[1]=128" */
	bool    clean_hugepages;
	bool    clean_lockfiles;
	bool    clean_lockfiles_any;
	char   *allow_list; /* separated by blanks */
	char   *block_list;
	char   *target_user;
	bool    reset;
	bool    disable_vfio;
	bool    enable_vmd;
	/* ours: a drive stays with the kernel's driver where the helper has no use for another */
	bool keep_driver;
};

struct pbin_bdev_prepare_resp {
	int64_t hugepages_removed;
	VEC(char *) lockfiles_removed;
	bool vmd_prepared;
	VEC(char *) skipped; /* ours: a sentence for each device that was left alone as in use */
};

struct pbin_nvme_health {
	int64_t timestamp;
	int64_t warn_temp_time;
	int64_t crit_temp_time;
	int64_t ctrl_busy_time;
	int64_t power_cycles;
	int64_t power_on_hours;
	int64_t unsafe_shutdowns;
	int64_t media_errs;
	int64_t err_log_entries;
	int64_t percentage_used;
	int64_t temperature; /* kelvin */
	bool    temp_warn;
	bool    avail_spare_warn;
	bool    dev_reliability_warn;
	bool    read_only_warn;
	bool    volatile_mem_warn;
	int64_t link_port_id;
	double  link_max_speed; /* transfers per second */
	int64_t link_max_width;
	double  link_neg_speed;
	int64_t link_neg_width;
	/* Only Intel's drives have these. */
	int64_t program_fail_cnt_norm;
	int64_t program_fail_cnt_raw;
	int64_t erase_fail_cnt_norm;
	int64_t erase_fail_cnt_raw;
	int64_t wear_leveling_cnt_norm;
	int64_t wear_leveling_cnt_min;
	int64_t wear_leveling_cnt_max;
	int64_t wear_leveling_cnt_avg;
	int64_t endtoend_err_cnt_raw;
	int64_t crc_err_cnt_raw;
	int64_t media_wear_raw;
	int64_t host_reads_raw;
	int64_t workload_timer_raw;
	int64_t thermal_throttle_status;
	int64_t thermal_throttle_event_cnt;
	int64_t retry_buffer_overflow_cnt;
	int64_t pll_lock_loss_cnt;
	int64_t nand_bytes_written;
	int64_t host_bytes_written;
};

struct pbin_nvme_namespace {
	int64_t id;
	int64_t size;
};

struct pbin_nvme_ctrlr {
	char                    *info;
	char                    *model;
	char                    *serial;
	char                    *pci_addr;
	char                    *fw_rev;
	char                    *vendor_id;
	char                    *pci_type;
	int64_t                  socket_id;
	struct pbin_nvme_health *health;
	VEC(struct pbin_nvme_namespace) namespaces;
	char *dev_state; /* "NORMAL" */
	char *led_state; /* "NA" */
};

/* Whether a drive could not be read. Its `info` then holds the error. */
bool pbin_nvme_failed(const struct pbin_nvme_ctrlr *c);

typedef VEC(struct pbin_nvme_ctrlr) pbin_nvme_ctrlrs;

struct pbin_bdev_scan_req {
	bool forwarded;
	VEC(char *) devices; /* PCI addresses; none: all */
	bool vmd_enabled;
	bool for_format; /* ours: fail for a drive that a format would refuse */
};

struct pbin_bdev_scan_resp {
	pbin_nvme_ctrlrs ctrlrs;
	bool             vmd_enabled;
};

struct pbin_bdev_tier {
	char *class; /* "nvme", "file", "kdev" */
	VEC(char *) devices;
	int64_t  file_size; /* bytes */
	int64_t  tier;
	uint32_t roles;
};

struct pbin_bdev_format_req {
	bool                  forwarded;
	struct pbin_bdev_tier properties;
	int64_t               owner_uid;
	int64_t               owner_gid;
	char                 *hostname;
	bool                  vmd_enabled;
};

struct pbin_bdev_format_result {
	char              *device;
	bool               formatted;
	struct pbin_fault *error;
};

struct pbin_bdev_format_resp {
	VEC(struct pbin_bdev_format_result) devices;
};

struct pbin_accel {
	char   *engine;
	int64_t options;
};

struct pbin_rpc_server {
	bool  enable;
	char *sock_addr;
};

struct pbin_auto_faulty {
	bool    enable;
	int64_t max_io_errs;
	int64_t max_csum_errs;
};

struct pbin_iobuf {
	int64_t small_pool_count;
	int64_t large_pool_count;
};

struct pbin_bdev_write_config_req {
	bool    forwarded;
	char   *path;
	int64_t owner_uid;
	int64_t owner_gid;
	VEC(struct pbin_bdev_tier) tiers;
	bool                    hotplug;
	int64_t                 bus_begin;
	int64_t                 bus_end;
	char                   *hostname;
	struct pbin_accel       accel;
	struct pbin_rpc_server  rpc_server;
	struct pbin_auto_faulty auto_faulty;
	struct pbin_iobuf       iobuf;
	bool                    vmd_enabled;
	pbin_nvme_ctrlrs        scanned; /* for devices behind a VMD */
};

struct pbin_bdev_read_config_req {
	bool  forwarded;
	char *path;
};

/* ---- firmware ---- */

/* Query and update; an empty list or text selects everything. */
struct pbin_firmware_req {
	bool forwarded;
	VEC(char *) devices; /* PCI addresses, or UIDs of modules */
	char *path;          /* update only */
	char *model;
	char *revision;
};

struct pbin_nvme_firmware_result {
	struct pbin_nvme_ctrlr device;
	char                  *error; /* update only; "" for success */
};

struct pbin_nvme_firmware_resp {
	VEC(struct pbin_nvme_firmware_result) results;
};

struct pbin_scm_firmware_info {
	char   *active_version;
	char   *staged_version;
	int64_t image_max_size;
	int64_t update_status; /* 0 unknown, 1 staged, 2 success, 3 failed */
};

struct pbin_scm_firmware_result {
	struct pbin_scm_module         module;
	struct pbin_scm_firmware_info *info; /* query only */
	char                          *error;
};

struct pbin_scm_firmware_resp {
	VEC(struct pbin_scm_firmware_result) results;
};

extern const struct pbin_message PBIN_NOTHING, PBIN_NVME_CTRLR, PBIN_PING_RESP, PBIN_FAULT,
    PBIN_META_MOUNT_REQ, PBIN_META_FORMAT_REQ, PBIN_MOUNT_RESP, PBIN_SCM_MOUNT_REQ,
    PBIN_SCM_FORMAT_REQ, PBIN_SCM_FORMAT_RESP, PBIN_SCM_SCAN_REQ, PBIN_SCM_SCAN_RESP,
    PBIN_SCM_PREPARE_REQ, PBIN_SCM_PREPARE_RESP, PBIN_BDEV_PREPARE_REQ, PBIN_BDEV_PREPARE_RESP,
    PBIN_BDEV_SCAN_REQ, PBIN_BDEV_SCAN_RESP, PBIN_BDEV_FORMAT_REQ, PBIN_BDEV_FORMAT_RESP,
    PBIN_BDEV_WRITE_CONFIG_REQ, PBIN_BDEV_READ_CONFIG_REQ, PBIN_NVME_FIRMWARE_REQ,
    PBIN_NVME_FIRMWARE_RESP, PBIN_SCM_FIRMWARE_REQ, PBIN_SCM_FIRMWARE_RESP;
/* Each of its fields has the name of a field of ctl.BioHealthResp. */
extern const struct pbin_message PBIN_NVME_HEALTH;
/* The one answer that is no object: MetadataNeedsFormat, struct pbin_bool. */
struct pbin_bool {
	bool value;
};
extern const struct pbin_message PBIN_BOOL_RESP;
