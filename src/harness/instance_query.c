/* What the owner may read of an instance. Nothing here changes it. */
#include "harness/harness_private.h"

bool
har_instance_is_idle(const struct har_instance *i)
{
	return i->state == HAR_STATE_STOPPED && i->work == NULL;
}

unsigned
har_instance_index(const struct har_instance *i)
{
	return i->idx;
}

enum har_state
har_instance_state(const struct har_instance *i)
{
	return i->state;
}

bool
har_instance_is_unformatted(const struct har_instance *i)
{
	return i->state == HAR_STATE_AWAIT_FORMAT;
}

uint32_t
har_instance_rank(const struct har_instance *i)
{
	return i->has_superblock && i->sb.valid_rank ? i->sb.rank : DAOS_RANK_NIL;
}

uint64_t
har_instance_system_id(const struct har_instance *i)
{
	return i->has_superblock ? i->sb.system_id : 0;
}

const struct uuid *
har_instance_uuid(const struct har_instance *i)
{
	return &i->sb.uuid;
}

pid_t
har_instance_pid(const struct har_instance *i)
{
	return i->child == NULL ? 0 : loop_child_pid(i->child);
}

uint64_t
har_instance_incarnation(const struct har_instance *i)
{
	return i->has_superblock ? i->sb.incarnation : 0;
}

const struct har_notify *
har_instance_notify(const struct har_instance *i)
{
	return i->notify.set ? &i->notify.n : NULL;
}

const char *
har_instance_last_error(const struct har_instance *i)
{
	return i->last_error;
}

bool
har_instance_starts_again(const struct har_instance *i)
{
	return i->want_start && !i->h->stopping;
}

bool
har_instance_replace(const struct har_instance *i)
{
	return i->replace && har_instance_rank(i) == DAOS_RANK_NIL; /* not one that kept its rank */
}

bool
har_instance_was_replaced(const struct har_instance *i)
{
	return i->was_replaced;
}

bool
har_instance_was_wrapped(const struct har_instance *i)
{
	return i->sources.program != NULL;
}
