/* The list of descriptors travels in one environment variable, as "name:fd,name:fd". */
#include "common/inherit.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/str.h"

#define VARIABLE "DAOS_INHERITED_FDS"

struct entry {
	char name[INHERIT_NAME_SIZE];
	int  fd;
};

struct table {
	struct entry v[INHERIT_MAX];
	size_t       n;
};

static struct table inherited;
static struct table offered;
static char       **inherited_environment; /* the strings belong to the process image */

static struct entry *
find(struct table *t, const char *name)
{
	for (size_t i = 0; i < t->n; i++)
		if (str_eq(t->v[i].name, name))
			return &t->v[i];
	return NULL;
}

static int
put(struct table *t, const char *name, int fd)
{
	struct entry *e   = find(t, name);
	size_t        len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.");

	if (fd <= STDERR_FILENO || len == 0 || len >= INHERIT_NAME_SIZE || name[len] != '\0')
		return -EINVAL;
	if (e == NULL && t->n == INHERIT_MAX)
		return -ENOSPC;
	if (e == NULL)
		e = &t->v[t->n++];
	memcpy(e->name, name, len + 1);
	e->fd = fd;
	return 0;
}

static int
set_flags(const struct table *t, int flags)
{
	int r = 0;

	for (size_t i = 0; i < t->n; i++)
		if (fcntl(t->v[i].fd, F_SETFD, flags) != 0)
			r = -errno;
	return r;
}

/* A copy of the array `environ`, with one more entry unless `extra` is NULL. */
static char **
copy_environment(char *extra)
{
	size_t n = 0;
	char **copy;

	while (environ[n] != NULL)
		n++;
	copy = (char **)calloc(n + 2, sizeof(*copy));
	if (copy == NULL)
		return NULL;
	for (size_t i = 0; i < n; i++)
		copy[i] = environ[i];
	copy[n] = extra;
	return copy;
}

void
inherit_init(void)
{
	const char *value = getenv(VARIABLE);
	char        list[INHERIT_MAX * (INHERIT_NAME_SIZE + 12)];
	char       *rest = list;

	if (value == NULL)
		return;
	(void)snprintf(list, sizeof(list), "%s", value);
	inherited_environment = copy_environment(NULL);
	(void)unsetenv(VARIABLE); /* the name is valid */
	while (rest != NULL) {
		char       *number = strsep(&rest, ",");
		const char *name   = strsep(&number, ":");
		uint32_t    fd;

		if (number != NULL && str_to_u32(number, 10, &fd) == 0 && fd <= INT_MAX &&
		    fcntl((int)fd, F_GETFD) >= 0)
			(void)put(&inherited, name, (int)fd); /* a bad entry is skipped */
	}
	(void)set_flags(&inherited, FD_CLOEXEC); /* they are open */
}

int
inherit_claim(const char *name)
{
	const struct entry *e = find(&inherited, name);
	int                 fd;

	if (e == NULL)
		return -ENOENT;
	fd = fcntl(e->fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	return fd < 0 ? -errno : fd;
}

int
inherit_claim_listener(const char *name, const struct sockaddr_in *address)
{
	const struct entry *e     = find(&inherited, name);
	struct sockaddr_in  bound = {0};
	socklen_t           len   = sizeof(bound);

	if (e == NULL || getsockname(e->fd, (struct sockaddr *)&bound, &len) != 0 ||
	    bound.sin_family != AF_INET || bound.sin_port != address->sin_port ||
	    bound.sin_addr.s_addr != address->sin_addr.s_addr)
		return -ENOENT;
	return inherit_claim(name);
}

void
inherit_release(void)
{
	while (inherited.n > 0)
		closep(&inherited.v[--inherited.n].fd);
	free((void *)inherited_environment);
	inherited_environment = NULL;
}

int
inherit_offer(const char *name, int fd)
{
	return put(&offered, name, fd);
}

void
inherit_withdraw(const char *name)
{
	struct entry *e = find(&offered, name);

	if (e != NULL)
		*e = offered.v[--offered.n];
}

int
inherit_exec(const char *path, char *const *argv)
{
	struct strbuf list = STRBUF_INIT;
	char        **envp;
	int           r;

	strbuf_add(&list, VARIABLE "=");
	for (size_t i = 0; i < offered.n; i++)
		strbuf_addf(&list, "%s%s:%d", i == 0 ? "" : ",", offered.v[i].name,
			    offered.v[i].fd);
	envp = strbuf_error(&list) == 0 ? copy_environment(list.s) : NULL;
	r    = envp == NULL ? -ENOMEM : set_flags(&offered, 0);
	if (r == 0) {
		(void)execve(path, argv, envp); /* returns only on failure */
		r = -errno;
	}
	(void)set_flags(&offered, FD_CLOEXEC); /* fails only for what is not open */
	free((void *)envp);
	strbuf_fini(&list);
	return r;
}

int
inherit_exec_again(int program_fd, char *const *argv)
{
	int r = inherited_environment == NULL ? -ENOENT : set_flags(&inherited, 0);

	if (r == 0) {
		(void)fexecve(program_fd, argv,
			      inherited_environment); /* returns only on failure */
		r = -errno;
	}
	(void)set_flags(&inherited, FD_CLOEXEC); /* fails only for what is not open */
	return r;
}
