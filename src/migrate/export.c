/*
 * Writes a directory that upstream's server starts from: one snapshot and a log without entries.
 * It is read back before it replaces anything.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/owner.h"
#include "migrate/migrate_private.h"
#include "replica/replica.h"
#include "replica/upstream_files.h"
#include "system/system.h"

#define COPY_ADVICE "copy the exported control_raft directory of another replica to this host"

#define TERMS_PER_MS 1000

uint64_t
mig_export_term(uint64_t admin_ns)
{
	return (admin_ns / MIG_NS_PER_MS + 1) * TERMS_PER_MS;
}

/*
 * Upstream's raft must prefer the copy that this server prefers: the one with the latest action of an
 * administrator. The term is that time in microseconds. Raft's counters rise more slowly than such a
 * clock, so term and index also exceed those of any log from before the takeover.
 */
static struct mig_position
position_of(const struct sys_image *img)
{
	uint64_t term = mig_export_term(img->admin_ns);

	return (struct mig_position){.term       = term,
				     .index      = term + img->data_version,
				     .written_ns = term / TERMS_PER_MS * MIG_NS_PER_MS};
}

static int
refuse_upstream_dir(const char *dir, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db = NULL;
	int                                    r  = mig_db_read(dir, &db, f);

	if (r < 0) {
		if (r == -EPROTO || r == -ENOENT)
			fault_resolve(f, COPY_ADVICE);
		return r;
	}
	return fault_plain(
	    f, -EALREADY, "%s %s (term %" PRIu64 ", index %" PRIu64 "); nothing was changed", dir,
	    db->position.written_ns / MIG_NS_PER_MS * TERMS_PER_MS == db->position.term &&
		    db->position.term > 0
		? "is already exported"
		: "was last used by upstream's daos_server and needs no export",
	    db->position.term, db->position.index);
}

static bool
list_has(const char *list, const char *address, size_t len)
{
	for (const char *p = list; *p != '\0'; p += strcspn(p, ",")) {
		p += *p == ',';
		if (strcspn(p, ",") == len && strncmp(p, address, len) == 0)
			return true;
	}
	return false;
}

/* Upstream goes by the configuration, which must therefore reflect the changes made by command. */
static int
check_voters(const struct mig_export *req, const struct sys_image *img, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf wrong   = STRBUF_INIT;
	const char                          *removed = "";
	struct rep_info                      group;
	int                                  r = rep_dir_info(req->dir, &group, f);

	if (r < 0)
		return r;
	for (size_t i = 0; i < group.n_servers; i++) {
		const char *address = group.servers[i].address;

		if (group.servers[i].voter && !list_has(req->voters, address, strlen(address)))
			strbuf_addf(&wrong, "; it lacks %s", address);
	}
	vec_foreach (&img->attrs, a)
		if (str_eq(a->key, SYS_ATTR_REPLICAS_REMOVED))
			removed = a->value;
	while (*removed != '\0') {
		size_t len = strcspn(removed, ",");

		if (list_has(req->voters, removed, len))
			strbuf_addf(&wrong, "; %.*s is no longer a replica", (int)len, removed);
		removed += len + (removed[len] == ',');
	}
	if (wrong.len == 0)
		return strbuf_error(&wrong);
	r = fault_plain(f, -EINVAL, "mgmt_svc_replicas differs from the replicas in the database%s",
			strbuf_str(&wrong));
	fault_resolve(f, "correct mgmt_svc_replicas on all hosts; if it is right and this replica "
			 "missed the change, " COPY_ADVICE);
	return r;
}

static int
load(const char *dir, struct sys_image *img, struct sys_generation *generation, struct fault *f)
{
	int r;

	if (mig_dir_kind(dir) == MIG_DIR_UPSTREAM)
		return refuse_upstream_dir(dir, f);
	r = sys_image_load(dir, img, f);
	if (r == -ENOENT)
		fault_resolve(f, "mount the storage if it is not mounted; otherwise " COPY_ADVICE);
	if (r == 0)
		r = sys_generation_read(dir, generation, f);
	if (r < 0)
		return r;
	/* This dates the snapshot, so that it outranks the export of an earlier generation. */
	img->admin_ns = MAX(img->admin_ns, generation->started_ns);
	/* Upstream assigns the next rank without checking whether a member has it. */
	if (img->members.n > 0)
		img->next_rank = MAX(img->next_rank, img->members.v[img->members.n - 1]->rank + 1);
	return 0;
}

static int
build(const struct mig_export *req, const struct sys_image *img, char *fresh,
      struct mig_exported *ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *written = NULL;
	_cleanup_(freep) char                 *log     = fs_join(fresh, REP_UPSTREAM_LOG);
	uint8_t                                empty[MIG_BOLT_EMPTY_BYTES];
	int                                    r = log != NULL ? fs_remove_tree(fresh) : -ENOMEM;

	ret->position = position_of(img);
	/* Without a stored term, new entries would get term 1 and lose against any stale replica. */
	mig_bolt_empty_log(ret->position.term, empty);
	if (r == 0 && (mkdir(fresh, REP_DIR_MODE) != 0 || chmod(fresh, REP_DIR_MODE) != 0))
		r = -errno;
	if (r == 0)
		r = fs_write_atomic(log, empty, sizeof(empty), REP_FILE_MODE);
	if (r < 0)
		return fault_plain(f, r, "cannot create %s: %s", fresh, strerror(-r));
	r = mig_snapshot_write(fresh, img, req->voters, &ret->position, &ret->checksum, f);
	if (r == 0)
		r = mig_backup_read(fresh, &written, f);
	if (r < 0)
		return r;
	(void)mig_summary(&written->image, ret->summary); /* returns the buffer */
	r = owner_copy_to_tree(req->dir, fresh);
	return r < 0 ? fault_plain(f, r, "cannot set the owner of %s: %s", fresh, strerror(-r)) : 0;
}

int
mig_export(const struct mig_export *req, struct mig_exported *ret, struct fault *f)
{
	_cleanup_(sys_image_fini) struct sys_image img  = {0};
	_cleanup_(rep_unlockp) int                 lock = -EBADF;
	_cleanup_(freep) char *to    = fs_join(req->to != NULL ? req->to : req->dir, ".");
	_cleanup_(freep) char *fresh = to != NULL ? str_format("%s.export-staging", to) : NULL;
	int                    r;

	if (fresh == NULL)
		return -ENOMEM;
	r = load(req->dir, &img, &ret->generation, f);
	if (r == 0)
		r = check_voters(req, &img, f);
	if (r == 0)
		r = rep_dir_lock(req->dir, &lock, f);
	if (r < 0)
		return r;
	if (req->to != NULL && (str_empty(req->to) || (rmdir(to) != 0 && errno != ENOENT)))
		return fault_plain(f, -EEXIST, "\"%s\" must be a new or empty directory", req->to);
	r = build(req, &img, fresh, ret, f);
	if (r == 0)
		r = rep_dir_replace(to, fresh, REP_EXPORT_BACKUP, ret->backup.path,
				    sizeof(ret->backup.path), f);
	if (r < 0)
		(void)fs_remove_tree(fresh); /* the first error is the one to report */
	return r;
}
