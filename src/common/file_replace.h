/* Writes a whole file atomically: a temporary file beside it, then a rename. Blocking. */
#pragma once

#include <sys/types.h>

#include "common/util.h"

struct file_replace_opts {
	mode_t mode; /* whatever the umask; 0 for a file that is only created with mode 0600 */
	/*
	 * Others may write to the directory, so the temporary file gets a unique name. Otherwise it
	 * is `<path>.staging`, which the next write reuses after a crash.
	 */
	bool shared_dir;
	bool keep_existing; /* -EEXIST if the path exists */
	bool no_sync;       /* a crash may lose the file or its content */
	/* Optional: sets the owner or attributes before the rename. 0 or a negative errno. */
	int (*prepare)(int fd, void *arg);
	void *arg;
};

/*
 * A relative path starts at dir, which may be AT_FDCWD. Returns 0 or a negative errno. After an
 * error the old file is unchanged, unless only the final sync of the directory failed.
 */
int file_replace(int dir, const char *path, const void *data, size_t len,
		 const struct file_replace_opts *opts);
