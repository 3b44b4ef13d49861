/* Nodes on one loop, and answers that are remembered. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"
#include "fabric/fabric.h"

#define GIVE_UP_MS 30000

struct answer {
	unsigned n;
	int      err;
	int32_t  status;
	size_t   len;
	char     data[64];
};

static inline void
answered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct answer *a = arg;

	a->n++;
	a->err    = err;
	a->status = status;
	a->len    = len;
	if (len > 0)
		memcpy(a->data, data, MIN(len, sizeof(a->data)));
}

static inline void
gave_up(struct loop_timer *t, void *arg)
{
	*(bool *)arg = true;
}

/* Runs the loop until the condition holds; fails after GIVE_UP_MS. */
#define turn_until(loop, condition)                                                                \
	do {                                                                                       \
		struct loop_timer *_t;                                                             \
		bool               _late = false;                                                  \
		assert_int_equal(loop_timer_new((loop), gave_up, &_late, &_t), 0);                 \
		loop_timer_start(_t, GIVE_UP_MS, 0);                                               \
		while (!(condition) && !_late)                                                     \
			loop_run_once((loop), true);                                               \
		loop_timer_free(_t);                                                               \
		assert_true(condition);                                                            \
	} while (0)

static inline struct fab_node *
open_node(struct loop *l, const char *group, uint16_t port)
{
	struct fault     f = FAULT_INIT;
	struct fab_node *n = NULL;

	if (fab_node_open(
		l,
		&(struct fab_opts){
		    .provider = "ofi+tcp", .address = "127.0.0.1", .port = port, .group = group},
		&n, &f) < 0)
		fail_msg("%s", f.description);
	return n;
}

/* Answers with the same data and status 7. */
static inline void
serve_echo(struct fab_request *req, const void *data, size_t len, void *arg)
{
	if (arg != NULL)
		++*(unsigned *)arg;
	assert_int_equal(fab_request_reply(req, 7, data, len), 0);
}

struct pair {
	struct loop     *l;
	struct fab_node *a, *b;
	unsigned         served;
};

static inline int
close_pair(void **state)
{
	struct pair *x = *state;

	fab_node_close(x->a);
	fab_node_close(x->b);
	loop_free(x->l);
	free(x);
	return 0;
}
