/*
 * Starts a new generation of the system database. The new directory is built beside its place and
 * then exchanged with the old one.
 */
#include <string.h>
#include <time.h>

#include "common/fs.h"
#include "common/owner.h"
#include "common/str.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"
#include "system/seed_private.h"
#include "system/stale_state_private.h"
#include "system/system.h"

/* ---- the stored state ---- */

static int
replay(void *arg, bool is_snapshot, const void *data, size_t len, struct fault *f)
{
	struct sys_state *s = arg;
	struct sys_state  loaded;
	Sysdb__Command   *cmd;
	int               r;

	if (is_snapshot) {
		r = sys_snapshot_unpack(data, len, &loaded, f);
		if (r < 0)
			return r;
		sys_state_fini(s);
		*s = loaded;
		return 0;
	}
	r = sys_command_unpack(data, len, &cmd, f);
	if (r < 0)
		return r;
	r = sys_state_apply(s, cmd, NULL, f);
	sys_state_note_command(s, cmd);
	sysdb__command__free_unpacked(cmd, NULL);
	return r;
}

int
sys_state_load(const char *dir, struct sys_state *ret, struct fault *f)
{
	struct sys_state s;
	int              r = sys_state_init(&s);

	if (r == 0)
		r = rep_dir_replay(dir, replay, &s, f);
	if (r < 0)
		sys_state_fini(&s);
	else
		*ret = s;
	return r;
}

int
sys_state_load_seed(const char *dir, struct sys_state *ret)
{
	struct rep_dir_content c;
	int                    r = rep_dir_read(dir, &c, NULL);

	if (r < 0)
		return r;
	r = c.info.snapshot_index == REP_SEED_INDEX
		? sys_snapshot_unpack(c.snapshot, c.snapshot_len, ret, NULL)
		: -ENOENT;
	rep_dir_content_fini(&c);
	return r;
}

int
sys_generation_complete(const char *dir, struct sys_generation *g, struct fault *f)
{
	struct sys_state s;

	if (g->system_id != 0 || sys_state_load(dir, &s, NULL) < 0)
		return 0; /* opening reports the error */
	g->system_id = sys_identity_parse(sys_state_attr(&s, SYS_ATTR_SYSTEM_ID));
	sys_state_fini(&s);
	return g->system_id != 0 ? sys_generation_write(dir, g, f) : 0;
}

/* ---- a new generation ---- */

/* What a new generation takes over from the database that it replaces, as far as that is readable. */
struct parent {
	bool                  known;
	struct sys_generation generation;
	struct sys_generation last; /* that this host held; the directory may be an older one */
	bool                  is_loaded;
	bool                  is_exported;
	bool                  was_only_copy;
	uint64_t              admin_ns; /* its last change, as far as it could be read */
	struct sys_admin_gaps gaps;
	struct sys_state      state; /* zero unless it is loaded */
};

/* The directory is upstream's. What an export has read of the last generation lies beside it. */
static void
read_exported(const char *dir, struct parent *p)
{
	_cleanup_(freep) char *path = str_format("%s." REP_EXPORT_BACKUP, dir);

	for (unsigned n = 2; !p->is_exported && path != NULL && fs_exists(path); n++) {
		struct sys_generation g;
		struct sys_state      s;

		if (sys_generation_read(path, &g, NULL) == 0 && g.id == p->generation.id &&
		    sys_state_load(path, &s, NULL) == 0) {
			p->is_exported = true;
			p->admin_ns    = s.admin_ns;
			p->gaps        = s.admin_gaps;
			sys_state_fini(&s);
		}
		free(path);
		path = str_format("%s." REP_EXPORT_BACKUP ".%u", dir, n);
	}
}

static void
read_parent(const char *dir, struct parent *p)
{
	struct rep_info group;

	p->known =
	    (rep_dir_is_initialized(dir) && sys_generation_read(dir, &p->generation, NULL) == 0) ||
	    sys_generation_recall(dir, &p->generation);
	(void)sys_generation_recall(dir, &p->last); /* else it stays zero */
	p->is_loaded     = sys_state_load(dir, &p->state, NULL) == 0;
	p->admin_ns      = p->state.admin_ns;
	p->gaps          = p->state.admin_gaps;
	p->was_only_copy = rep_dir_info(dir, &group, NULL) == 0 && group.n_servers == 1;
	if (p->known && rep_dir_has_upstream_files(dir))
		read_exported(dir, p);
}

static void
parent_fini(struct parent *p)
{
	sys_state_fini(&p->state);
}

