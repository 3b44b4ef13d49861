/* Stores the upgrade of the engines, and asks the hosts which release they have installed. */
#include "server/availability/engine_upgrade.h"

#include <stdio.h>

#include "admin/extension.h"
#include "common/advice.h"
#include "common/log.h"
#include "common/str.h"
#include "server/absence/upgrade_rules.h"
#include "server/health/health.h"
#include "system/attr_message.h"
#include "transport/fanout.h"

#define STATUS_MS          5000
#define STATUS_PER_HOST_MS 2 /* for its TLS handshake */
#define HOSTS_NAMED        3

/* ---- the record ---- */

static void
upgrade_freep(Admin__EngineUpgrade **u)
{
	admin__engine_upgrade__free_unpacked(*u, NULL);
}

/* *ret is NULL if there has been no upgrade. */
static int
load(const struct sys_db *db, Admin__EngineUpgrade **ret)
{
	const char *text = db != NULL ? sys_db_attr(db, SYS_ATTR_ENGINE_UPGRADE) : NULL;

	if (text == NULL)
		return db != NULL ? 0 : -ECANCELED;
	*ret = (Admin__EngineUpgrade *)sys_attr_to_message(
	    &admin__engine_upgrade__descriptor,
	    str_eq(text, SYS_ENGINE_UPGRADE_STOPPED) ? "" : text);
	return *ret != NULL ? 0 : -ENOMEM;
}

static int
store(struct srv_availability *s, const char *text, sys_done_cb cb, void *arg)
{
	struct sys_db *db = srv_availability_db(s);

	if (text == NULL)
		return -ENOMEM;
	return db != NULL ? sys_db_set_attrs(db, &(struct sys_attr){SYS_ATTR_ENGINE_UPGRADE, text},
					     1, cb, arg)
			  : -ECANCELED;
}

static int
store_start(struct srv_availability *s, const char *release, uint64_t incarnation, sys_done_cb cb,
	    void *arg)
{
	Admin__EngineUpgrade   u    = ADMIN__ENGINE_UPGRADE__INIT;
	_cleanup_(freep) char *text = NULL;

	u.started     = true;
	u.release     = TEXT(release);
	u.incarnation = incarnation;
	text          = sys_attr_from_message(&u.base);
	return store(s, text, cb, arg);
}

/* ---- the stop ---- */

struct stop {
	struct srv_availability *s;
	bool                     must_answer, dry_run;
	sys_done_cb              cb;
	void                    *arg;
};

static void
on_facts(const Health__SystemFacts *facts, void *arg)
{
	_cleanup_(freep) struct stop *x = arg;
	struct fault                  f = FAULT_INIT;
	int                           r = -ECANCELED;

	if (facts != NULL && facts->has_database && srv_availability_db(x->s) != NULL)
		r = avail_upgrade_check_pools(facts, x->must_answer, &f);
	if (r == 0 && !x->dry_run)
		r = store(x->s, SYS_ENGINE_UPGRADE_STOPPED, x->cb, x->arg);
	if (r < 0 || x->dry_run)
		x->cb(r, &f, x->arg);
}

int
srv_upgrade_before_stop(struct srv_availability *s, bool ignore_pools, bool dry_run, sys_done_cb cb,
			void *arg)
{
	_cleanup_(upgrade_freep) Admin__EngineUpgrade *u = NULL;
	struct sys_members                             ms;
	struct stop                                   *x;
	bool                                           is_checked;
	int                                            r = load(srv_availability_db(s), &u);

	if (r < 0)
		return r;
	ms         = sys_db_members(srv_availability_db(s));
	is_checked = avail_upgrade_is_untouched(u, &ms);
	if (ignore_pools || (is_checked && !sys_members_any_available(&ms)))
		return dry_run ? 0 : store(s, SYS_ENGINE_UPGRADE_STOPPED, cb, arg) ?: 1;
	x = malloc(sizeof(*x));
	if (x == NULL)
		return -ENOMEM;
	*x = (struct stop){s, !is_checked, dry_run, cb, arg};
	r  = srv_health_collect(s->deps.health, (struct srv_health_scope){0}, on_facts, x);
	if (r < 0)
		free(x);
	return r ?: 1;
}

