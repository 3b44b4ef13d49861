/*
 * A drive that commands are given to, whichever driver has it: the kernel's, or one for user space, behind
 * which SPDK reaches it. Commands and their data are built here once for both.
 *
 * Results of commands: 0, a positive status of the drive, or a negative errno.
 */
#pragma once

#include <libnvme.h>

#include "pci.h"

/* What a request does to a drive. */
enum dev_access {
	DEV_ACCESS_READ,  /* the drive is only disabled afterwards */
	DEV_ACCESS_WRITE, /* it is shut down, so that it saves its caches */
};

struct dev_attachment {
	const struct dev_drive *drive;
	void                   *ctrl; /* the result: this, or `err` with the fault */
	int                     err;  /* -EBUSY: another process has the drive */
	struct fault           *fault;
};

/*
 * Drives that a driver for user space has. The real one is spdk.c, in a module (module.h); tests play a drive. Data are copied, so any
 * memory will do. Between attach() and the first detach(), each drive may be used by another thread.
 */
struct dev_user_ops {
	/*
	 * Appends the drives behind volume management devices that the driver for user space has. The first
	 * call precedes attach() and names all VMDs of the request, which stay open until the process ends.
	 */
	int (*find)(const struct pci_set *vmds, dev_drives *drives, struct fault *f);
	/* Starts all drives, and returns when each is ready or has failed. */
	void (*attach)(struct dev_attachment *drives, size_t n, enum dev_access access);
	int (*admin)(void *ctrl, struct nvme_passthru_cmd *cmd);
	/* Writes zeros to a range of whole blocks of a namespace. */
	int (*zero)(void *ctrl, uint32_t nsid, uint64_t at_bytes, uint64_t len_bytes);
	/* Resets the controller, which stays attached. */
	int (*reset)(void *ctrl);
	/* "OFF", "ON", …; "NA" for a drive whose LED cannot be asked. */
	const char *(*led)(void *ctrl);
	/* Begins to release a drive. await_detached() completes that for all. */
	void (*detach)(void *ctrl);
	void (*await_detached)(void);
};

/* Whether there is a way to such drives: an installed module, or a test's. */
bool dev_has_user(const struct dev_env *env);
/* That way. Errors of dev_module_load(). */
int  dev_user(const struct dev_env *env, const struct dev_user_ops **ret, struct fault *f);

struct dev_session {
	int                        fd;   /* of the controller; -EBADF: the other driver has it */
	const struct dev_user_ops *user; /* set then */
	void                      *ctrl;
};

#define DEV_SESSION_INIT                                                                           \
	{                                                                                          \
		.fd = -EBADF                                                                       \
	}

/* Whether there is a way to the drive. */
bool dev_drive_is_reachable(const struct dev_env *env, const struct dev_drive *d);
/*
 * For a drive of the kernel; batch.h opens the others. Fault 304 for a drive that cannot be reached,
 * saying how to change that.
 */
int  dev_session_open(const struct dev_env *env, const struct dev_drive *d, struct dev_session *s,
		      struct fault *f);
void dev_session_close(struct dev_session *s);

/* data has 4096 bytes. */
int dev_identify(const struct dev_session *s, enum nvme_identify_cns cns, uint32_t nsid,
		 void *data);
/* The active namespaces, also of a drive with NVMe 1.0, which has no such list. */
int dev_list_namespaces(const struct dev_session *s, struct nvme_ns_list *list);
int dev_smart_log(const struct dev_session *s, struct nvme_smart_log *ret);
int dev_vendor_log(const struct dev_session *s, uint8_t id, void *data, uint32_t len);
int dev_firmware_slot_log(const struct dev_session *s, struct nvme_firmware_slot *ret);
int dev_firmware_download(const struct dev_session *s, size_t at, void *data, size_t len);
int dev_firmware_commit(const struct dev_session *s, enum nvme_fw_commit_ca action);
int dev_controller_reset(const struct dev_session *s);

/* The size of a namespace in its current block format; 0 when the drive reports nonsense. */
uint64_t dev_namespace_bytes(const struct nvme_id_ns *ns);

/* A result as text. */
const char *dev_result_text(int result);
