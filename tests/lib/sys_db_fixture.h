/* The system database of a sole replica, in a temporary directory. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "common/fs.h"
#include "run_until.h"
#include "system/system.h"

#define ADDRESS "127.0.0.1:10001"

static struct db_fixture {
	struct loop            *loop;
	struct sys_db          *db;
	char                    tmp[64], dir[96];
	bool                    leader, done;
	int                     err; /* of the latest change */
	struct fault            fault;
	struct sys_join_outcome outcome; /* of the latest join */
} x;

static inline void
on_leadership(bool is_leader, void *arg)
{
	x.leader = is_leader;
}

static inline void
on_fatal(const struct fault *f, void *arg)
{
	fail_msg("fatal: %s", f->description);
}

static inline void
on_closed(void *arg)
{
	x.done = true;
}

static inline void
on_done(int err, const struct fault *f, void *arg)
{
	x.done  = true;
	x.err   = err;
	x.fault = *f;
}

static inline void
on_joined(int err, const struct fault *f, const struct sys_join_outcome *outcomes, size_t n,
	  uint32_t map_version, void *arg)
{
	assert_int_equal(err, 0);
	x.outcome = outcomes[0];
	on_done(err, f, arg);
}

/* Takes what the start of a change has returned, and returns the change's result. */
static inline int
await(int started)
{
	assert_int_equal(started, 0);
	x.done = false;
	run_until(x.loop, x.done);
	return x.err;
}

static inline void
set_attr(const char *key, const char *value)
{
	assert_int_equal(
	    await(sys_db_set_attrs(x.db, &(struct sys_attr){key, value}, 1, on_done, NULL)), 0);
}

static inline void
open_db(void)
{
	static const char *const replicas[] = {ADDRESS};
	const struct sys_db_opts opts       = {.dir           = x.dir,
					       .address       = ADDRESS,
					       .replicas      = replicas,
					       .n_replicas    = 1,
					       .on_leadership = on_leadership,
					       .on_fatal      = on_fatal};

	x.leader = false;
	assert_int_equal(sys_db_open(x.loop, &opts, &x.db, NULL), 0);
	run_until(x.loop, x.leader);
}

static inline void
close_db(void)
{
	x.done = false;
	sys_db_close(x.db, on_closed, NULL);
	run_until(x.loop, x.done);
}

static inline int
set_up_db(void **state)
{
	x = (struct db_fixture){.tmp = "/tmp/sys_db_test.XXXXXX"};
	assert_non_null(mkdtemp(x.tmp));
	(void)snprintf(x.dir, sizeof(x.dir), "%s/control_raft", x.tmp);
	assert_int_equal(loop_new(&x.loop), 0);
	open_db();
	return 0;
}

static inline int
tear_down_db(void **state)
{
	close_db();
	loop_free(x.loop);
	return fs_remove_tree(x.tmp);
}
