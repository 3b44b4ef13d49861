/* Polls the free space: shards and journals are preallocated, so no failed write would show it. */
#include "engine/space_watch.h"

#include "common/reserve.h"
#include "engine/elog.h"

#define PERIOD_MS  1000
#define FULL_BYTES MIB /* it counts as full from here until RESERVE_START_BYTES are free again */

struct eng_space_watch {
	const char        *storage, *state_dir;
	struct loop_timer *timer;
	bool               full;
};

static void
check(struct loop_timer *t, void *arg)
{
	struct eng_space_watch *w     = arg;
	_cleanup_(freep) char  *mount = NULL;
	uint64_t                bytes;

	reserve_fill(w->state_dir);
	if (reserve_free_space(w->storage, &bytes) < 0 ||
	    (w->full ? bytes <= RESERVE_START_BYTES : bytes >= FULL_BYTES))
		return;
	w->full = !w->full;
	mount   = reserve_mount_point(w->storage);
	if (w->full)
		eng_log(vos, CRIT,
			"file system %s is full (%ju bytes free for %s): values stay readable, but "
			"new pools and containers need free space",
			mount != NULL ? mount : w->storage, (uintmax_t)bytes, w->storage);
	else
		eng_log(vos, NOTE, "file system %s has free space again",
			mount != NULL ? mount : w->storage);
}

int
eng_space_watch_new(struct loop *l, const char *storage, const char *state_dir,
		    struct eng_space_watch **ret)
{
	struct eng_space_watch *w = calloc(1, sizeof(*w));
	int                     r = w != NULL ? loop_timer_new(l, check, w, &w->timer) : -ENOMEM;

	if (r < 0) {
		free(w);
		return r;
	}
	w->storage   = storage;
	w->state_dir = state_dir;
	check(w->timer, w);
	loop_timer_start(w->timer, PERIOD_MS, PERIOD_MS);
	*ret = w;
	return 0;
}

struct eng_space_watch *
eng_space_watch_free(struct eng_space_watch *w)
{
	if (w != NULL)
		loop_timer_free(w->timer);
	free(w);
	return NULL;
}
