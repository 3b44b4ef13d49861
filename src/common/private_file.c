/* Checks what is at the path; file_replace.c does the writing. */
#include "common/private_file.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/file_replace.h"

int
private_file_write(const char *path, const void *data, size_t len, struct fault *f)
{
	struct stat st;
	int         r;

	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return fault_plain(f, -EINVAL, "cannot write %s: it is not a regular file", path);
	r = file_replace(AT_FDCWD, path, data, len,
			 &(struct file_replace_opts){.shared_dir = true});
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}
