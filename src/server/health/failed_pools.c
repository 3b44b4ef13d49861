/*
 * The pools that this host's engines could not start. Upstream's engine tries each pool once, at its
 * own start, and reports a failure only as an event. So a record lasts as long as that process.
 */
#include <string.h>

#include "common/str.h"
#include "rpc/message.h"
#include "server/health/handover.h"
#include "server/health/health_private.h"

#define RECORDS_MAX 16384

static bool
is_current(const struct srv_health *s, const Handover__FailedPool *failed)
{
	return failed->engine < har_harness_count(s->deps.harness) && failed->pid != 0 &&
	       failed->pid == har_instance_pid(har_harness_get(s->deps.harness, failed->engine));
}

/* Drops the records of earlier processes, and an earlier one of the same pool and engine. */
static void
drop_replaced(struct srv_health *s, const Handover__FailedPool *added)
{
	size_t n = 0;

	vec_foreach (&s->failed_pools, old) {
		if (is_current(s, *old) &&
		    ((*old)->engine != added->engine || !str_eq((*old)->uuid, added->uuid)))
			s->failed_pools.v[n++] = *old;
		else
			handover__failed_pool__free_unpacked(*old, NULL);
	}
	s->failed_pools.n = n;
}

/* Without the record, the pool is still reported for what it does not answer. */
static void
remember(struct srv_health *s, Handover__FailedPool failed)
{
	Handover__FailedPool *copy;
	struct uuid           pool;
	size_t                at;

	if (!is_current(s, &failed) || str_empty(failed.uuid) || uuid_read(failed.uuid, &pool) < 0)
		return;
	failed.uuid = pool.s;
	drop_replaced(s, &failed);
	if (s->failed_pools.n >= RECORDS_MAX ||
	    vec_reserve(&s->failed_pools, s->failed_pools.n + 1) < 0)
		return;
	copy = rpc_message_copy(&failed.base);
	if (copy == NULL)
		return;
	for (at = s->failed_pools.n++;
	     at > 0 && strcmp(s->failed_pools.v[at - 1]->uuid, pool.s) > 0; at--)
		s->failed_pools.v[at] = s->failed_pools.v[at - 1];
	s->failed_pools.v[at] = copy;
}

/* The message ends with the error: `failed to start pool: DER_CSUM(-2021): 'Checksum error'`. */
static int32_t
error_in(const char *message)
{
	const char *at = message != NULL ? strstr(message, "(-") : NULL;
	char        digits[8];
	uint32_t    number;
	size_t      len = at != NULL ? strspn(at + 2, "0123456789") : 0;

	if (len == 0 || len >= sizeof(digits))
		return 0;
	memcpy(digits, at + 2, len);
	digits[len] = '\0';
	return str_to_u32(digits, 10, &number) == 0 ? -(int32_t)number : 0;
}

void
srv_failed_pools_on_event(struct srv_health *s, const struct srv_event *e)
{
	Handover__FailedPool       failed = HANDOVER__FAILED_POOL__INIT;
	const struct har_instance *engine;

	if (e->id != SRV_EVENT_POOL_START_FAILED || s->detached)
		return;
	engine = har_harness_find_rank(s->deps.harness, e->rank);
	if (engine == NULL)
		return;
	failed.engine = har_instance_index(engine);
	failed.pid    = har_instance_pid(engine);
	failed.uuid   = TEXT(e->pool_uuid);
	failed.error  = error_in(e->msg);
	remember(s, failed);
}

void
srv_failed_pools_list(const struct srv_health *s, unsigned engine, Health__EnginePools *ret)
{
	if (s->failed_pools.n == 0)
		return;
	ret->failed_uuids.data = calloc(s->failed_pools.n, UUID_BYTES);
	ret->failed_errors     = calloc(s->failed_pools.n, sizeof(*ret->failed_errors));
	if (ret->failed_uuids.data == NULL || ret->failed_errors == NULL)
		return;
	vec_foreach (&s->failed_pools, failed) {
		struct uuid pool;

		if ((*failed)->engine != engine || !is_current(s, *failed) ||
		    uuid_read((*failed)->uuid, &pool) < 0)
			continue;
		uuid_to_bytes(&pool, ret->failed_uuids.data + ret->failed_uuids.len);
		ret->failed_uuids.len += UUID_BYTES;
		ret->failed_errors[ret->n_failed_errors++] = (*failed)->error;
	}
}

void
srv_failed_pools_fini(struct srv_health *s)
{
	vec_foreach (&s->failed_pools, failed)
		handover__failed_pool__free_unpacked(*failed, NULL);
	vec_fini(&s->failed_pools);
}

void
srv_health_save(const struct srv_health *s, Handover__State *state)
{
	state->failed_pools   = s->failed_pools.v;
	state->n_failed_pools = s->failed_pools.n;
}

void
srv_health_restore(struct srv_health *s, const Handover__State *state)
{
	for (size_t i = 0; i < state->n_failed_pools; i++)
		remember(s, *state->failed_pools[i]);
}
