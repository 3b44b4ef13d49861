/*
 * Names that were looked up, sorted, and the jobs that look up more.
 */
#include "server/request/names.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "common/address.h"
#include "common/hostlist.h"
#include "common/sorted.h"
#include "common/str.h"
#include "common/vec.h"
#include "common/version.h"
#include "server/request/long_lists.h"

#define FRESH_MS  60000 /* then a name is asked for again */
#define KNOWN_MAX 32768 /* then all are forgotten */

struct known {
	char          *name;
	struct loop_ip ip;
	uint64_t       since_ms;
};

struct job {
	struct srv_names    *n;
	struct loop_resolve *resolve;
	char               **names; /* not known, or not fresh */
	size_t               n_names;
	loop_fn              done;
	void                *arg;
	struct job          *next;
};

struct srv_names {
	struct loop *l;
	VEC(struct known) known; /* by name */
	struct job            *jobs;
	struct srv_long_lists *long_lists;
};

int
srv_names_new(struct loop *l, struct srv_names **ret)
{
	struct srv_names *n = calloc(1, sizeof(*n));

	if (n == NULL || srv_long_lists_new(l, &n->long_lists) < 0) {
		free(n);
		return -ENOMEM;
	}
	n->l = l;
	*ret = n;
	return 0;
}

struct srv_long_lists *
srv_names_long_lists(const struct srv_names *n)
{
	return n->long_lists;
}

static void
forget_all(struct srv_names *n)
{
	vec_foreach (&n->known, k)
		free(k->name);
	n->known.n = 0;
}

static void
job_free(struct job *j)
{
	for (struct job **p = &j->n->jobs; *p != NULL; p = &(*p)->next) {
		if (*p == j) {
			*p = j->next;
			break;
		}
	}
	str_list_free(j->names, j->n_names);
	free(j);
}

/* Returns where the name is, or belongs. */
static size_t
slot(const struct srv_names *n, const char *name)
{
	return sorted_position(i, n->known.n, strcmp(n->known.v[i].name, name) < 0);
}

static struct known *
find(const struct srv_names *n, const char *name)
{
	size_t i = slot(n, name);

	return i < n->known.n && str_eq(n->known.v[i].name, name) ? &n->known.v[i] : NULL;
}

const char *
srv_names_find(const struct srv_names *n, const char *name)
{
	const struct known *k = n == NULL ? NULL : find(n, name);

	return k == NULL || str_empty(k->ip.s) ? NULL : k->ip.s;
}

const struct loop_ip *
srv_names_find_all(const struct srv_names *n, const char *name)
{
	const struct known *k = n == NULL ? NULL : find(n, name);

	return k == NULL ? NULL : &k->ip;
}

/* Without memory the name stays unknown, which reads as one without an address. */
static void
remember(struct srv_names *n, const char *name, const struct loop_ip *ip)
{
	struct known *old = find(n, name);
	struct known  k   = {.ip = *ip, .since_ms = loop_now_ms(n->l)};
	size_t        i;

	if (old != NULL) {
		old->ip       = k.ip;
		old->since_ms = k.since_ms;
		return;
	}
	k.name = strdup(name);
	if (k.name == NULL || vec_push(&n->known, k) < 0) {
		free(k.name);
		return;
	}
	n->known.n--; /* the place is there; the name is not yet among the sorted ones */
	i = slot(n, name);
	memmove(&n->known.v[i + 1], &n->known.v[i], (n->known.n - i) * sizeof(k));
	n->known.v[i] = k;
	n->known.n++;
}

static void
resolved(const struct loop_ip *ips, size_t n_ips, void *arg)
{
	struct job *j    = arg;
	loop_fn     done = j->done;
	void       *a    = j->arg;

	if (j->n->known.n + n_ips > KNOWN_MAX)
		forget_all(j->n);
	for (size_t i = 0; i < n_ips; i++)
		remember(j->n, j->names[i], &ips[i]);
	job_free(j);
	done(a);
}

struct srv_names *
srv_names_free(struct srv_names *n)
{
	if (n == NULL)
		return NULL;
	while (n->jobs != NULL) {
		struct job *j    = n->jobs;
		loop_fn     done = j->done;
		void       *arg  = j->arg;

		(void)loop_resolve_free(j->resolve); /* always NULL */
		job_free(j);
		done(arg);
	}
	srv_long_lists_free(n->long_lists);
	forget_all(n);
	vec_fini(&n->known);
	free(n);
	return NULL;
}

static bool
is_fresh(const struct srv_names *n, const char *name)
{
	const struct known *k = find(n, name);
	struct in_addr      a;

	if (inet_pton(AF_INET, name, &a) == 1)
		return true;
	return k != NULL && loop_now_ms(n->l) - k->since_ms < FRESH_MS;
}

/* Keeps the names to look up, without their ports. Takes the list. */
static int
collect_take(struct job *j, char **hosts, size_t n)
{
	j->names = hosts;
	for (size_t i = 0; i < n; i++) {
		hosts[i][address_host_len(hosts[i])] = '\0';
		if (is_fresh(j->n, hosts[i]))
			free(hosts[i]);
		else
			hosts[j->n_names++] = hosts[i];
	}
	return j->n_names > 0;
}

int
srv_names_learn(struct srv_names *n, const char *hosts, loop_fn done, void *arg)
{
	char      **list = NULL;
	size_t      n_list;
	struct job *j;
	int         r;

	if (str_empty(hosts) ||
	    hostlist_with_port(&hosts, 1, DAOS_DEFAULT_PORT, &list, &n_list, NULL) < 0)
		return 1;
	j = calloc(1, sizeof(*j));
	if (j == NULL) {
		hostlist_free_hosts(list, n_list);
		return -ENOMEM;
	}
	*j      = (struct job){.n = n, .done = done, .arg = arg, .next = n->jobs};
	n->jobs = j;
	r       = 1;
	if (collect_take(j, list, n_list))
		r = loop_resolve_start(n->l, (const char *const *)j->names, j->n_names, resolved, j,
				       &j->resolve);
	if (r != 0)
		job_free(j);
	return r;
}
