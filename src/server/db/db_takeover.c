/* Keeps upstream's database between the job that reads it and the one that converts it. */
#include "server/db/db_takeover.h"

#include <inttypes.h>

#include "common/log.h"
#include "migrate/migrate.h"
#include "replica/replica.h"
#include "system/system.h"

struct srv_takeover {
	const char    *dir;
	struct mig_db *db;
};

static int
separate(const char *dir, struct sys_ms_backup *kept, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db = NULL;
	char                                   summary[MIG_SUMMARY_SIZE];
	int                                    r = mig_separate(dir, kept, f);

	if (r < 0)
		return r;
	log_notice("a database of upstream's daos_server in %s (%s) is not used, because this "
		   "server's own database is there too; it was moved to %s",
		   dir,
		   mig_db_read(kept->path, &db, NULL) == 0 ? mig_summary(&db->image, summary)
							   : "unreadable",
		   kept->path);
	if (db != NULL && db->image.pools.n > 0)
		log_error(
		    "the unused database has pools; " MARK_FIX "compare them with " CMD(
			"dmg pool list") ". " MARK_OR
					 "Only if it is the right one, stop all servers "
					 "and run " CMD_HARM(
					     RESTORE,
					     "daos_server ms restore -p " OPT_ARG) " (docs/"
										   "recovery.md)",
		    kept->path);
	return 0;
}

int
srv_takeover_new(const char *dir, struct srv_takeover **ret, struct sys_ms_backup *ret_kept,
		 struct fault *f)
{
	_cleanup_(freep) struct srv_takeover *t    = NULL;
	enum mig_dir                          kind = mig_dir_kind(dir);
	int                                   r;

	*ret = NULL;
	if (kind != MIG_DIR_UPSTREAM)
		return kind == MIG_DIR_MIXED ? separate(dir, ret_kept, f) : 0;
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return -ENOMEM;
	t->dir = dir;
	r      = rep_dir_prepare(dir, f); /* a replica that cannot convert must not be elected */
	if (r < 0)
		return r;
	r = mig_db_read(dir, &t->db, f);
	if (r < 0)
		return r;
	log_info("found a database of upstream's daos_server in %s; its log ends at term %" PRIu64
		 ", index %" PRIu64,
		 dir, t->db->position.term, t->db->position.index);
	if (t->db->warnings.len > 0)
		log_notice("%s", strbuf_str(&t->db->warnings));
	*ret = TAKE_PTR(t);
	return 0;
}

struct srv_takeover *
srv_takeover_free(struct srv_takeover *t)
{
	if (t != NULL)
		mig_db_freep(&t->db);
	free(t);
	return NULL;
}

bool
srv_takeover_is_pending(const struct sys_db *db)
{
	return sys_db_generation(db)->origin == SYS_ORIGIN_TAKEOVER &&
	       !str_empty(sys_db_attr(db, SRV_ATTR_TAKEOVER_PENDING));
}

void
srv_takeover_describe(const struct srv_takeover *t, struct srv_life_directory *ret)
{
	ret->is_upstream  = true;
	ret->position     = t->db->position;
	ret->data_version = t->db->image.data_version;
}

int
srv_takeover_convert(struct srv_takeover *t, const char *address, const struct srv_vote *vote,
		     struct sys_ms_backup *ret_kept, char *summary, struct fault *f)
{
	char identity[SYS_IDENTITY_TEXT_SIZE];
	int  r = sys_image_set_attr(&t->db->image, SRV_ATTR_TAKEOVER_PENDING,
                                   vote->needs_majority ? "true" : "");

	/* Release 0.2 recognises the new generation by a date after its own last write. */
	t->db->image.admin_ns = MAX(t->db->image.admin_ns, vote->written_ns);
	if (r == 0 && vote->system_id != 0)
		r = sys_image_set_attr(&t->db->image, SYS_ATTR_SYSTEM_ID,
				       sys_identity_text(vote->system_id, identity));
	if (r == 0)
		r = mig_take_over(t->db, t->dir, address, ret_kept, f);
	if (r < 0)
		ret_kept->path[0] = '\0';
	(void)mig_summary(&t->db->image, summary); /* returns the buffer */
	return r;
}
