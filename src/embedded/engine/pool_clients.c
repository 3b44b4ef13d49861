/*
 * Requests of clients: connections, whose credentials the server vouches for, and containers.
 */
#include <limits.h>
#include <string.h>

#include "common/str.h"
#include "engine/elog.h"
#include "engine/pool_call.h"
#include "security/auth.pb-c.h"

/* ---- targets ---- */

static void
fill_one(const struct ps_map *m, size_t number, Eng__Target *to)
{
	const struct ps_target *t;

	eng__target__init(to);
	t         = ps_map_target(m, number, &to->rank, &to->index);
	to->state = t != NULL ? t->state : PS_TARGET_UNKNOWN;
}

/* Targets by number (NULL: all), as a list in one piece of memory for the caller to free; NULL without memory. */
static Eng__Target **
fill_targets(const struct ps_map *m, const uint32_t *numbers, size_t n)
{
	Eng__Target **list = malloc((n + 1) * (sizeof(*list) + sizeof(**list)));
	Eng__Target  *v    = (Eng__Target *)(list + n + 1);

	for (size_t i = 0; list != NULL && i < n; i++) {
		fill_one(m, numbers != NULL ? numbers[i] : i, &v[i]);
		list[i] = &v[i];
	}
	return list;
}

/* ---- connections ---- */

static int32_t
connect_pool(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct eng_pool_call      *c    = arg;
	const Eng__PoolConnectReq *m    = MSG(c, Eng__PoolConnectReq);
	const Auth__Sys           *who  = c->extra;
	struct ps_connection       conn = {
		  .uuid    = m->handle,
		  .machine = who->machinename,
		  .who     = {.user     = who->user,
			      .group    = who->group[0] != '\0' ? who->group : NULL,
			      .groups   = who->groups,
			      .n_groups = who->n_groups},
		  .flags   = m->flags,
        };

	return ps_rule_connect(s, e, &conn);
}

static void
connected(struct eng_pool_call *c)
{
	struct eng_replica            *r    = eng_pool_leader(c);
	Eng__PoolConnectResp           resp = ENG__POOL_CONNECT_RESP__INIT;
	_cleanup_(freep) Eng__Target **list = NULL;
	const struct ps_pool          *p;

	if (r == NULL)
		return;
	p              = &ps_svc_state(r->svc)->pool;
	resp.n_targets = ps_map_n_targets(&p->map);
	resp.targets = list = fill_targets(&p->map, NULL, resp.n_targets);
	resp.label          = (char *)p->props.label;
	resp.map_version    = p->map.version;
	if (list == NULL) {
		resp.status    = -DER_NOMEM;
		resp.n_targets = 0;
	}
	eng_pool_reply(c, &resp.base);
}

static void
free_identity(void *who)
{
	auth__sys__free_unpacked(who, NULL);
}

static void
credential_checked(int32_t status, Auth__Sys *who, void *arg)
{
	struct eng_pool_call *c = arg;

	if (status == -DER_TIMEDOUT) {
		char host[HOST_NAME_MAX + 1] = "";

		(void)gethostname(host, sizeof(host) - 1); /* the rank names it too */
		(void)fault_plain(
		    &c->notes.why, -ETIMEDOUT,
		    "daos_server of rank %u on host %s did not check the credential; it "
		    "may hang",
		    c->e->group.rank, host);
	}
	if (status < 0) {
		eng_pool_reply_status(c, status);
		return;
	}
	c->extra      = who;
	c->free_extra = free_identity;
	eng_pool_change(c, connect_pool, connected);
}

static void
serve_connect(struct eng_pool_call *c)
{
	const Eng__PoolConnectReq *m = MSG(c, Eng__PoolConnectReq);
	int r = eng_validate_credential(c->e, m->credential.data, m->credential.len,
					credential_checked, c);

	if (r < 0)
		eng_pool_reply_status(c, der_from_errno(r));
}

