/* Runs the machine: reads the database for a step, and then stores or sends what it returns. */
#include <stdio.h>

#include "common/log.h"
#include "common/str.h"
#include "common/sysprop.h"
#include "config/config.h"
#include "config/defaults.h"
#include "server/availability/availability_private.h"
#include "server/availability/engine_times.h"
#include "server/eventlog/eventlog.h"
#include "server/poolquery/poolquery.h"
#include "system/attr_message.h"

#define RETRY_MS     1000
#define ADMISSION_MS 600000 /* an admission leaves out the pools that become ready while it runs */

/* ---- the input ---- */

struct snapshot {
	struct sys_reservations table;
	VEC(struct avail_stored_pool) pools;
	VEC(char *) orphans; /* keys of the saved policies of pools that are gone */
	struct rank_set         creating, unfinished; /* see struct avail_input */
	const struct srv_pools *module;
	const struct sys_db    *db;
	size_t                  n_policies;

	struct sys_former_domains former_domains;
};

static void
snapshot_fini(struct snapshot *x)
{
	vec_foreach (&x->pools, p)
		if (p->saved != NULL)
			protobuf_c_message_free_unpacked((ProtobufCMessage *)(uintptr_t)p->saved,
							 NULL);
	vec_fini(&x->pools);
	vec_fini(&x->orphans);
	rank_set_fini(&x->creating);
	rank_set_fini(&x->unfinished);
	sys_reservations_fini(&x->table);
	sys_former_domains_fini(&x->former_domains);
}

static void
note_policy(const char *key, const char *value, void *arg)
{
	struct snapshot *x = arg;
	struct uuid      uuid;

	x->n_policies++;
	if (x->orphans.n == 0 && (uuid_from_text(key + strlen(SYS_ATTR_POOL_POLICY), &uuid) < 0 ||
				  sys_db_pool(x->db, &uuid) == NULL))
		(void)vec_push(&x->orphans, TEXT(key)); /* else it stays for the next step */
}

static int
add_pool(struct snapshot *x, const struct sys_pool *pool)
{
	struct avail_stored_pool p = {.uuid = pool->uuid,
				      .name = str_empty(pool->label) ? pool->uuid.s : pool->label,
				      .service_ranks   = pool->replicas,
				      .n_service_ranks = pool->n_replicas,
				      .extent          = srv_pool_extent(x->module, &pool->uuid),
				      .created_ms = srv_pool_created_ms(x->module, &pool->uuid),
				      .new_until_wall_ms =
					  pool->last_update_ns / 1000000 + ADMISSION_MS};
	char                     key[sizeof(SYS_ATTR_POOL_POLICY) + sizeof(pool->uuid.s)];
	const char              *text;

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_POLICY "%s", pool->uuid.s);
	text = sys_db_attr(x->db, key);
	if (text != NULL)
		p.saved = (Admin__SavedPoolPolicy *)sys_attr_to_message(
		    &admin__saved_pool_policy__descriptor, text);
	x->pools.v[x->pools.n++] = p;
	return text != NULL && p.saved == NULL ? -EBADMSG : 0;
}

/* The engine of a former leader may still finish a creation that it has begun. */
static int
add_creation(struct snapshot *x, const struct sys_pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r = rank_set_parse(&ranks, pool->ranks ?: "", NULL)
							 ?: rank_set_merge(&x->unfinished, &ranks);

	if (r == 0 && (srv_pool_is_in_progress(x->module, pool) ||
		       srv_pool_may_be_in_progress(x->module, pool)))
		r = rank_set_merge(&x->creating, &ranks);
	return r;
}

/* Returns 1 if the machine has nothing to do. */
static int
take_snapshot(struct snapshot *x)
{
	struct sys_pools pools = sys_db_pools(x->db);
	int              r     = sys_reservations_read(x->db, &x->table);

	sys_db_attrs(x->db, SYS_ATTR_POOL_POLICY, note_policy, x);
	if (r == 0 && x->table.list.n + x->n_policies + pools.n == 0 &&
	    sys_db_pool_exclusion(x->db) == SYS_POOL_EXCLUSION_OPEN)
		return 1;
	if (r == 0)
		r = vec_reserve(&x->pools, pools.n);
	for (size_t i = 0; r == 0 && i < pools.n; i++)
		if (pools.v[i]->state == SYS_POOL_READY)
			r = add_pool(x, pools.v[i]);
		else if (pools.v[i]->state == SYS_POOL_CREATING && !sys_pool_is_held(pools.v[i]))
			r = add_creation(x, pools.v[i]);
	return r ?: srv_pools_expected_ranks(x->module, &x->creating);
}

