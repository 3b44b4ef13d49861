/* Most systems have the default name, so identities and the UUIDs of engines tell them apart. */
#include "system/restore.h"

#include <string.h>

#include "system/backup_private.h"
#include "system/rebuild.h"
#include "system/seed_private.h"

/* What the host knows, compared with the backup. */
struct evidence {
	uint64_t identity;
	bool     knows_engines;
	bool     has_engine;   /* one of the backup's runs on this host */
	bool     lists_engine; /* this host's database has one of the backup's */
	bool     has_pools;
	bool     is_new_system; /* a format has started its database, which has no pool */
	bool     is_unclaimed;  /* its database is a restored one that nothing depends on */
};

static bool
have_common_engine(const struct sys_members *a, const struct sys_members *b)
{
	for (size_t i = 0; i < b->n; i++)
		if (sys_members_by_uuid(a, &b->v[i]->uuid) != NULL)
			return true;
	return false;
}

/* No member of the backup is on this host or has joined since the restore, and no pool is new. */
static bool
is_unclaimed(const struct sys_restore_host *host, const struct sys_state *local)
{
	_cleanup_(sys_state_fini) struct sys_state seed = {0};
	struct sys_members                         former, now = sys_state_members(local);
	struct sys_pools                           pools;

	if (sys_state_load_seed(host->dir, &seed) < 0)
		return false;
	former = sys_state_members(&seed);
	pools  = sys_state_pools(&seed);
	for (size_t i = 0; i < host->n_engines; i++)
		if (sys_members_by_uuid(&former, &host->engines[i]) != NULL)
			return false;
	for (size_t i = 0; i < former.n; i++) {
		const struct sys_member *m = sys_members_by_rank(&now, former.v[i]->rank);

		if (m != NULL && m->incarnation != former.v[i]->incarnation)
			return false;
	}
	vec_foreach (&local->pools, p)
		if (sys_pools_by_uuid(&pools, &(*p)->uuid) == NULL)
			return false;
	return true;
}

static struct evidence
collect_evidence(const struct sys_members *saved, const struct sys_restore_host *host)
{
	_cleanup_(sys_state_fini) struct sys_state local      = {0};
	struct sys_members                         listed     = host->upstream;
	struct sys_generation                      generation = {0};
	struct evidence                            e          = {0};
	enum sys_copy_kind                         kind;
	bool is_loaded = sys_state_load(host->dir, &local, NULL) == 0;

	if (is_loaded)
		listed = sys_state_members(&local);
	(void)sys_generation_read(host->dir, &generation, NULL); /* else the superblocks tell */
	e.identity      = generation.system_id != 0 ? generation.system_id : host->identity;
	e.knows_engines = host->n_engines + listed.n > 0;
	e.lists_engine  = have_common_engine(saved, &listed);
	e.has_pools     = local.pools.n > 0;
	e.is_new_system = sys_copy_classify(host->dir, &kind, NULL) == 0 &&
			  (kind == SYS_COPY_NEW_SYSTEM ||
			   (kind == SYS_COPY_EMPTY && generation.origin == SYS_ORIGIN_FORMAT));
	/* A copy of the backup's own system, made by --other-system, must stay a copy. */
	e.is_unclaimed = is_loaded && generation.origin == SYS_ORIGIN_RESTORE && !e.lists_engine &&
			 is_unclaimed(host, &local);
	for (size_t i = 0; i < host->n_engines; i++)
		e.has_engine |= sys_members_by_uuid(saved, &host->engines[i]) != NULL;
	return e;
}

static bool
has_member_at(const struct sys_members *saved, const char *addresses)
{
	_cleanup_(freep) char *copy = strdup(addresses);

	for (char *rest = copy; rest != NULL;) {
		const char *address = strsep(&rest, ",");

		for (size_t i = 0; i < saved->n; i++)
			if (str_eq(saved->v[i]->addr, address))
				return true;
	}
	return false;
}

