/* The runner's own ways to wait: a callback from inside the start, a pause, and a wait that never ends. */
#include "sweep.h"

static struct fixture {
	unsigned      n_tries, n_finished, n_freed;
	bool          is_watching;
	enum srv_need unmet;
} f;

static int
toy_try(void *arg)
{
	note_step("try");
	srv_op_on_done(arg);
	return SRV_STEP_WAIT;
}

static int
toy_try_done(void *arg, const struct srv_outcome *outcome)
{
	f.n_tries++;
	if (f.n_tries == 1)
		return SRV_STEP_REPEAT;
	check(!srv_runner_has_posted_steps(&world.runner));
	if (f.n_tries == 2)
		return srv_op_repeat_after(arg, 500);
	return SRV_STEP_NEXT;
}

static int
toy_watch(void *arg)
{
	f.is_watching = true;
	return SRV_STEP_WAIT;
}

static void
toy_watch_cancel(void *arg)
{
	check(f.is_watching);
	f.is_watching = false;
	note_step("cancel");
}

static const struct srv_step toy_steps[] = {
    {"try", SRV_NEEDS_SERVER, .start = toy_try, .done = toy_try_done},
    {"see a change", SRV_NEEDS_SERVER | SRV_NEEDS_CALLER | SRV_NEEDS_TIME, .start = toy_watch,
     .cancel = toy_watch_cancel},
};

static void
toy_finish(void *arg, struct rpc_status *failed)
{
	const struct srv_op *op = arg;

	check(failed != NULL && !world.call.has_failed);
	f.unmet = op->unmet;
	f.n_finished++;
}

static void
toy_fini(void *arg)
{
	check(world.call.has_failed);
	f.n_freed++;
}

static const struct srv_op_type toy_type = {
    .name    = "toy",
    .size    = sizeof(struct srv_op),
    .steps   = toy_steps,
    .n_steps = ARRAY_SIZE(toy_steps),
    .finish  = toy_finish,
    .fini    = toy_fini,
};

static void
start(void)
{
	f = (struct fixture){0};
	srv_op_start(srv_op_for_call(&world.runner, &toy_type, &world.call));
	check(srv_runner_has_posted_steps(&world.runner));
}

static void
end(void)
{
	check(!f.is_watching && f.n_finished == 1 && f.n_freed == 1);
	if (world.interruption == SHUTDOWN)
		check(f.unmet == SRV_NEEDS_SERVER);
	else if (world.interruption == CALLER_GONE)
		check(f.unmet == SRV_NEEDS_CALLER && f.n_tries == 3);
	else
		check(f.unmet == SRV_NEEDS_TIME && f.n_tries == 3);
}

int
main(void)
{
	struct scenario scenario = {"only_a_need_of_the_step_ends_its_wait", start, end,
				    .effects = "try try try cancel",
				    .error   = "DeadlineExceeded desc = waiting to see a change"};

	return sweep_all(&scenario, 1);
}