/* ---- storing ---- */

void
srv_availability_stored(int err, const struct fault *f, void *arg)
{
	struct srv_availability *s = arg;

	s->storing--;
	if (err == 0 || err == -ESTALE) {
		(void)srv_availability_wake(s, s->term);
	} else if (srv_availability_db(s) != NULL) {
		log_notice("a change of maintenance failed and is repeated: %s", strerror(-err));
		loop_timer_start(s->timer, RETRY_MS, 0);
	}
}

struct entry {
	VEC(const Admin__Reservation *) put;
	VEC(const char *) drop;
	VEC(struct sys_attr) attrs; /* the texts are owned */
};

static void
entry_fini(struct entry *e)
{
	vec_foreach (&e->attrs, attr) {
		free(TEXT(attr->key));
		free(TEXT(attr->value));
	}
	vec_fini(&e->attrs);
	vec_fini(&e->put);
	vec_fini(&e->drop);
}

static int
add_attr_take(struct entry *e, char *key, char *value)
{
	if (key != NULL && value != NULL && vec_push(&e->attrs, (struct sys_attr){key, value}) == 0)
		return 0;
	free(key);
	free(value);
	return -ENOMEM;
}

static void
report_move(struct srv_availability *s, const struct avail_reservation_change *change)
{
	const Admin__Reservation *msg = change->msg;
	const char               *why = change->reason ?: msg->error;

	if (change->has_stalled)
		srv_eventlog_note(s->deps.eventlog, "reservation_stalled", SRV_SEV_WARNING,
				  "%s: %s", msg->name, msg->note);
	if (change->drop)
		log_info("the maintenance of %s has ended", msg->name);
	if (change->drop || change->from == msg->state)
		return;
	log_info("the maintenance of %s is %s%s%s", msg->name, avail_state_name(msg->state),
		 str_empty(why) ? "" : ": ", why);
	if (msg->state == AVAIL_STATE(STOPPING) && msg->drive)
		srv_eventlog_note(s->deps.eventlog, "reservation_stop_ranks", SRV_SEV_NOTICE,
				  "%s: stopped ranks: %.200s", msg->name, msg->ranks);
	if (msg->state == AVAIL_STATE(EXPIRED))
		srv_eventlog_note(
		    s->deps.eventlog, "reservation_expired", SRV_SEV_WARNING,
		    "%s: the time is up, so its ranks (%.200s) are started; pools whose "
		    "rd_fac allows it exclude those that do not run",
		    msg->name, msg->ranks);
}

static void
report_pause(enum sys_pool_exclusion before, const struct avail_actions *actions)
{
	if (actions->exclusion == before)
		return;
	if (actions->exclusion == SYS_POOL_EXCLUSION_PAUSED)
		log_info("no pool may exclude ranks for now: %s", actions->pause_reason);
	else if (before == SYS_POOL_EXCLUSION_PAUSED)
		log_info("pools may exclude ranks again, except those that wait");
}

static int
store(struct srv_availability *s, const struct snapshot *x, const struct avail_actions *actions)
{
	_cleanup_(entry_fini) struct entry e = {0};
	int                                r = add_attr_take(&e, strdup(SYS_ATTR_POOL_EXCLUSION),
							     strdup(sys_pool_exclusion_text(actions->exclusion)));

	report_pause(sys_db_pool_exclusion(x->db), actions);
	vec_foreach (&actions->reservations, change) {
		if (r == 0)
			r = change->drop ? vec_push(&e.drop, change->msg->name)
					 : vec_push(&e.put, change->msg);
		report_move(s, change);
	}
	vec_foreach (&actions->policies, change)
		if (r == 0)
			r = add_attr_take(
			    &e, str_format(SYS_ATTR_POOL_POLICY "%s", change->pool.s),
			    change->drop ? strdup("") : sys_attr_from_message(&change->saved.base));
	vec_foreach (&x->orphans, key)
		if (r == 0)
			r = add_attr_take(&e, strdup(*key), strdup(""));
	if (r == 0)
		r = sys_db_change_reservations(
		    srv_availability_db(s),
		    &(struct sys_reservation_change){x->table.digest, e.put.v, e.put.n, e.drop.v,
						     e.drop.n, e.attrs.v, e.attrs.n},
		    srv_availability_stored, s);
	s->storing += r == 0;
	return r;
}

