/*
 * A target in state UP is joining or returning, and the layouts do not count on it yet. The engine
 * excludes it like a target with data, which gives other shards new places that no rebuild fills.
 * So it goes back to its former state, as it does when the engine gives up a rebuild.
 */
#include <stdlib.h>

#include "corrections/pool_map_private.h"

#define HAS_FAILED 1U /* PO_COMPF_DOWN2OUT */

struct ranks { /* d_rank_list_t */
	uint32_t *ranks, count;
};

static bool
is_joining(const struct component *c)
{
	return c->state == UP && c->failure <= 1;
}

static void
make_new(struct component *c)
{
	c->state   = NEW;
	c->failure = 1;
	c->changed = c->flags = 0;
}

/* All of it, because placement can ignore only whole hosts, and only at the end of the map. */
static void
undo_extension(struct domain *d) /* NOLINT(misc-no-recursion): a map has at most five levels */
{
	for (uint32_t i = 0; d->children != NULL && i < d->c.n_children; i++)
		undo_extension(&d->children[i]);
	for (uint32_t i = 0; d->children == NULL && is_joining(&d->c) && i < d->n_targets; i++)
		make_new(&d->targets[i]);
	if (is_joining(&d->c))
		make_new(&d->c);
}

int
take_back(void *uuid, void *map, struct component *t)
{
	if (!is_joining(t)) {
		t->flags &= ~HAS_FAILED; /* or containers count it as failed since its exclusion */
		return change_target(uuid, map, t, REVERT, false);
	}
	undo_extension(root_of(map));
	make_new(t);
	return pool_map.set_version(map, pool_map.get_version(map) + 1);
}

/* The engine can take a host out without a failure sequence. On its return, it would count as new. */
void
mark_failed_domains(struct domain *d, uint32_t version) /* NOLINT(misc-no-recursion) */
{
	if ((d->c.state & (DOWN | OUT)) != 0 && d->c.failure <= 1)
		d->c.failure = version;
	for (uint32_t i = 0; d->children != NULL && i < d->c.n_children; i++)
		mark_failed_domains(&d->children[i], version);
}

/* Containers free no space until each rank that is not in this list has reported. */
static int
list_absent(void *map, struct ranks *ret)
{
	int                  rc   = ORIGINAL(absent_import, list_absent)(map, ret);
	const struct domain *root = root_of(map);
	uint32_t            *more;

	for (uint32_t i = 0; rc == 0 && root != NULL && i < root->n_targets; i++)
		if (root->targets[i].state == NEW && root->targets[i].index == 0 &&
		    (more = realloc(ret->ranks, (ret->count + 1) * sizeof(*more))) != NULL) {
			more[ret->count++] = root->targets[i].rank;
			ret->ranks         = more;
		}
	return rc;
}

struct import absent_import = {"libcont.so", "map_ranks_failed", list_absent};
