/* Read at the start: after an upgrade, /proc/self/exe names a deleted file. */
#include "image.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"

/* A command line longer than this is not ours. */
#define ARGS_MAX_BYTES MIB

/* Links stay, because an upgrade may point one at a new directory. */
static char *
executed_path(const char *executable)
{
	/* NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the address as a number */
	const char            *name     = (const char *)getauxval(AT_EXECFN);
	_cleanup_(freep) char *resolved = name != NULL ? realpath(name, NULL) : NULL;
	char                   cwd[PATH_MAX];

	if (resolved == NULL || !str_eq(resolved, executable) || str_starts(name, "/proc/") ||
	    str_starts(name, "/dev/fd/"))
		return strdup(executable);
	if (name[0] == '/')
		return strdup(name);
	return getcwd(cwd, sizeof(cwd)) != NULL ? str_format("%s/%s", cwd, name)
						: strdup(executable);
}

int
ds_image_init(struct ds_image *image)
{
	size_t len = 0;
	int    r   = fs_read_file("/proc/self/cmdline", ARGS_MAX_BYTES, &image->cmdline, &len);

	for (size_t at = 0; r == 0 && at < len; at += strlen(image->cmdline + at) + 1)
		r = vec_push(&image->argv, image->cmdline + at);
	if (r == 0)
		r = vec_push(&image->argv, NULL);
	for (size_t i = 0; r == 0 && i < image->argv.n; i++)
		if (!str_eq(image->argv.v[i], "--auto-format"))
			r = vec_push(&image->argv_to_wait, image->argv.v[i]);
	if (r < 0)
		return r;
	image->executable = realpath("/proc/self/exe", NULL);
	if (image->executable == NULL)
		image->executable = strdup("/proc/self/exe");
	if (image->executable != NULL)
		image->program = executed_path(image->executable);
	return image->program == NULL ? -ENOMEM : 0;
}

void
ds_image_fini(struct ds_image *image)
{
	free(image->executable);
	free(image->program);
	free(image->cmdline);
	vec_fini(&image->argv);
	vec_fini(&image->argv_to_wait);
}
