/*
 * The database directory before it is opened: what it holds, and bootstrapping or taking it over as
 * the configuration demands.
 */
#include <string.h>

#include "common/advice.h"
#include "common/str.h"
#include "system/db_private.h"
#include "system/seed_private.h"

static bool
is_configured(const struct sys_db_opts *opts, const char *address)
{
	for (size_t i = 0; i < opts->n_replicas; i++) {
		if (strcmp(opts->replicas[i], address) == 0)
			return true;
	}
	return false;
}

/* Whether a command has added one of the group's other replicas, which no configuration need name. */
static bool
has_added_replica(const struct sys_db_opts *opts, const struct rep_info *group)
{
	struct sys_state s;
	const char      *added;
	bool             found = false;

	if (sys_state_load(opts->dir, &s, NULL) < 0)
		return true; /* opening reports the error */
	added = sys_state_attr(&s, SYS_ATTR_REPLICAS_ADDED);
	for (size_t i = 0; added != NULL && !found && i < group->n_servers; i++)
		found = !str_eq(group->servers[i].address, opts->address) &&
			strstr(added, group->servers[i].address) != NULL;
	sys_state_fini(&s);
	return found;
}

int
sys_db_inspect(const struct sys_db_opts *opts, enum sys_db_found *ret, struct rep_info *ret_stored,
	       struct fault *f)
{
	size_t unlisted = 0, others = 0;
	int    r;

	*ret        = SYS_DB_NOTHING;
	*ret_stored = (struct rep_info){0};
	/* A directory that cannot be read must not pass for a blank one. */
	if (eaccess(opts->dir, R_OK | X_OK) != 0 && errno == EACCES)
		return rep_dir_prepare(opts->dir, f);
	if (!rep_dir_is_initialized(opts->dir))
		return 0;
	r = rep_dir_info(opts->dir, ret_stored, f);
	if (r == -ENOENT) { /* it waited to be added, and got nothing yet */
		if (f != NULL)
			*f = (struct fault)FAULT_INIT;
		return 0;
	}
	if (r < 0)
		return r;
	for (size_t i = 0; i < ret_stored->n_servers; i++) {
		const char *address = ret_stored->servers[i].address;

		if (!is_configured(opts, address))
			unlisted++;
		else
			others += strcmp(address, opts->address) != 0;
	}
	/* Recorded changes count only on a host that the group or the configuration ties to them. */
	*ret = unlisted > 0 && others == 0 &&
		       (unlisted == ret_stored->n_servers || !has_added_replica(opts, ret_stored))
		   ? SYS_DB_UNLISTED
		   : SYS_DB_GROUP;
	return 0;
}

size_t
sys_group_voters(const struct rep_info *group)
{
	size_t n = 0;

	for (size_t i = 0; i < group->n_servers; i++)
		n += group->servers[i].voter;
	return n;
}

int
sys_db_unlisted_fault(const char *dir, const struct rep_info *stored, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf group = STRBUF_INIT;

	for (size_t i = 0; i < stored->n_servers; i++)
		strbuf_addf(&group, "%s%s", i == 0 ? "" : ", ", stored->servers[i].address);
	(void)fault_plain(f, -EINVAL,
			  "the system database in %s has the replicas %s; mgmt_svc_replicas names "
			  "none of the others, so this host neither serves nor forwards requests",
			  dir, strbuf_str(&group));
	fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		     "if this host is one of them, correct mgmt_svc_replicas; if it is a clone, "
		     "keep it stopped or wipe it");
	fault_advise(f, ADVICE(RECOVER, .hosts = ADVICE_THIS_HOST),
		     "only if those replicas are lost for good, stop this server and run " CMD_HARM(
			 RECOVER, "daos_server ms recover") " (docs/recovery.md)");
	return -EINVAL;
}

int
sys_db_prepare(const struct sys_db_opts *opts, struct fault *f)
{
	struct sys_seed seed = {
	    .dir = opts->dir, .address = opts->address, .followed_number = opts->followed_number};
	struct sys_ms_backup backup;
	enum sys_db_found    found;
	struct rep_info      stored;
	struct sys_state     state;
	int                  r = sys_db_inspect(opts, &found, &stored, f);

	if (r < 0 || found == SYS_DB_GROUP)
		return r;
	if (found == SYS_DB_NOTHING) {
		if (opts->n_replicas == 0 || !str_eq(opts->replicas[0], opts->address))
			return 0; /* the leader will add it */
		seed.system_id = opts->system_id;
		return sys_db_seed(&seed, &backup, f);
	}
	if (sys_group_voters(&stored) > 1)
		return sys_db_unlisted_fault(opts->dir, &stored, f);
	r = sys_state_load(opts->dir, &state, f);
	if (r < 0)
		return r;
	seed.is_copy = true;
	seed.state   = &state;
	seed.origin  = SYS_ORIGIN_RECOVER;
	r            = sys_db_seed(&seed, &backup, f);
	sys_state_fini(&state);
	return r;
}
