/* Parts of steps that several operations on pools share. */
#include "server/db/pause.h"
#include "server/pools/pool_private.h"

void
srv_pool_step_on_answer(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.failed = failed, .value = resp});
}

void
srv_pool_step_on_ranks(const struct rpc_status *failed, const struct srv_found_ranks *found,
		       void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.failed = failed, .value = found});
}

int
srv_pool_step_call(struct srv_pools *s, struct srv_op *op, const char *method,
		   const ProtobufCMessage *req, uint64_t time_ms)
{
	struct srv_pool_opts o = {.method  = method,
				  .req     = req,
				  .time_ms = time_ms,
				  .cb      = srv_pool_step_on_answer,
				  .arg     = op};
	int                  r = srv_pool_call(s, &o, &op->status);

	return srv_op_wait(r);
}

int
srv_pool_step_check_status(void *arg, const struct srv_outcome *outcome)
{
	int32_t status;

	if (outcome->failed != NULL)
		return srv_op_fail(arg, outcome->failed);
	status = srv_pool_status(outcome->value);
	if (status != 0)
		return srv_op_fail_daos(arg, status, NULL);
	return SRV_STEP_NEXT;
}

int
srv_pool_step_fail_call(struct srv_pools *s, struct srv_op *op, const struct srv_outcome *outcome)
{
	if (outcome->err == -ECONNRESET &&
	    (srv_pause_is_active(s->database) || srv_db_if_leading(s->database) == NULL))
		return srv_op_fail_db(op, -ECANCELED, NULL);
	return srv_op_fail(op, outcome->failed);
}

static void
on_located(const struct srv_pool_location *found, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.value = found});
}

int
srv_pool_step_locate(struct srv_pools *s, struct srv_op *op, const struct uuid *pool)
{
	int r = s->locate(pool, on_located, op, s->locate_arg);

	if (r < 0)
		return srv_op_fail_db(op, r, NULL);
	return SRV_STEP_WAIT;
}

int
srv_pool_step_note_left(struct srv_pools *s, struct srv_op *op, const struct uuid *pool,
			const char *ranks)
{
	int r = srv_pool_note_left(s, pool, ranks, srv_op_on_commit, op);

	if (r == 0) /* there is nothing to write */
		return SRV_STEP_NEXT;
	return srv_op_wait_for_commit(op, r);
}
