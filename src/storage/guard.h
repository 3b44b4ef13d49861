/*
 * Confines one storage request of the privileged helper to DAOS's own paths (docs/security.md).
 *
 *	r = stor_guard_begin(&g, user, STOR_GUARD_FORMAT, mount_point, device);
 *	if (r == 0)
 *		r = stor_serve_...(&g.ops, ...);
 *	return stor_guard_end(&g, r, f);
 *
 * Between begin and end the process has the user's rights. Only g.ops becomes root, and only for the
 * directory and the device that begin approved. Single-threaded.
 */
#pragma once

#include <limits.h>

#include "common/fault.h"
#include "pbin/user.h"
#include "storage/ops.h"

enum stor_guard_use {
	STOR_GUARD_FILES,  /* no mount changes; the device is only probed */
	STOR_GUARD_MOUNT,  /* may mount and unmount */
	STOR_GUARD_FORMAT, /* may also overwrite the device */
};

struct stor_guard {
	struct stor_ops ops;
	char            dir[PATH_MAX];    /* normalized; use it in place of the request's */
	char            device[PATH_MAX]; /* likewise, with links resolved; "" for none */

	/* Private. */
	const struct pbin_user *user;
	enum stor_guard_use     use;
	bool         dir_assigned; /* to DAOS, by convention or by root's configuration */
	bool         device_assigned;
	bool         mounted;   /* by this request */
	int          device_fd; /* locked against other helpers */
	struct fault refusal;
};

/* Call as root. `dir` and `device` may be NULL. Changes nothing on disk. */
int stor_guard_begin(struct stor_guard *g, const struct pbin_user *user, enum stor_guard_use use,
		     const char *dir, const char *device);
/* Call after every begin. Becomes root again and returns r, or -EACCES with the refusal in *f. */
int stor_guard_end(struct stor_guard *g, int r, struct fault *f);
