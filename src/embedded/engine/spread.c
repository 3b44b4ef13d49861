/*
 * The group map's way to all ranks. The management service gives it to one engine. From there it goes down a tree
 * that each rank can work out from the map itself; who does not get it that way, because a rank above it
 * did not answer, gets it from whichever rank it talks to next (health.c).
 */
#include <signal.h>
#include <string.h>

#include "common/der.h"
#include "common/version.h"
#include "engine/elog.h"
#include "engine/engine_private.h"
#include "engine/opcodes.h"

#define FAN_OUT         8
#define CALL_TIMEOUT_MS 3000
#define WINDOW          32 /* calls with one map at a time: that of 8,000 ranks has half a megabyte */
#define PUSHES_MAX      16
#define PREFIX_BYTES    4 /* before the packed map: the rank at the tree's root, little-endian */

/* ---- taking a map ---- */

static void
kill_self(struct engine *e, int err)
{
	(void)kill(getpid(), SIGKILL); /* cannot fail */
}

/* As every DAOS engine: who is not in the group must not touch data any more, and says so first. */
static void
terminate_excluded(struct engine *e)
{
	if (e->state == ENG_STATE_STOPPING)
		return;
	eng_log(mgmt, WARN, "rank %u is excluded from group version %u: ending this process",
		e->group.rank, e->group.version);
	if (eng_report_event(e, ENG_RAS_ENGINE_SELF_TERMINATED, ENG_RAS_INFO, ENG_RAS_NOTICE,
			     "excluded rank self terminated detected", kill_self) < 0)
		kill_self(e, 0);
}

static int
apply(struct engine *e, const Mgmt__GroupUpdateReq *map, enum eng_group_change *change)
{
	struct eng_member *members = calloc(MAX(map->n_engines, 1UL), sizeof(*members));
	int                r;

	if (members == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < map->n_engines; i++)
		members[i] = (struct eng_member){.rank        = map->engines[i]->rank,
						 .incarnation = map->engines[i]->incarnation,
						 .uri         = map->engines[i]->uri};
	r = eng_group_update(&e->group, map->map_version, members, map->n_engines, change);
	free(members); /* the strings are the map's */
	return r;
}

static int32_t
take_map(struct engine *e, const Mgmt__GroupUpdateReq *map, enum eng_group_change *change)
{
	int r = apply(e, map, change);

	if (r < 0) {
		eng_log(mgmt, ERROR, "group version %u with %zu ranks refused: %s",
			map->map_version, map->n_engines, strerror(-r));
		return r == -ESTALE ? -DER_GRPVER : der_from_errno(r);
	}
	if (*change == ENG_GROUP_KEPT) {
		eng_debug(mgmt, MGMT, "group version %u is not newer than %u", map->map_version,
			  e->group.version);
		return 0;
	}
	eng_log(mgmt, INFO, "group version is %u, %zu ranks", e->group.version, e->group.members.n);
	fab_node_set_group_version(e->fabric, e->group.version);
	eng_health_group_changed(e);
	return 0;
}

static bool
ends_process(const struct engine *e, enum eng_group_change change)
{
	return change == ENG_GROUP_EXCLUDED && e->state != ENG_STATE_ANNOUNCED &&
	       !e->opts.check_mode;
}

/* ---- passing it on ---- */

/* One map on its way, for as long as calls with it are under way. */
struct parcel {
	struct engine *e;
	unsigned       refs;
	unsigned       under_way;
	VEC(size_t) waiting; /* places in the tree to deliver to */
	uint32_t       version;
	uint32_t       root;
	bool           last; /* see pass_on() */
	size_t         len;
	uint8_t        bytes[];
};

struct delivery {
	struct parcel *parcel;
	size_t         place; /* in the tree */
};

static void
parcel_unref(struct parcel *p)
{
	if (--p->refs > 0)
		return;
	if (p->last)
		terminate_excluded(p->e);
	vec_fini(&p->waiting);
	free(p);
}

static struct parcel *
parcel_new(struct engine *e, uint32_t root)
{
	size_t                         n       = e->group.members.n;
	Mgmt__GroupUpdateReq           map     = MGMT__GROUP_UPDATE_REQ__INIT;
	Mgmt__GroupUpdateReq__Engine  *engines = calloc(MAX(n, 1UL), sizeof(*engines));
	Mgmt__GroupUpdateReq__Engine **list    = calloc(MAX(n, 1UL), sizeof(*list));
	struct parcel                 *p       = NULL;

	for (size_t i = 0; i < n && engines != NULL && list != NULL; i++) {
		engines[i] = (Mgmt__GroupUpdateReq__Engine)MGMT__GROUP_UPDATE_REQ__ENGINE__INIT;
		engines[i].rank        = e->group.members.v[i].rank;
		engines[i].uri         = e->group.members.v[i].uri;
		engines[i].incarnation = e->group.members.v[i].incarnation;
		list[i]                = &engines[i];
	}
	map.map_version = e->group.version;
	map.n_engines   = n;
	map.engines     = list;
	if (engines != NULL && list != NULL)
		p = malloc(sizeof(*p) + PREFIX_BYTES +
			   mgmt__group_update_req__get_packed_size(&map));
	if (p != NULL) {
		*p = (struct parcel){.e = e, .refs = 1, .version = e->group.version, .root = root};
		for (unsigned i = 0; i < PREFIX_BYTES; i++)
			p->bytes[i] = (uint8_t)(root >> 8 * i);
		p->len = PREFIX_BYTES + mgmt__group_update_req__pack(&map, p->bytes + PREFIX_BYTES);
	}
	free(list);
	free(engines);
	return p;
}

static void deliver_below(struct parcel *p, size_t place);
static void go_on(struct parcel *p);