/* ---- polls ---- */

static void
on_polled(const struct avail_poll *poll, void *arg)
{
	struct srv_availability *s = arg;
	struct sys_members       ms;

	if (poll == NULL || srv_availability_wake(s, s->term) == NULL)
		return;
	ms = sys_db_members(srv_availability_db(s));
	avail_hosts_polled(s->machine, &ms, poll->hosts, poll->n_hosts, loop_now_ms(s->loop));
}

void
srv_availability_drop_machine(struct srv_availability *s)
{
	s->term++;
	s->machine = avail_free(s->machine);
	srv_rank_polls_forget(s, on_polled);
	srv_map_queries_cancel(s);
}

static void
examine(struct srv_availability *s, const struct rank_set *set)
{
	_cleanup_(freep) uint32_t *ranks = NULL;
	size_t                     n;
	int r = rank_set_array(set, &ranks, &n) ?: srv_examine_ranks(ranks, n, NULL, NULL, s);

	if (r < 0)
		log_error("dead ranks could not be examined: %s", strerror(-r));
}

/* ---- the step ---- */

static void
send_request(struct srv_availability *s, const struct avail_request *request)
{
	switch (request->kind) {
	case AVAIL_POLL:
	case AVAIL_POLL_WRITES:
	case AVAIL_POLL_MAP:
		if (srv_rank_poll(s, request->kind, on_polled, s) < 0)
			on_polled(&(struct avail_poll){.complete = true}, s);
		break;
	case AVAIL_RANKS_EXAMINE:
		examine(s, &request->ranks);
		break;
	case AVAIL_RANKS_STOP:
	case AVAIL_RANKS_RETIRE:
	case AVAIL_RANKS_START:
	case AVAIL_RANKS_EXCLUDE:
		srv_request_ranks(s, request);
		break;
	case AVAIL_REMOVE_REPLICA:
	case AVAIL_REMOVE_HOST:
	case AVAIL_JUDGE:
		srv_request_host(s, request);
		break;
	default:
		srv_request_pool(s, request);
	}
}

/* Returns when the next step is due; 0: after a change. */
static uint64_t
run_step(struct srv_availability *s, struct snapshot *x)
{
	_cleanup_(avail_actions_fini) struct avail_actions actions = {0};
	int64_t                  wait_s = s->deps.host->cfg->power_on_wait;
	const struct avail_input in     = {
		.now_ms     = loop_now_ms(s->loop),
		.wall_ms    = loop_wall_ms(s->loop),
		.members    = sys_db_members(x->db),
		.table      = &x->table,
		.pools      = x->pools.v,
		.n_pools    = x->pools.n,
		.creating   = x->creating,
		.unfinished = x->unfinished,
		.exclusion  = sys_db_pool_exclusion(x->db),
		.pools_may_exclude =
                sysprop_policy_has(srv_self_heal_policy(s->deps.database), "pool_exclude"),
		.former_domains   = &x->former_domains,
		.times            = srv_engine_times(&s->deps),
		.checker_enabled  = srv_checker_is_enabled(s->deps.database),
		.power_on_wait_ms = (uint64_t)(wait_s > 0 ? wait_s : CFG_POWER_ON_WAIT_S) * 1000};
	int r;

	vec_foreach (&x->pools, p) {
		const struct srv_whole_map *map =
		    srv_poolquery_whole_map(s->deps.poolquery, &p->uuid);

		if (map == NULL)
			continue;
		p->whole.used     = &map->used;
		p->whole.rd_fac   = map->rd_fac;
		p->whole.asked_ms = map->asked_ms;
	}
	r = avail_step(s->machine, &in, &actions);
	if (r == 0 && (actions.store || x->orphans.n > 0))
		r = store(s, x, &actions);
	vec_foreach (&actions.at_risk, pool)
		srv_pools_warn_of_wrong_blocks(s->deps.pools, pool);
	vec_foreach (&actions.requests, request)
		if (srv_availability_db(s) != NULL)
			send_request(s, request);
	return r < 0 ? RETRY_MS : actions.again_ms;
}

