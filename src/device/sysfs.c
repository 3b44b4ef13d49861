/*
 * Small files of the kernel, and programs.
 */
#include "sysfs.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>

#include "common/spawn.h"
#include "common/str.h"

#define OUTPUT_MAX (1 * MIB)
#define STEP_MS    5

char *
dev_sysfs_path(const struct dev_env *env, char buf[SYSFS_PATH_MAX], const char *fmt, ...)
{
	int     used = snprintf(buf, SYSFS_PATH_MAX, "%s", env && env->root ? env->root : "");
	va_list ap;

	va_start(ap, fmt);
	if (used >= 0 && used < SYSFS_PATH_MAX)
		(void)vsnprintf(buf + used, SYSFS_PATH_MAX - (size_t)used, fmt,
				ap); /* as documented */
	va_end(ap);
	return buf;
}

int
dev_sysfs_read(const char *path, char *buf, size_t size)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t               n;

	buf[0] = '\0';
	if (fd < 0)
		return -errno;
	n = read(fd, buf, size - 1);
	if (n < 0)
		return -errno;
	buf[n]                  = '\0';
	buf[strcspn(buf, "\n")] = '\0';
	memmove(buf, str_trim(buf), strlen(str_trim(buf)) + 1);
	return 0;
}

int64_t
dev_sysfs_read_i64(const char *path, int base, int64_t missing)
{
	char     text[64];
	int64_t  value;
	uint64_t u;

	if (dev_sysfs_read(path, text, sizeof(text)) < 0)
		return missing;
	if (base == 10)
		return str_to_i64(text, 10, &value) < 0 ? missing : value;
	return str_to_u64(text, 0, &u) < 0 ? missing : (int64_t)u;
}

int
dev_sysfs_write(const char *path, const char *text)
{
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CLOEXEC | O_TRUNC);

	if (fd < 0)
		return -errno;
	return write(fd, text, strlen(text)) < 0 ? -errno : 0;
}

void
dev_sysfs_link(const char *path, char *buf, size_t size)
{
	char    target[SYSFS_PATH_MAX];
	ssize_t n = readlink(path, target, sizeof(target) - 1);

	target[MAX(n, 0)] = '\0';
	(void)snprintf(buf, size, "%s", basename(target)); /* names in sysfs are short */
}

bool
dev_sysfs_wait(bool (*fn)(void *arg), void *arg, unsigned ms)
{
	const struct timespec step = {.tv_nsec = STEP_MS * 1000000L};

	for (unsigned waited = 0; !fn(arg); waited += STEP_MS) {
		if (waited >= ms)
			return false;
		(void)nanosleep(&step, NULL); /* an early return only asks sooner */
	}
	return true;
}

static int
run_really(char *const *argv, char **ret_out)
{
	_cleanup_(closep) int read_fd = -EBADF;
	struct strbuf         out     = STRBUF_INIT;
	int                   fds[2], status = 0, r;
	char                  buf[4096];
	ssize_t               n;
	pid_t                 pid;

	if (pipe2(fds, O_CLOEXEC) != 0)
		return -errno;
	read_fd = fds[0];
	r = spawn_program(&(struct spawn_opts){argv[0], argv, environ, {-EBADF, fds[1], fds[1]}},
			  &pid);
	(void)close(fds[1]);
	if (r < 0)
		return r;
	while ((n = read(read_fd, buf, sizeof(buf))) > 0 || (n < 0 && errno == EINTR)) {
		if (n > 0 && out.len < OUTPUT_MAX)
			strbuf_add_len(&out, buf, (size_t)n);
	}
	while (waitpid(pid, &status, 0) < 0) {
		if (errno != EINTR)
			return -errno;
	}
	if (ret_out != NULL)
		*ret_out = strdup(strbuf_str(&out));
	strbuf_fini(&out);
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : -EIO;
}

int
dev_run(const struct dev_env *env, char *const *argv, char **ret_out)
{
	if (ret_out != NULL)
		*ret_out = NULL;
	return env && env->run ? env->run(argv, ret_out) : run_really(argv, ret_out);
}
