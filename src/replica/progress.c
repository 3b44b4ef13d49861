/* Reads the acknowledgements that messages.c records. */
#include "replica/progress.h"

#include <string.h>

#include "replica/node_private.h"

static uint64_t
acknowledged_index(const struct rep_node *n, uint64_t id)
{
	for (size_t i = 0; i < ARRAY_SIZE(n->acked); i++)
		if (n->acked[i].id == id)
			return n->acked[i].index;
	return 0;
}

static uint64_t
silent_ms(const struct rep_node *n, uint64_t id)
{
	for (size_t i = 0; i < ARRAY_SIZE(n->acked); i++)
		if (n->acked[i].id == id && n->acked[i].heard_ms != 0)
			return rep_clock_ms() - n->acked[i].heard_ms;
	return UINT64_MAX;
}

uint64_t
rep_node_reserve_bytes(const struct rep_node *n)
{
	return n->rio.io.capacity * KIB;
}

static uint64_t
reserve_bytes(const struct rep_node *n, uint64_t id)
{
	if (id == n->opts.id)
		return rep_node_reserve_bytes(n);
	for (size_t i = 0; i < ARRAY_SIZE(n->acked); i++)
		if (n->acked[i].id == id && n->acked[i].heard_ms != 0)
			return n->acked[i].reserve_bytes;
	return UINT64_MAX;
}

void
rep_node_progress(struct rep_node *n, struct rep_progress *ret)
{
	struct rep_info info;

	_Static_assert(ARRAY_SIZE(ret->replicas) == ARRAY_SIZE(info.servers), "one row a server");
	*ret = (struct rep_progress){0};
	if (!rep_node_is_leader(n))
		return;
	rep_node_info(n, &info);
	ret->n_replicas = info.n_servers;
	for (size_t i = 0; i < info.n_servers; i++) {
		uint64_t id   = info.servers[i].id;
		bool     self = id == n->opts.id;

		memcpy(ret->replicas[i].address, info.servers[i].address,
		       sizeof(ret->replicas[i].address));
		ret->replicas[i].voter         = info.servers[i].voter;
		ret->replicas[i].active        = self || rep_answers(n, id);
		ret->replicas[i].silent_ms     = self ? 0 : silent_ms(n, id);
		ret->replicas[i].reserve_bytes = reserve_bytes(n, id);
		if (!self && ret->replicas[i].active)
			ret->replicas[i].lag_entries =
			    info.last_index - MIN(acknowledged_index(n, id), info.last_index);
	}
}