static int32_t
disconnect(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	return ps_rule_disconnect(s, e, MSG(arg, Eng__PoolDisconnectReq)->handle);
}

/* ---- containers ---- */

static int32_t
create_cont(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct eng_pool_call                 *c     = arg;
	const Eng__ContCreateReq             *m     = MSG(c, Eng__ContCreateReq);
	_cleanup_(freep) struct ps_cont_prop *props = calloc(m->n_properties + 1, sizeof(*props));
	struct ps_new_cont                    n     = {.handle  = m->pool_handle,
						       .uuid    = m->uuid,
						       .label   = m->label,
						       .props   = props,
						       .n_props = m->n_properties,
						       .now_ns  = e->cmd->time_ns,
						       .seed    = (uint32_t)(e->cmd->time_ns >> 10)};

	if (props == NULL)
		return -DER_NOMEM;
	for (size_t i = 0; i < m->n_properties; i++)
		props[i] = (struct ps_cont_prop){
		    .number = m->properties[i]->number,
		    .value  = m->properties[i]->value,
		    .text   = m->properties[i]->text[0] != '\0' ? m->properties[i]->text : NULL};
	return ps_rule_cont_create(s, e, &n);
}

static int32_t
destroy_begin(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct eng_pool_call      *c = arg;
	const Eng__ContDestroyReq *m = MSG(c, Eng__ContDestroyReq);

	return ps_rule_cont_destroy_begin(s, e, m->pool_handle, m->cont, m->force, &c->cont);
}

static int32_t
destroy_finish(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	return ps_rule_cont_destroy_finish(s, e, ((struct eng_pool_call *)arg)->cont.s);
}

/* While a rank keeps data of it, the container stays, marked: pool_settle.c goes on from here, and destroying it again does. */
static void
data_removed(const struct eng_answer *answers, size_t n, void *arg)
{
	struct eng_pool_call *c      = arg;
	int32_t               status = eng_answers_status(answers, n);

	if (status < 0)
		eng_pool_reply_status(c, status);
	else
		eng_pool_change(c, destroy_finish, NULL);
}

int
eng_remove_cont(struct eng_replica *r, const struct uuid *cont, eng_answers_cb cb, void *arg)
{
	Eng__ShardReq                            req   = ENG__SHARD_REQ__INIT;
	char                                    *ids[] = {(char *)cont->s};
	size_t                                   n;
	_cleanup_(freep) uint32_t               *ranks = NULL;
	const struct ps_state                   *s     = ps_svc_state(r->svc);
	const struct ps_cont                    *found = ps_state_cont(s, cont->s, true);
	_cleanup_(rank_set_fini) struct rank_set set   = RANK_SET_INIT;

	/* Not all ranks of the pool: a drained one may be gone for good. */
	if ((found != NULL && ps_cont_ranks(&s->pool.map, found, &set) < 0) ||
	    rank_set_array(&set, &ranks, &n) < 0)
		return -ENOMEM;
	req.op    = ENG__SHARD_OP__SHARD_CONT_DESTROY;
	req.pool  = r->pool.s;
	req.ids   = ids;
	req.n_ids = 1;
	return eng_ask_ranks(r->e, ranks, n, &req, ENG_REMOVE_MS, cb, arg);
}

static void
destroy_begun(struct eng_pool_call *c)
{
	struct eng_replica *r = eng_pool_leader(c);

	if (r != NULL && eng_remove_cont(r, &c->cont, data_removed, c) < 0)
		eng_pool_reply_status(c, -DER_NOMEM);
}

static int32_t
open_cont(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const Eng__ContOpenReq *m = MSG(arg, Eng__ContOpenReq);
	struct ps_cont_opening  o = {
	     .handle = m->pool_handle, .uuid = m->cont_handle, .cont = m->cont, .flags = m->flags};

	return ps_rule_cont_open(s, e, &o);
}