/* ---- the start ---- */

struct release {
	char          text[ENGINE_VERSION_SIZE];
	struct strbuf hosts; /* the first few */
	size_t        n_hosts, last_host;
};

struct start {
	struct srv_availability *s;
	bool                    *starts; /* by host: any of its ranks */
	bool only_late; /* neither a running engine nor a started one has joined since the stop */
	VEC(struct release) releases;
	int         error;
	sys_done_cb cb;
	void       *arg;
};

static void
start_free(struct start *x)
{
	vec_foreach (&x->releases, release)
		strbuf_fini(&release->hosts);
	vec_fini(&x->releases);
	free(x->starts);
	free(x);
}

static int
add_release(struct start *x, const char *text, size_t index, const char *host)
{
	struct release *found = NULL;

	vec_foreach (&x->releases, release)
		if (str_eq(release->text, text))
			found = release;
	if (found == NULL) {
		if (vec_push(&x->releases, (struct release){.last_host = SIZE_MAX}) < 0)
			return -ENOMEM;
		found = &x->releases.v[x->releases.n - 1];
		(void)snprintf(found->text, sizeof(found->text), "%s", text);
	}
	if (found->last_host != index && found->n_hosts++ < HOSTS_NAMED)
		strbuf_addf(&found->hosts, "%s%s", found->hosts.len > 0 ? ", " : "", host);
	found->last_host = index;
	return 0;
}

/* A host that does not answer is judged when its engines join. */
static void
on_status(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *msg, void *arg)
{
	const Health__HostStatusResp *resp = (const Health__HostStatusResp *)msg;
	struct start                 *x    = arg;

	for (size_t i = 0; status->code == RPC_OK && i < resp->n_engines; i++) {
		const Health__Engine        *e    = resp->engines[i];
		bool                         runs = e->state == HEALTH__ENGINE__STATE__READY;
		const Health__EngineVersion *v    = runs ? e->version : e->next_version;

		x->only_late = x->only_late && !runs;
		if ((runs || x->starts[index]) && v != NULL && !str_empty(v->text))
			x->error = x->error ?: add_release(x, v->text, index, host);
	}
}

static int
refuse_mix(const struct start *x, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;

	vec_foreach (&x->releases, release) {
		strbuf_addf(&list, "%s%s on %s", list.len > 0 ? "; " : "", release->text,
			    strbuf_str(&release->hosts));
		if (release->n_hosts > HOSTS_NAMED)
			strbuf_addf(&list, " and %zu more", release->n_hosts - HOSTS_NAMED);
	}
	(void)fault_plain(f, -EPERM,
			  "nothing was started: the engines would have different releases: %s",
			  strbuf_str(&list));
	fault_advise(
	    f, ADVICE(START_RANKS),
	    "install one release on the hosts whose engines are stopped, that of the running "
	    "engines if there are any, and repeat the command");
	return -EPERM;
}

static int
admit_release(struct start *x)
{
	_cleanup_(upgrade_freep) Admin__EngineUpgrade *u = NULL;
	struct sys_members                             ms;
	bool                                           stays;
	int                                            r = load(srv_availability_db(x->s), &u);

	if (r < 0 || u == NULL)
		return r ?: -ECANCELED;
	ms = sys_db_members(srv_availability_db(x->s));
	/* Late hosts alone cannot change the release with which the others have joined. */
	stays = x->releases.n == 0 ||
		(x->only_late && !str_empty(u->release) && !avail_upgrade_is_untouched(u, &ms));
	return store_start(x->s, stays ? u->release : x->releases.v[0].text,
			   u->started ? u->incarnation : sys_members_last_incarnation(&ms), x->cb,
			   x->arg);
}

static void
on_statuses(void *arg)
{
	struct start *x = arg;
	struct fault  f = FAULT_INIT;
	int           r = x->error ?: x->releases.n > 1 ? refuse_mix(x, &f) : admit_release(x);

	if (r < 0)
		x->cb(r, &f, x->arg);
	start_free(x);
}

