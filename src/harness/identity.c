/* Records the system and the database that the host follows in the superblock of a running engine. */
#include <assert.h>

#include "common/log.h"
#include "harness/harness_private.h"

bool
har_instance_records_followed(const struct har_instance *i)
{
	return i->sb.database.id == i->h->followed.id &&
	       i->sb.database.number == i->h->followed.number;
}

static void
identity_written(struct har_instance *i, struct har_work *w)
{
	char text[1200];

	if (w->err == 0) {
		i->sb.system_id = w->sb.system_id;
		i->sb.database  = w->sb.database;
		har_instance_record_database(i); /* it may have changed meanwhile */
	} else {
		log_error("engine %u: %s", i->idx, fault_format(&w->f, text, sizeof(text)));
	}
	har_instance_work_ended(i); /* the process may have ended meanwhile */
}

/* The new values count once they are on disk. */
static int
write_identity(struct har_instance *i, uint64_t system_id)
{
	struct har_superblock before = i->sb;
	int                   r;

	i->sb.system_id = system_id; /* only for the worker's copy */
	if (i->h->followed_system == system_id)
		i->sb.database = i->h->followed;
	r     = har_work_start(i, WORK_SUPERBLOCK, identity_written);
	i->sb = before;
	return r;
}

int
har_instance_set_system_id(struct har_instance *i, uint64_t system_id)
{
	assert(system_id != 0);
	if (i->state != HAR_STATE_READY)
		return -EBUSY;
	return i->sb.system_id != 0 ? -EEXIST : write_identity(i, system_id);
}

void
har_instance_record_database(struct har_instance *i)
{
	if (i->state == HAR_STATE_READY && i->sb.system_id != 0 &&
	    i->sb.system_id == i->h->followed_system && !har_instance_records_followed(i))
		(void)write_identity(i, i->sb.system_id); /* else its next join does it */
}