static void
cont_opened(struct eng_pool_call *c)
{
	struct eng_replica            *r    = eng_pool_leader(c);
	Eng__ContOpenResp              resp = ENG__CONT_OPEN_RESP__INIT;
	_cleanup_(freep) Eng__Target **list = NULL;
	const struct ps_state         *s;
	const struct ps_cont          *cont;

	if (r == NULL)
		return;
	s    = ps_svc_state(r->svc);
	cont = ps_state_cont(s, MSG(c, Eng__ContOpenReq)->cont, false);
	if (cont == NULL) {
		eng_pool_reply_status(c, -DER_NONEXIST);
		return;
	}
	list = fill_targets(&s->pool.map, cont->targets.v, cont->targets.n);
	if (list == NULL) {
		eng_pool_reply_status(c, -DER_NOMEM);
		return;
	}
	resp.uuid      = (char *)cont->uuid.s;
	resp.label     = (char *)cont->label;
	resp.targets   = list;
	resp.n_targets = cont->targets.n;
	eng_pool_reply(c, &resp.base);
}

static int32_t
close_cont(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	return ps_rule_cont_close(s, e, MSG(arg, Eng__ContCloseReq)->cont_handle);
}

/* ---- questions ---- */

/* The state, for who has a connection; NULL: answered. */
static const struct ps_state *
state_for(struct eng_pool_call *c, const char *handle)
{
	struct eng_replica    *r = eng_pool_leader(c);
	const struct ps_state *s;

	if (r == NULL)
		return NULL;
	s = ps_svc_state(r->svc);
	if (ps_state_handle(s, handle) != NULL)
		return s;
	eng_pool_reply_status(c, -DER_NO_HDL);
	return NULL;
}

static void
list_conts(struct eng_pool_call *c)
{
	const struct ps_state *s    = state_for(c, MSG(c, Eng__ContListReq)->pool_handle);
	Eng__ContListResp      resp = ENG__CONT_LIST_RESP__INIT;
	_cleanup_(freep) Eng__ContListResp__Cont  *conts = NULL;
	_cleanup_(freep) Eng__ContListResp__Cont **list  = NULL;

	if (s == NULL)
		return;
	conts = calloc(s->conts.n + 1, sizeof(*conts));
	list  = calloc(s->conts.n + 1, sizeof(*list));
	if (conts == NULL || list == NULL)
		resp.status = -DER_NOMEM;
	for (size_t i = 0; i < s->conts.n && resp.status == 0; i++) {
		if (s->conts.v[i].destroying)
			continue;
		eng__cont_list_resp__cont__init(&conts[i]);
		conts[i].uuid             = s->conts.v[i].uuid.s;
		conts[i].label            = s->conts.v[i].label;
		list[resp.n_containers++] = &conts[i];
	}
	resp.containers = list;
	eng_pool_reply(c, &resp.base);
}

/* Arrays of a container's answer, each NULL without memory. */
struct cont_lists {
	Eng__Target   **targets;
	Eng__Property  *props;
	Eng__Property **prop_list;
	char          **acl;
	size_t          n_acl;
};

static bool
fill_lists(const struct ps_state *s, const struct ps_cont *cont, struct cont_lists *l)
{
	l->targets   = fill_targets(&s->pool.map, cont->targets.v, cont->targets.n);
	l->props     = calloc(cont->props.n + 1, sizeof(*l->props));
	l->prop_list = calloc(cont->props.n + 1, sizeof(*l->prop_list));
	l->acl       = calloc(cont->access.entries.n + 1, sizeof(*l->acl));
	if (l->targets == NULL || l->props == NULL || l->prop_list == NULL || l->acl == NULL)
		return false;
	for (size_t i = 0; i < cont->props.n; i++) {
		const struct ps_cont_prop *p = &cont->props.v[i];

		eng__property__init(&l->props[i]);
		l->props[i].number = p->number;
		l->props[i].value  = p->value;
		if (p->text != NULL)
			l->props[i].text = p->text;
		l->prop_list[i] = &l->props[i];
	}
	for (; l->n_acl < cont->access.entries.n; l->n_acl++) {
		l->acl[l->n_acl] = ace_format(&cont->access.entries.v[l->n_acl]);
		if (l->acl[l->n_acl] == NULL)
			return false;
	}
	return true;
}

