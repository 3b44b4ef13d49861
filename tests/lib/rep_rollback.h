/* Puts replicas 1 and 2 of a cluster back from old copies. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <limits.h>

#include "rep_cluster.h"

static inline void
copy_dir(const char *from, const char *to)
{
	DIR           *d = opendir(from);
	struct dirent *e;
	char           path[PATH_MAX];

	assert_non_null(d);
	assert_int_equal(fs_remove_tree(to), 0);
	assert_int_equal(fs_mkdir_all(to, REP_DIR_MODE), 0);
	while ((e = readdir(d)) != NULL) {
		_cleanup_(freep) char *buf = NULL;
		size_t                 len;

		(void)snprintf(path, sizeof(path), "%s/%s", from, e->d_name);
		if (e->d_name[0] == '.' || fs_read_file(path, 4 * MIB, &buf, &len) < 0)
			continue;
		(void)snprintf(path, sizeof(path), "%s/%s", to, e->d_name);
		assert_int_equal(fs_write_atomic(path, buf, len, REP_FILE_MODE), 0);
	}
	(void)closedir(d);
}

static inline const char *
copy_of(struct cluster *c, size_t i)
{
	static char path[128];

	(void)snprintf(path, sizeof(path), "%s.copy", c->nodes[i].dir);
	return path;
}

static inline void
open_one(struct cluster *c, size_t i)
{
	assert_int_equal(rep_test_open(&c->nodes[i], NULL), 0);
}

static inline struct rep_info
info_of(struct rep_test_node *x)
{
	struct rep_info info;

	rep_node_info(x->n, &info);
	return info;
}

/* Copies replicas 1 and 2 with the whole log. Returns its last index. */
static inline uint64_t
back_up_followers(struct cluster *c)
{
	struct rep_test_node *x = &c->nodes[0];

	add_others(c);
	run_until(c->l, info_of(&c->nodes[1]).last_applied == info_of(x).last_index &&
			    info_of(&c->nodes[2]).last_applied == info_of(x).last_index);
	for (size_t i = 1; i < N_NODES; i++) {
		close_one(c, i);
		copy_dir(c->nodes[i].dir, copy_of(c, i));
		open_one(c, i);
	}
	return info_of(x).last_index;
}

/* Has replica 0 lead, as it may not after the others were away. */
static inline void
lead_with_first(struct cluster *c)
{
	uint64_t              end_ms = real_ms() + RUN_DEADLINE_MS;
	struct rep_test_node *x;

	while (!c->nodes[0].leader) {
		assert_true(real_ms() < end_ms);
		x = leader_but(c, 0);
		if (x != NULL)
			(void)rep_node_resign(x->n, rep_id(c->nodes[0].address));
		(void)loop_run_once(c->l, true);
	}
}

/* Replicas 1 and 2 return from their copies while 0 is cut off or closed. */
static inline struct rep_test_node *
roll_back_followers(struct cluster *c)
{
	struct rep_test_node *x;

	for (size_t i = 1; i < N_NODES; i++)
		close_one(c, i);
	for (size_t i = 1; i < N_NODES; i++) {
		copy_dir(copy_of(c, i), c->nodes[i].dir);
		open_one(c, i);
	}
	run_until(c->l, (x = leader_but(c, 0)) != NULL);
	return x;
}

/* Each restart of replicas 1 and 2 makes a new term. */
static inline struct rep_test_node *
pass_term(struct cluster *c, struct rep_test_node *x, uint64_t term)
{
	while (info_of(x).term <= term) {
		for (size_t i = 1; i < N_NODES; i++)
			close_one(c, i);
		for (size_t i = 1; i < N_NODES; i++)
			open_one(c, i);
		run_until(c->l, (x = leader_but(c, 0)) != NULL);
	}
	return x;
}
