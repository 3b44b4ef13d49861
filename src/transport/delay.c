/* A timer that the client lists among its requests. */
#include "transport/delay.h"

#include "transport/unowned.h"

struct delay {
	struct ctl_unowned unowned;
	struct loop_timer *timer;
	loop_fn            fn;
	void              *arg;
};

static void
finish(struct loop_timer *timer, void *arg)
{
	_cleanup_(freep) struct delay *d = arg;

	ctl_unowned_remove(&d->unowned);
	(void)loop_timer_free(d->timer);
	d->fn(d->arg);
}

static void
finish_early(struct ctl_unowned *u, const struct rpc_status *status)
{
	finish(NULL, container_of(u, struct delay, unowned));
}

int
ctl_delay(struct ctl_client *c, uint64_t delay_ms, loop_fn fn, void *arg)
{
	struct delay *d = malloc(sizeof(*d));

	if (d == NULL)
		return -ENOMEM;
	*d = (struct delay){.unowned.fail = finish_early, .fn = fn, .arg = arg};
	if (loop_timer_new(ctl_client_loop(c), finish, d, &d->timer) < 0) {
		free(d);
		return -ENOMEM;
	}
	loop_timer_start(d->timer, delay_ms, 0);
	ctl_unowned_add(c, &d->unowned);
	return 0;
}