static void
free_lists(struct cont_lists *l)
{
	while (l->n_acl > 0)
		free(l->acl[--l->n_acl]);
	free(l->acl);
	free(l->prop_list);
	free(l->props);
	free(l->targets);
}

static void
query_cont(struct eng_pool_call *c)
{
	const struct ps_state *s    = state_for(c, MSG(c, Eng__ContQueryReq)->pool_handle);
	Eng__ContQueryResp     resp = ENG__CONT_QUERY_RESP__INIT;
	struct cont_lists      l    = {0};
	const struct ps_cont  *cont;

	if (s == NULL)
		return;
	cont = ps_state_cont(s, MSG(c, Eng__ContQueryReq)->cont, false);
	if (cont == NULL || !fill_lists(s, cont, &l)) {
		eng_pool_reply_status(c, cont == NULL ? -DER_NONEXIST : -DER_NOMEM);
		free_lists(&l);
		return;
	}
	resp.uuid         = (char *)cont->uuid.s;
	resp.label        = (char *)cont->label;
	resp.owner        = (char *)cont->access.owner;
	resp.owner_group  = (char *)cont->access.owner_group;
	resp.acl          = l.acl;
	resp.n_acl        = l.n_acl;
	resp.properties   = l.prop_list;
	resp.n_properties = cont->props.n;
	resp.open_handles = (uint32_t)ps_state_openings_of(s, cont);
	resp.created_ns   = cont->created_ns;
	resp.targets      = l.targets;
	resp.n_targets    = cont->targets.n;
	eng_pool_reply(c, &resp.base);
	free_lists(&l);
}

static void
check_handle(struct eng_pool_call *c)
{
	struct eng_replica      *r    = eng_pool_leader(c);
	Eng__HandleCheckResp     resp = ENG__HANDLE_CHECK_RESP__INIT;
	const struct ps_opening *o;

	if (r == NULL)
		return;
	o = ps_state_opening(ps_svc_state(r->svc), MSG(c, Eng__HandleCheckReq)->cont_handle);
	if (o == NULL) {
		resp.status = -DER_NO_HDL;
	} else {
		const struct ps_cont *cont = ps_state_cont(ps_svc_state(r->svc), o->cont.s, true);

		resp.lost_ranks   = cont->lost_ranks.v;
		resp.n_lost_ranks = cont->lost_ranks.n;
		resp.cont         = (char *)o->cont.s;
		resp.may_write    = (o->capabilities & PS_CAN_WRITE) != 0;
	}
	eng_pool_reply(c, &resp.base);
}

#define METHOD(name) ENG__POOL_METHOD__##name

const struct eng_pool_method eng_pool_client_methods[] = {
    {METHOD(POOL_CONNECT), &eng__pool_connect_req__descriptor, serve_connect, NULL, NULL},
    {METHOD(POOL_DISCONNECT), &eng__pool_disconnect_req__descriptor, NULL, disconnect, NULL},
    {METHOD(CONT_CREATE), &eng__cont_create_req__descriptor, NULL, create_cont, NULL},
    {METHOD(CONT_DESTROY), &eng__cont_destroy_req__descriptor, NULL, destroy_begin, destroy_begun},
    {METHOD(CONT_OPEN), &eng__cont_open_req__descriptor, NULL, open_cont, cont_opened},
    {METHOD(CONT_CLOSE), &eng__cont_close_req__descriptor, NULL, close_cont, NULL},
    {METHOD(CONT_LIST), &eng__cont_list_req__descriptor, list_conts, NULL, NULL},
    {METHOD(CONT_QUERY), &eng__cont_query_req__descriptor, query_cont, NULL, NULL},
    {METHOD(HANDLE_CHECK), &eng__handle_check_req__descriptor, check_handle, NULL, NULL},
    {0},
};