void
srv_availability_step(struct loop_timer *t, void *arg)
{
	struct srv_availability                 *s        = arg;
	_cleanup_(snapshot_fini) struct snapshot x        = {.module = s->deps.pools,
							     .db     = srv_availability_db(s)};
	uint64_t                                 again_ms = RETRY_MS;
	int                                      r;

	if (x.db == NULL || s->storing > 0)
		return;
	r = take_snapshot(&x) ?: sys_former_domains_read(x.db, &x.former_domains);
	if (r > 0) {
		srv_availability_drop_machine(s);
		return;
	}
	if (r == 0 && (s->machine != NULL || avail_new(&s->machine) == 0))
		again_ms = run_step(s, &x);
	if (again_ms != 0 && s->timer != NULL && !loop_timer_active(t)) {
		s->due_ms = loop_now_ms(s->loop) + again_ms;
		loop_timer_start(t, again_ms, 0);
	}
}

bool
srv_pools_may_exclude(void *arg)
{
	struct srv_availability *s  = arg;
	const struct sys_db     *db = srv_db_get(s->deps.database);
	bool                     may_exclude;

	if (srv_availability_db(s) == NULL || s->machine == NULL)
		return sys_db_pools(db).n == 0 && !sys_db_healing_is_suspended(db);
	if (sys_db_healing_is_suspended(db)) {
		avail_pool_refused(s->machine);
		return false;
	}
	may_exclude = avail_answer_pool(s->machine);
	if (!may_exclude)
		(void)srv_availability_wake(s, s->term);
	return may_exclude;
}

/* ---- commands that make no reservation ---- */

int
srv_command_step(const struct srv_availability *s, const struct avail_command_event *e,
		 struct avail_command_actions *ret, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	const struct sys_db                                     *db = srv_db_get(s->deps.database);
	struct sys_members                                       ms;

	*ret = (struct avail_command_actions){0};
	if (db == NULL)
		return -ECANCELED;
	ms = sys_db_members(db);
	return sys_reservations_read(db, &table) ?: avail_command_step(&ms, &table, e, ret, f);
}

int
srv_command_step_on(const struct srv_availability *s, struct avail_command_event e,
		    const struct srv_selection *sel, struct avail_command_actions *ret,
		    struct fault *f)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r     = 0;

	*ret = (struct avail_command_actions){0};
	for (size_t i = 0; r == 0 && i < sel->n; i++)
		r = rank_set_add(&ranks, sel->v[i]->rank);
	e.ranks = &ranks;
	return r ?: srv_command_step(s, &e, ret, f);
}

int
srv_admit_pool_move(enum srv_pool_move move, struct rank_set *ranks, struct fault *f, void *arg)
{
	static const enum avail_command commands[] = {
	    [SRV_POOL_PLACE]            = AVAIL_CMD_POOL_PLACE,
	    [SRV_POOL_PLACE_ANYWHERE]   = AVAIL_CMD_POOL_PLACE,
	    [SRV_POOL_LEAVE]            = AVAIL_CMD_POOL_LEAVE,
	    [SRV_POOL_REINTEGRATE]      = AVAIL_CMD_POOL_REINTEGRATE,
	    [SRV_ALL_POOLS_DRAIN]       = AVAIL_CMD_DRAIN,
	    [SRV_ALL_POOLS_REINTEGRATE] = AVAIL_CMD_REINTEGRATE};
	struct avail_command_event   e = {commands[move], ranks, move == SRV_POOL_PLACE_ANYWHERE};
	struct avail_command_actions actions;
	int                          r = srv_command_step(arg, &e, &actions, f);

	rank_set_fini(ranks);
	*ranks = actions.ranks;
	return r;
}