static int
refuse(const struct sys_backup *b, const struct evidence *e, struct fault *f)
{
	char theirs[SYS_IDENTITY_TEXT_SIZE] = "unknown", ours[SYS_IDENTITY_TEXT_SIZE] = "unknown";

	if (b->generation.system_id != 0)
		(void)sys_identity_text(b->generation.system_id, theirs);
	if (e->identity != 0)
		(void)sys_identity_text(e->identity, ours);
	return fault_plain(
	    f, -EXDEV,
	    "the backup is of another system, or from before a reformat: its "
	    "identity is %s, this host's is %s, and it has none of this host's engines",
	    theirs, ours);
}

/* ret->identity is 0 if neither side has an identity. */
static int
choose_identity(const struct sys_backup *b, const struct sys_restore_host *host,
		const struct evidence *e, struct sys_restore_plan *ret, struct fault *f)
{
	struct sys_members saved    = sys_state_members(&b->state);
	uint64_t           theirs   = b->generation.system_id;
	bool               conflict = theirs != 0 && e->identity != 0 && theirs != e->identity;

	if (b->system != NULL && !str_eq(b->system, host->system))
		return fault_plain(f, -EXDEV,
				   "the backup is of another system: its name is %.64s, not %s",
				   b->system, host->system);
	ret->identity = b->has_identity || e->identity == 0 ? theirs : e->identity;
	if (e->has_engine || (theirs != 0 && theirs == e->identity))
		return 0;
	/* A copy made by --other-system lists the backup's engines, and must stay a copy. */
	if (e->lists_engine && !(conflict && b->has_identity))
		return 0;
	if (!e->knows_engines && !conflict)
		return 0;
	/* The storage is as blank as before the wrong backup. */
	if (e->is_unclaimed && host->n_engines == 0 && host->identity == 0) {
		ret->identity = theirs;
		return 0;
	}
	/* After a reformat, or the restore of a wrong backup, while no pool is at stake. */
	ret->resets_engines = b->kind != SYS_BACKUP_SNAPSHOT;
	if ((ret->resets_engines && (!(e->is_new_system || e->is_unclaimed) || saved.n == 0)) ||
	    (saved.n > 0 &&
	     ((e->has_pools && !e->is_unclaimed) || !has_member_at(&saved, host->replicas))))
		return refuse(b, e, f);
	ret->was_restored = e->is_unclaimed;
	if (theirs != 0 && saved.n > 0)
		ret->identity = theirs;
	return 0;
}

int
sys_restore_plan(const struct sys_backup *b, const struct sys_restore_host *host, bool other_system,
		 struct sys_restore_plan *ret, struct fault *f)
{
	struct sys_members      saved = sys_state_members(&b->state);
	struct evidence         e     = collect_evidence(&saved, host);
	struct sys_restore_plan plan  = {.followed_number = host->followed_number};
	int                     r     = 0;

	if (!other_system)
		r = choose_identity(b, host, &e, &plan, f);
	else if (e.identity != b->generation.system_id && (b->has_identity || !e.has_engine))
		plan.identity = e.identity;
	if (r == 0 && plan.identity == 0) {
		plan.is_copy = other_system;
		r            = sys_identity_new(&plan.identity);
	}
	if (r == 0)
		*ret = plan;
	return r;
}

int
sys_restore(const struct sys_backup *b, const struct sys_restore_plan *plan, const char *dir,
	    const char *address, struct sys_ms_backup *ret, struct fault *f)
{
	struct sys_seed seed = {
	    .dir             = dir,
	    .address         = address,
	    .state           = &b->state,
	    .origin          = SYS_ORIGIN_RESTORE,
	    .after_ns        = b->state.admin_ns,
	    .source          = b->generation.id != 0 ? &b->generation : NULL,
	    .system_id       = plan->identity,
	    .is_copy         = plan->is_copy,
	    .followed_number = plan->followed_number,
	};

	return sys_db_seed(&seed, ret, f);
}