static int
ask_hosts(struct start *x, const struct ctl_rank_target *targets, size_t n)
{
	struct sys_members                 ms    = sys_db_members(srv_availability_db(x->s));
	_cleanup_(freep) const char      **addrs = calloc(ms.n + 1, sizeof(*addrs));
	static const Health__HostStatusReq req   = HEALTH__HOST_STATUS_REQ__INIT;
	struct ctl_fanout_opts             opts  = {.service    = &health__health_svc__descriptor,
						    .method     = "HostStatus",
						    .req        = &req.base,
						    .hosts      = addrs,
						    .idempotent = true,
						    .on_result  = on_status,
						    .on_done    = on_statuses,
						    .arg        = x};

	x->starts = calloc(ms.n + 1, sizeof(*x->starts));
	if (addrs == NULL || x->starts == NULL)
		return -ENOMEM;
	opts.n_hosts = sys_members_addrs(&ms, addrs); /* sorted */
	for (size_t i = 0; i < n; i++) {
		const char **host =
		    bsearch(&targets[i].addr, addrs, opts.n_hosts, sizeof(*addrs), str_order);

		if (host != NULL)
			x->starts[host - addrs] = true;
	}
	opts.deadline_ms = STATUS_MS + STATUS_PER_HOST_MS * opts.n_hosts;
	return ctl_fanout_start(x->s->deps.client, &opts, NULL, NULL);
}

int
srv_upgrade_before_start(struct srv_availability *s, const struct ctl_rank_target *targets,
			 size_t n, sys_done_cb cb, void *arg)
{
	_cleanup_(upgrade_freep) Admin__EngineUpgrade *u         = NULL;
	const struct sys_db                           *db        = srv_availability_db(s);
	size_t                                         n_awaited = 0;
	struct start                                  *x;
	int                                            r = load(db, &u);

	for (size_t i = 0; r == 0 && i < n; i++)
		n_awaited += avail_upgrade_awaits(u, sys_db_member(db, targets[i].rank));
	if (n_awaited == 0)
		return r;
	x = malloc(sizeof(*x));
	if (x == NULL)
		return -ENOMEM;
	*x = (struct start){.s = s, .only_late = n_awaited == n, .cb = cb, .arg = arg};
	r  = ask_hosts(x, targets, n);
	if (r < 0)
		start_free(x);
	return r ?: 1;
}

/* ---- joins ---- */

void
srv_join_release(const Mgmt__JoinReq *req, char ret[ENGINE_VERSION_SIZE])
{
	Admin__JoiningEngine *engine = (Admin__JoiningEngine *)extension_extract(
	    &req->base, &admin__joining_engine__descriptor);

	(void)snprintf(ret, ENGINE_VERSION_SIZE, "%s", engine != NULL ? engine->release : "");
	admin__joining_engine__free_unpacked(engine, NULL);
}

static void
on_adopted(int err, const struct fault *f, void *arg)
{
	struct srv_availability *s = arg;

	s->adopts_release = false; /* after a failure, the repeated join tries again */
}

int
srv_upgrade_admit_join(struct srv_availability *s, const Mgmt__JoinReq *req,
		       const struct sys_member *m, struct fault *f)
{
	_cleanup_(upgrade_freep) Admin__EngineUpgrade *u = NULL;
	char                                           release[ENGINE_VERSION_SIZE];
	int                                            r = load(srv_db_get(s->deps.database), &u);

	if (r < 0 || u == NULL)
		return r;
	srv_join_release(req, release);
	switch (avail_upgrade_judge_join(u, m, release, f)) {
	case AVAIL_UPGRADE_ADMIT:
		break;
	case AVAIL_UPGRADE_DEFER:
		return -EHOSTDOWN;
	case AVAIL_UPGRADE_ADOPT:
		if (!s->adopts_release)
			s->adopts_release =
			    store_start(s, release, u->incarnation, on_adopted, s) == 0;
		return -EBUSY;
	case AVAIL_UPGRADE_REFUSE:
		log_error("join refused: %s", f->description);
		return -EPERM;
	}
	return 0;
}