/* The group starts again from the configured replicas. */
static int
pack_first_snapshot(const struct sys_seed *seed, const struct parent *p, uint64_t random,
		    void **ret, size_t *ret_len)
{
	struct sys_stale_env env = {.replaced      = p->is_loaded ? &p->state : NULL,
				    .was_only_copy = p->was_only_copy,
				    .is_current    = seed->origin == SYS_ORIGIN_TAKEOVER,
				    .is_backup     = seed->origin == SYS_ORIGIN_RESTORE,
				    .random        = random};
	struct sys_txn       t;
	int                  r = sys_txn_begin(&t, seed->state, 0, "seed");

	if (r < 0)
		return r;
	r = sys_txn_set_attr(&t, SYS_ATTR_REPLICAS_ADDED, "");
	if (r == 0)
		r = sys_txn_set_attr(&t, SYS_ATTR_REPLICAS_REMOVED, "");
	if (r == 0)
		r = sys_txn_set_attr(&t, SYS_ATTR_SYSTEM_ID, ""); /* the generation has it */
	if (r == 0)
		r = sys_stale_state_secure(&t, seed->state, &env);
	t.scratch.data_version = seed->state->data_version + 1;
	t.scratch.admin_ns     = seed->state->admin_ns;
	if (r == 0)
		r = sys_snapshot_pack(&t.scratch, ret, ret_len);
	sys_txn_end(&t);
	return r;
}

static int
new_generation(const struct sys_seed *seed, const struct parent *p, struct sys_generation *g)
{
	int r = sys_generation_new(seed->origin, MAX(p->state.admin_ns, seed->after_ns), g);

	if (r < 0)
		return r;
	sys_generation_descend(
	    g,
	    &(struct sys_descent){
		.parent             = p->known ? &p->generation : NULL,
		.source             = seed->source,
		.parent_ns          = p->admin_ns,
		.parent_gaps        = &p->gaps,
		.source_gaps        = seed->state != NULL ? &seed->state->admin_gaps : NULL,
		.is_parent_exported = p->is_exported,
		.source_ns          = seed->state != NULL ? seed->state->admin_ns : 0,
		.number_floor       = MAX(seed->followed_number, p->last.number),
		.system_id          = seed->system_id,
		.stored_system      = sys_identity_parse(
                    seed->state != NULL ? sys_state_attr(seed->state, SYS_ATTR_SYSTEM_ID) : NULL),
		.is_copy = seed->is_copy,
		.is_over_own =
		    rep_dir_is_initialized(seed->dir) && !rep_dir_has_upstream_files(seed->dir)});
	return 0;
}

static int
build(const struct sys_seed *seed, const struct parent *p, const char *fresh, struct fault *f)
{
	_cleanup_(freep) void *snapshot = NULL;
	uint64_t               id       = rep_id(seed->address);
	struct sys_generation  g;
	size_t                 len;
	int                    r = new_generation(seed, p, &g);

	if (r == 0)
		r = fs_remove_tree(fresh); /* of an attempt that was interrupted */
	if (r < 0)
		return fault_plain(f, r, "cannot prepare %s: %s", fresh, strerror(-r));
	if (seed->state == NULL) {
		r = rep_dir_bootstrap(fresh, id, seed->address, f);
	} else {
		r = pack_first_snapshot(seed, p, g.id, &snapshot, &len);
		if (r == 0)
			r = rep_dir_seed(fresh, id, seed->address, snapshot, len, f);
	}
	if (r == 0)
		r = rep_dir_write_stop_file(fresh, f);
	return r < 0 ? r : sys_generation_write(fresh, &g, f);
}

/* Root may recover or restore for a server that runs as another user. */
static int
keep_owner(const char *dir, char *fresh, struct fault *f)
{
	_cleanup_(freep) char *model = fs_exists(dir) ? strdup(dir) : str_format("%s/..", fresh);
	int                    r     = model != NULL ? owner_copy_to_tree(model, fresh) : -ENOMEM;

	return r < 0 ? fault_plain(f, r, "cannot set the owner of %s: %s", fresh, strerror(-r)) : 0;
}

int
sys_db_seed(const struct sys_seed *seed, struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(freep) char               *fresh      = str_format("%s.seed", seed->dir);
	_cleanup_(rep_unlockp) int           lock       = -EBADF;
	_cleanup_(parent_fini) struct parent parent     = {0};
	char                                 suffix[40] = "backup";
	struct timespec                      now;
	struct tm                            tm;
	int                                  r = 0;

	if (fresh == NULL)
		return -ENOMEM;
	if (seed->state == NULL)
		r = rep_dir_reset(seed->dir, SYS_GENERATION_FILE, f);
	else
		read_parent(seed->dir, &parent);
	if (r == 0 && fs_exists(seed->dir))
		r = rep_dir_lock(seed->dir, &lock, f);
	if (r < 0)
		return r;
	(void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail */
	if (localtime_r(&now.tv_sec, &tm) != NULL)
		(void)strftime(suffix, sizeof(suffix), "backup-%Y%m%d-%H%M%S", &tm);
	r = build(seed, &parent, fresh, f);
	if (r == 0 && seed->origin != SYS_ORIGIN_FORMAT)
		r = keep_owner(seed->dir, fresh, f);
	if (r == 0)
		r = rep_dir_replace(seed->dir, fresh,
				    seed->origin == SYS_ORIGIN_TAKEOVER ? REP_UPSTREAM_BACKUP
									: suffix,
				    ret->path, sizeof(ret->path), f);
	if (r < 0)
		(void)fs_remove_tree(fresh); /* the first error is the one to report */
	return r;
}
