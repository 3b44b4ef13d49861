/*
 * Finds the users of a block device and of its partitions in /proc and /sys. A file that exists
 * but cannot be read counts as a user.
 */
#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "blockdev_private.h"
#include "common/fs.h"
#include "common/str.h"

#define TABLE_MAX (64 * MIB)

struct search {
	const char   *root;
	const char   *name;
	struct fault *fault;
};

typedef int (*entry_fn)(const struct search *s, const char *dir, const char *entry);

int
blk_use_unknown(const char *name, const char *what, int err, struct fault *f)
{
	(void)fault_plain(f, -EBUSY, "%s counts as in use because it cannot be checked: %s: %s",
			  name, what, strerror(-err));
	fault_resolve(f, "make %s accessible and try again", what);
	return -EBUSY;
}

static int
in_use(const struct search *s, const char *device, const char *how, const char *user)
{
	(void)fault_plain(s->fault, -EBUSY, "%s is %s%s", device, how, user);
	fault_resolve(s->fault, "choose another device, or stop using /dev/%s", s->name);
	return -EBUSY;
}

/* Whether `other` is the device or one of its partitions: sda1 of sda, nvme0n1p1 of nvme0n1. */
static bool
covers(const char *name, const char *other)
{
	size_t len = strlen(name);

	if (len == 0 || strncmp(name, other, len) != 0)
		return false;
	other += len;
	if (*other == '\0')
		return true;
	if (isdigit((unsigned char)name[len - 1]) && *other++ != 'p')
		return false;
	return *other != '\0' && other[strspn(other, "0123456789")] == '\0';
}

static bool
covers_path(const char *name, const char *path)
{
	return path != NULL && str_starts(path, "/dev/") && covers(name, path + strlen("/dev/"));
}

/* Calls fn for each entry until it fails. A missing directory is empty. */
static int
each_entry(const struct search *s, const char *path, entry_fn fn)
{
	DIR *dir = opendir(path);
	int  r   = 0;

	if (dir == NULL)
		return errno == ENOENT ? 0 : blk_use_unknown(s->name, path, -errno, s->fault);
	while (r == 0) {
		const struct dirent *e;

		errno = 0;
		e     = readdir(dir);
		if (e == NULL) {
			r = errno == 0 ? 0 : blk_use_unknown(s->name, path, -errno, s->fault);
			break;
		}
		if (e->d_name[0] != '.')
			r = fn(s, path, e->d_name);
	}
	(void)closedir(dir);
	return r;
}

static int
each_line(const struct search *s, const char *file, bool optional,
	  int (*fn)(const struct search *s, char *line))
{
	char  path[PATH_MAX];
	char *text = NULL, *rest;
	int   r;

	(void)snprintf(path, sizeof(path), "%s%s", s->root, file);
	r = fs_read_file(path, TABLE_MAX, &text, NULL);
	if (r < 0)
		return r == -ENOENT && optional ? 0 : blk_use_unknown(s->name, path, r, s->fault);
	for (rest = marks_defuse(text); r == 0 && rest != NULL;)
		r = fn(s, strsep(&rest, "\n"));
	free(text);
	return r;
}

/* Skips `skip` fields and returns the next one; NULL past the end. */
static const char *
next_field(char **rest, int skip)
{
	while (skip-- > 0)
		(void)strsep(rest, " \t");
	return strsep(rest, " \t");
}

/* The source may be an alias such as /dev/root, and btrfs shows no real number: try both. */
static int
check_mount(const struct search *s, char *line)
{
	char       *tail   = strstr(line, " - ");
	const char *source = next_field(&tail, 3);
	const char *number = next_field(&line, 2);
	const char *target = next_field(&line, 1);
	char        link[PATH_MAX], sysfs[PATH_MAX];

	if (target == NULL)
		return 0;
	if (covers_path(s->name, source))
		return in_use(s, basename(source), "mounted at ", target);
	(void)snprintf(link, sizeof(link), "%s/sys/dev/block/%s", s->root, number);
	if (realpath(link, sysfs) != NULL && covers(s->name, basename(sysfs)))
		return in_use(s, basename(sysfs), "mounted at ", target);
	return 0;
}

static int
check_swap(const struct search *s, char *line)
{
	const char *path = next_field(&line, 0);

	return covers_path(s->name, path) ? in_use(s, basename(path), "used for swap", "") : 0;
}

static int
report_holder(const struct search *s, const char *dir, const char *entry)
{
	return in_use(s, s->name, "part of another block device, ", entry);
}

/* An entry of a device's sysfs directory. Each partition lists its own holders. */
static int
check_holders(const struct search *s, const char *dir, const char *entry)
{
	const struct search partition = {s->root, entry, s->fault};
	char                path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, entry);
	if (str_eq(entry, "holders"))
		return each_entry(s, path, report_holder);
	return covers(s->name, entry) ? each_entry(&partition, path, check_holders) : 0;
}

static int
check_backing_file(const struct search *s, char *line)
{
	return covers_path(s->name, line) ? in_use(s, basename(line), "used by a loop device", "")
					  : 0;
}

/* A loop device is no holder of the device below it, and does not open it exclusively. */
static int
check_loop(const struct search *s, const char *dir, const char *entry)
{
	char file[PATH_MAX];

	if (!str_starts(entry, "loop"))
		return 0;
	(void)snprintf(file, sizeof(file), "/sys/class/block/%s/loop/backing_file", entry);
	return each_line(s, file, true, check_backing_file);
}

/* Readers do not count: udev and monitoring tools open every device. */
static int
check_process(const struct search *s, const char *proc, const char *entry)
{
	const struct dirent *e;
	char                 path[PATH_MAX];
	uint32_t             pid;
	DIR                 *dir;
	int                  fd, r = 0;

	if (str_to_u32(entry, 10, &pid) < 0 || (pid_t)pid == getpid())
		return 0;
	(void)snprintf(path, sizeof(path), "%s/%s/fd", proc, entry);
	dir = opendir(path);
	if (dir == NULL)
		return 0; /* it has exited, or belongs to another user */
	fd = dirfd(dir);
	while (r == 0 && fd >= 0 && (e = readdir(dir)) != NULL) {
		ssize_t     n = readlinkat(fd, e->d_name, path, sizeof(path) - 1);
		struct stat st;

		path[MAX(n, 0)] = '\0';
		/* The link's own mode is the access mode of the descriptor. */
		if (covers_path(s->name, path) &&
		    fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    (st.st_mode & S_IWUSR) != 0)
			r = in_use(s, path + strlen("/dev/"), "in use by process ", entry);
	}
	(void)closedir(dir);
	return r;
}

int
blk_check_writers(const char *root, const char *name, struct fault *f)
{
	const struct search s = {root ? root : "", name, f};
	char                path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/proc", s.root);
	return each_entry(&s, path, check_process);
}

int
blk_check_users(const char *root, const char *name, struct fault *f)
{
	const struct search s = {root ? root : "", name, f};
	char                all[PATH_MAX], own[PATH_MAX];
	int                 r = each_line(&s, "/proc/self/mountinfo", false, check_mount);

	(void)snprintf(all, sizeof(all), "%s/sys/class/block", s.root);
	(void)snprintf(own, sizeof(own), "%s/%s", all, name);
	if (r == 0) /* a kernel without swap support has no such file */
		r = each_line(&s, "/proc/swaps", true, check_swap);
	if (r == 0)
		r = each_entry(&s, own, check_holders);
	if (r == 0)
		r = each_entry(&s, all, check_loop);
	return r < 0 ? r : blk_check_writers(root, name, f);
}