static void
delivered(int err, int32_t status, const void *data, size_t len, void *arg)
{
	struct delivery d = *(struct delivery *)arg;

	free(arg);
	d.parcel->under_way--;
	if (err == -ECANCELED) /* this engine ends */
		d.parcel->waiting.n = 0;
	else if (err < 0) /* whoever does not answer has passed nothing on */
		deliver_below(d.parcel, d.place);
	else
		go_on(d.parcel);
	parcel_unref(d.parcel);
}

static int
deliver(struct parcel *p, const char *uri, size_t place)
{
	struct delivery *d = malloc(sizeof(*d));
	int              r;

	if (d == NULL)
		return -ENOMEM;
	*d = (struct delivery){p, place};
	r  = fab_call(p->e->fabric, uri, ENG_OP_GROUP_UPDATE, p->bytes, p->len, CALL_TIMEOUT_MS,
		      delivered, d);
	if (r < 0) {
		eng_log(mgmt, ERROR, "group version %u does not go to %s: %s", p->version, uri,
			strerror(-r));
		free(d);
		return r;
	}
	p->refs++;
	p->under_way++;
	return 0;
}

/* The next ones, unless there is a newer map: that is on its way, too. */
static void
go_on(struct parcel *p)
{
	const struct eng_group *g = &p->e->group;

	if (p->version != g->version)
		p->waiting.n = 0;
	while (p->waiting.n > 0 && p->under_way < WINDOW) {
		size_t                   place = p->waiting.v[--p->waiting.n];
		const struct eng_member *m     = eng_group_at(g, p->root, place);

		if (m->rank != g->rank)
			(void)deliver(p, m->uri, place); /* what is lost is made up for later */
	}
}

/* Below place i are those from FAN_OUT × i + 1 on. */
static void
deliver_below(struct parcel *p, size_t place)
{
	size_t n = eng_group_places(&p->e->group, p->root);

	for (size_t i = place * FAN_OUT + 1; i <= place * FAN_OUT + FAN_OUT && i < n; i++)
		(void)vec_push(&p->waiting, i); /* what is lost is made up for later */
	go_on(p);
}

/* `last`: this rank is excluded; it ends when the others have the map. */
static void
pass_on(struct engine *e, uint32_t root, bool last)
{
	struct parcel *p = parcel_new(e, root);

	if (p == NULL) {
		eng_log(mgmt, ERROR, "out of memory: group version %u is not passed on",
			e->group.version);
		return;
	}
	p->last = last;
	deliver_below(p, eng_group_place(&e->group, root, e->group.rank));
	parcel_unref(p);
}

/* ---- asked by others ---- */

/* Who was in the old map and is not in the new one should know, if it still runs. */
static void
tell_removed(struct engine *e, const struct eng_group *old)
{
	vec_foreach (&old->members, m)
		if (m->rank != e->group.rank && eng_group_find(&e->group, m->rank) == NULL)
			eng_group_push(e, m->uri);
}

int32_t
eng_group_publish(struct engine *e, const Mgmt__GroupUpdateReq *map)
{
	enum eng_group_change change = ENG_GROUP_KEPT, copied;
	struct eng_group      old;
	int32_t               status;

	eng_group_init(&old);
	/* without a copy those removed learn it from the ranks they talk to */
	(void)eng_group_update(&old, e->group.version, e->group.members.v, e->group.members.n,
			       &copied);
	status = take_map(e, map, &change);
	if (change != ENG_GROUP_KEPT) {
		tell_removed(e, &old);
		if (e->group.rank != DAOS_RANK_NIL)
			pass_on(e, e->group.rank, ends_process(e, change));
	}
	eng_group_fini(&old);
	return status;
}

static void
handle_map(struct fab_request *req, const void *data, size_t len, void *arg)
{
	struct engine        *e      = arg;
	enum eng_group_change change = ENG_GROUP_KEPT;
	const uint8_t        *bytes  = data;
	Mgmt__GroupUpdateReq *map    = NULL;
	int32_t               status = -DER_INVAL;
	uint32_t              root   = 0;

	if (len >= PREFIX_BYTES)
		map =
		    mgmt__group_update_req__unpack(NULL, len - PREFIX_BYTES, bytes + PREFIX_BYTES);
	if (map != NULL) {
		for (unsigned i = 0; i < PREFIX_BYTES; i++)
			root |= (uint32_t)bytes[i] << 8 * i;
		status = take_map(e, map, &change);
		mgmt__group_update_req__free_unpacked(map, NULL);
	}
	(void)fab_request_reply(req, status, NULL,
				0); /* the caller asks again, or somebody else does */
	if (ends_process(e, change))
		terminate_excluded(e);
	else if (change == ENG_GROUP_REPLACED && root != DAOS_RANK_NIL &&
		 e->group.rank != DAOS_RANK_NIL)
		pass_on(e, root, false);
}

static void
pushed(int err, int32_t status, const void *data, size_t len, void *arg)
{
	((struct engine *)arg)->pushes--;
}

void
eng_group_push(struct engine *e, const char *uri)
{
	struct parcel *p;

	if (e->pushes >= PUSHES_MAX || e->group.version == 0)
		return;
	p = parcel_new(e, DAOS_RANK_NIL); /* not to be passed on */
	if (p == NULL)
		return;
	if (fab_call(e->fabric, uri, ENG_OP_GROUP_UPDATE, p->bytes, p->len, CALL_TIMEOUT_MS, pushed,
		     e) == 0)
		e->pushes++;
	parcel_unref(p);
}

int
eng_spread_open(struct engine *e)
{
	return fab_node_serve(e->fabric, ENG_OP_GROUP_UPDATE, FAB_SERVE_MEMBERS, handle_map, e);
}
