/*
 * Three replicas on one loop, in a temporary directory; links between them are socket pairs that can be cut,
 * or, on a host, messages.
 */
#pragma once

#include <signal.h>
#include <sys/socket.h>

#include "common/fs.h"
#include "common/vec.h"
#include "idle_clock.h"
#include "rep_fixture.h"

#define N_NODES 3

/* One that is up. */
struct cluster_link {
	size_t from, to;
	int    fd; /* a copy of the one end */
};

struct cluster {
	struct loop         *l;
	struct rep_test_node nodes[N_NODES];
	bool                 cut[N_NODES]; /* nobody reaches it, it reaches nobody */
	unsigned             refusals;     /* of the next dials */
	char                 tmp[64];
	VEC(struct cluster_link) links;
};

struct dial {
	struct cluster  *c;
	size_t           from;
	size_t           to;
	rep_connected_cb cb;
	void            *cb_arg;
};

struct dialer {
	struct cluster *c;
	size_t          from;
};

static struct dialer dialers[N_NODES];

static inline void
finish_dial(void *arg)
{
	struct dial     d = *(struct dial *)arg;
	struct cluster *c = d.c;
	int             fds[2];

	free(arg);
	if (d.to == N_NODES || c->nodes[d.to].n == NULL || c->cut[d.to] || c->cut[d.from] ||
	    c->refusals > 0) {
		c->refusals -= c->refusals > 0;
		d.cb(-ECONNREFUSED, -EBADF, d.cb_arg);
		return;
	}
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
	if (rep_node_accept_take(c->nodes[d.to].n, rep_id(c->nodes[d.from].address),
				 c->nodes[d.from].address, fds[1]) < 0) {
		(void)close(fds[0]);
		d.cb(-EACCES, -EBADF, d.cb_arg);
		return;
	}
	assert_int_equal(vec_push(&c->links, ((struct cluster_link){d.from, d.to, dup(fds[0])})), 0);
	d.cb(0, fds[0], d.cb_arg);
}

/* Node i and the others no longer hear each other; what is on its way is lost. */
static inline void
cut_off(struct cluster *c, size_t i)
{
	c->cut[i] = true;
	for (size_t k = c->links.n; k > 0; k--) {
		struct cluster_link *link = &c->links.v[k - 1];

		if (link->from != i && link->to != i)
			continue;
		(void)shutdown(link->fd, SHUT_RDWR);
		(void)close(link->fd);
		vec_remove(&c->links, k - 1);
	}
}

static inline int
dial(void *arg, uint64_t id, const char *address, rep_connected_cb cb, void *cb_arg)
{
	struct dialer *from = arg;
	struct dial   *d    = calloc(1, sizeof(*d));

	*d = (struct dial){
	    .c = from->c, .from = from->from, .to = N_NODES, .cb = cb, .cb_arg = cb_arg};
	for (size_t i = 0; i < N_NODES; i++) {
		if (strcmp(from->c->nodes[i].address, address) == 0 && rep_id(address) == id)
			d->to = i;
	}
	return loop_post(from->c->l, finish_dial, d);
}

/* A message on its way. */
struct letter {
	struct cluster *c;
	size_t          from, to, len;
	uint8_t         data[];
};

static inline void
deliver(void *arg)
{
	struct letter        *m    = arg;
	struct rep_test_node *to   = m->to < N_NODES ? &m->c->nodes[m->to] : NULL;
	const char           *from = m->c->nodes[m->from].address;

	if (to != NULL && to->n != NULL && m->c->nodes[m->from].n != NULL && !m->c->cut[m->from] && !m->c->cut[m->to])
		assert_int_not_equal(rep_node_receive(to->n, rep_id(from), from, m->data, m->len),
				     -EPROTO);
	free(m);
}

static inline void
send_letter(void *arg, uint64_t id, const char *address, const void *data, size_t len)
{
	struct dialer *from = arg;
	struct letter *m    = calloc(1, sizeof(*m) + len);

	*m = (struct letter){.c = from->c, .from = from->from, .to = N_NODES, .len = len};
	memcpy(m->data, data, len);
	for (size_t i = 0; i < N_NODES; i++) {
		if (strcmp(from->c->nodes[i].address, address) == 0 && rep_id(address) == id)
			m->to = i;
	}
	assert_int_equal(loop_post(from->c->l, deliver, m), 0);
}

