/* The list of descriptors travels in one environment variable, as "name:fd,name:fd". */
#include "common/inherit.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/log_queue.h"
#include "common/str.h"

#define VARIABLE "DAOS_INHERITED_FDS"

struct entry {
	char name[INHERIT_NAME_SIZE];
	int  fd;
	bool lasting; /* see inherit_offer_lasting() */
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
put(struct table *t, const char *name, int fd, bool lasting)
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
	e->fd      = fd;
	e->lasting = lasting;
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

static void
close_all(struct table *t)
{
	for (size_t i = 0; i < t->n; i++)
		if (!t->v[i].lasting)
			closep(&t->v[i].fd);
	t->n = 0;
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
			(void)put(&inherited, name, (int)fd, false); /* a bad entry is skipped */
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
	close_all(&inherited);
	free((void *)inherited_environment);
	inherited_environment = NULL;
}

int
inherit_offer(const char *name, int fd)
{
	return put(&offered, name, fd, false);
}

int
inherit_offer_lasting(const char *name, int fd)
{
	return put(&offered, name, fd, true);
}

void
inherit_withdraw(const char *name)
{
	struct entry *e = find(&offered, name);

	if (e != NULL)
		*e = offered.v[--offered.n];
}

/* The environment that announces t. It points into list. */
static char **
environment_for(const struct table *t, struct strbuf *list)
{
	strbuf_add(list, VARIABLE "=");
	for (size_t i = 0; i < t->n; i++)
		strbuf_addf(list, "%s%s:%d", i == 0 ? "" : ",", t->v[i].name, t->v[i].fd);
	return strbuf_error(list) == 0 ? copy_environment(list->s) : NULL;
}

int
inherit_exec(const char *path, char *const *argv)
{
	struct strbuf list = STRBUF_INIT;
	char        **envp = environment_for(&offered, &list);
	int           r;

	log_flush();
	r = envp == NULL ? -ENOMEM : set_flags(&offered, 0);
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
	int r;

	log_flush();
	r = inherited_environment == NULL ? -ENOENT : set_flags(&inherited, 0);
	if (r == 0) {
		(void)fexecve(program_fd, argv,
			      inherited_environment); /* returns only on failure */
		r = -errno;
	}
	(void)set_flags(&inherited, FD_CLOEXEC); /* fails only for what is not open */
	return r;
}

/* ---- plans ---- */

struct inherit_plan {
	size_t       size;
	struct table fds; /* duplicates, so that their owners may close the originals */
	char       **argv;
	char       **envp;
	char        *pointers[]; /* of both lists; their strings follow */
};

/*
 * With `above`, a duplicate has a higher number than its original. The kernel then releases the files
 * of a killed process in the same order as without the plan. Inherited descriptors take the lowest
 * free numbers instead, or these would grow with each exec() in a row.
 */
static int
add_duplicates(struct table *to, const struct table *from, bool above)
{
	for (size_t i = 0; i < from->n; i++) {
		const struct entry *e = &from->v[i];
		int                 fd;

		if (find(to, e->name) != NULL)
			continue;
		if (to->n == INHERIT_MAX)
			return -ENOSPC;
		fd = e->lasting ? e->fd
				: fcntl(e->fd, F_DUPFD_CLOEXEC, above ? e->fd : STDERR_FILENO + 1);
		if (fd < 0)
			return -errno;
		(void)put(to, e->name, fd, e->lasting); /* it was accepted before */
	}
	return 0;
}

/* Returns the number of pointers, with the closing NULL, and adds all bytes to *size. */
static size_t
measure(char *const *list, size_t *size)
{
	size_t n = 0;

	for (; list[n] != NULL; n++)
		*size += strlen(list[n]) + 1;
	*size += (n + 1) * sizeof(*list);
	return n + 1;
}

static char *
copy_strings(char *const *from, char **to, char *space)
{
	for (; *from != NULL; from++) {
		*to++ = space;
		space = stpcpy(space, *from) + 1;
	}
	return space;
}

static int
map_plan(const struct table *fds, char *const *argv, char *const *envp, struct inherit_plan **ret)
{
	size_t               size   = sizeof(struct inherit_plan);
	size_t               n_args = measure(argv, &size);
	size_t               n_env  = measure(envp, &size);
	struct inherit_plan *plan =
	    mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (plan == MAP_FAILED)
		return -ENOMEM;
	plan->size = size;
	plan->fds  = *fds;
	plan->argv = plan->pointers;
	plan->envp = plan->pointers + n_args;
	(void)copy_strings(envp, plan->envp,
			   copy_strings(argv, plan->argv, (char *)(plan->envp + n_env)));
	(void)mprotect(plan, size, PROT_READ); /* it works without that protection too */
	*ret = plan;
	return 0;
}

int
inherit_plan_new(char *const *argv, struct inherit_plan **ret)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;
	struct table                         fds  = {0};
	char                               **envp = NULL;
	int                                  r    = add_duplicates(&fds, &offered, true);

	if (r == 0)
		r = add_duplicates(&fds, &inherited, false);
	if (r == 0) {
		envp = environment_for(&fds, &list);
		r    = envp == NULL ? -ENOMEM : map_plan(&fds, argv, envp, ret);
	}
	free((void *)envp);
	if (r < 0)
		close_all(&fds);
	return r;
}

void
inherit_plan_free(struct inherit_plan *plan)
{
	struct table fds;

	if (plan == NULL)
		return;
	fds = plan->fds;
	close_all(&fds);
	(void)munmap(plan, plan->size); /* it is mapped */
}

int
inherit_plan_exec(const struct inherit_plan *plan)
{
	int r;

	log_flush();
	r = set_flags(&plan->fds, 0);
	if (r == 0) {
		(void)execve("/proc/self/exe", plan->argv, plan->envp);
		r = -errno;
	}
	(void)set_flags(&plan->fds, FD_CLOEXEC); /* fails only for what is not open */
	return r;
}