static inline int
set_up_cluster(void **state, bool on_host)
{
	struct cluster *c = calloc(1, sizeof(*c));
	struct fault    f = FAULT_INIT;

	(void)signal(SIGPIPE, SIG_IGN);
	(void)snprintf(c->tmp, sizeof(c->tmp), "/tmp/links_test.XXXXXX");
	assert_non_null(mkdtemp(c->tmp));
	assert_int_equal(loop_new(&c->l), 0);
	for (size_t i = 0; i < N_NODES; i++) {
		struct rep_test_node *x = &c->nodes[i];

		dialers[i]   = (struct dialer){.c = c, .from = i};
		x->l         = c->l;
		x->transport = (struct rep_transport){
		    .connect = dial, .send = send_letter, .arg = &dialers[i]};
		if (on_host) /* one each: they stand for three processes */
			assert_int_equal(rep_host_new(c->l, &x->host), 0);
		(void)snprintf(x->dir, sizeof(x->dir), "%s/%zu", c->tmp, i);
		(void)snprintf(x->address, sizeof(x->address), "10.0.0.%zu:10001", i + 1);
	}
	assert_int_equal(rep_test_found(&c->nodes[0], &f), 0);
	for (size_t i = 0; i < N_NODES; i++)
		assert_int_equal(rep_test_open(&c->nodes[i], &f), 0);
	run_until(c->l, c->nodes[0].leader);
	*state = c;
	return 0;
}

static inline int
setup(void **state)
{
	return set_up_cluster(state, false);
}

static inline int
setup_on_host(void **state)
{
	return set_up_cluster(state, true);
}

static inline void
close_one(struct cluster *c, size_t i)
{
	if (c->nodes[i].n == NULL)
		return;
	rep_node_close(c->nodes[i].n, rep_test_on_closed, &c->nodes[i]);
	c->nodes[i].n = NULL;
	run_until(c->l, c->nodes[i].closed);
}

static inline int
teardown(void **state)
{
	struct cluster *c = *state;

	for (size_t i = 0; i < N_NODES; i++) {
		close_one(c, i);
		assert_false(c->nodes[i].diverged); /* a test that expects it resets it */
	}
	(void)loop_run_once(c->l, false); /* messages still on their way */
	for (size_t i = 0; i < N_NODES; i++)
		assert_null(rep_host_free(c->nodes[i].host));
	loop_free(c->l);
	vec_foreach (&c->links, link)
		(void)close(link->fd);
	vec_fini(&c->links);
	assert_int_equal(fs_remove_tree(c->tmp), 0);
	free(c);
	return 0;
}

static inline void
add_others(struct cluster *c)
{
	struct rep_test_node *x = &c->nodes[0];

	for (size_t i = 1; i < N_NODES; i++) {
		const char *address = c->nodes[i].address;
		unsigned    before  = x->answered;

		assert_int_equal(
		    rep_node_add_voter(x->n, rep_id(address), address, rep_test_on_answer, x), 0);
		assert_int_equal(
		    rep_node_add_voter(x->n, rep_id("other"), "other", rep_test_on_answer, x),
		    -EBUSY);
		run_until(c->l, x->answered == before + 1);
		assert_int_equal(x->last_err, 0);
		assert_int_equal(
		    rep_node_add_voter(x->n, rep_id(address), address, rep_test_on_answer, x),
		    -EALREADY);
	}
}

/* Takes node i out of the group that x leads, once enough of the others answer x. */
static inline void
take_out(struct cluster *c, struct rep_test_node *x, size_t i)
{
	unsigned before = x->answered;
	int      r;

	run_until(c->l, (r = rep_node_remove(x->n, rep_id(c->nodes[i].address), rep_test_on_answer, x)) !=
			    -EHOSTUNREACH);
	assert_int_equal(r, 0);
	run_until(c->l, x->answered == before + 1);
	assert_int_equal(x->last_err, 0);
}

static inline void
apply_n(struct cluster *c, struct rep_test_node *x, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		unsigned before = x->answered;

		assert_int_equal(rep_node_apply(x->n, "command", 7, rep_test_on_answer, x), 0);
		run_until(c->l, x->answered == before + 1);
		assert_int_equal(x->last_err, 0);
	}
}

static inline struct rep_test_node *
leader_but(struct cluster *c, size_t not )
{
	for (size_t i = 0; i < N_NODES; i++) {
		if (i != not &&c->nodes[i].n != NULL && c->nodes[i].leader)
			return &c->nodes[i];
	}
	return NULL;
}
