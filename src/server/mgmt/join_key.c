/* The database applies changes in order, so a key submitted before a join is stored before it. */
#include "server/mgmt/join_key.h"

#include <string.h>

#include "common/log.h"
#include "harness/embedded.h"
#include "server/mgmt/mgmt_private.h"

int
srv_join_key_get(const struct srv_mgmt *s, const Mgmt__JoinReq *req, struct rank_key *ret)
{
	const char *text = srv_db_get(s->database) != NULL
			       ? sys_db_attr(srv_db_get(s->database), SYS_ATTR_RANK_KEY)
			       : NULL;

	if (rank_key_extract(&req->base, ret) == -ENOENT) {
		*ret = (struct rank_key){0};
		return 0;
	}
	return text != NULL && rank_key_parse(text, strlen(text), ret) == 0 ? 0 : -EAGAIN;
}

/* After a restore from a snapshot that is older than the key, engines may still run with the key. */
static int
choose_key(const struct srv_mgmt *s, struct rank_key *ret)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++)
		if (har_embedded_stored_key(har_harness_get(s->harness, i), ret) == 0)
			return 0;
	return rank_key_generate(ret);
}

static void
stored(int err, const struct fault *f, void *arg)
{
	struct srv_mgmt *s = arg;

	s->storing_key = false;
	if (err < 0)
		log_debug("the rank key was not stored: %s", strerror(-err));
	else
		s->proposed_key = (struct rank_key){0};
}

int
srv_join_key_ensure(struct srv_mgmt *s, const Mgmt__JoinReq *req)
{
	struct rank_key key;
	int             r;

	if (s->storing_key || srv_db_get(s->database) == NULL ||
	    srv_join_key_get(s, req, &key) == 0)
		return 0;
	r = s->proposed_key.s[0] != '\0' ? 0 : choose_key(s, &s->proposed_key);
	if (r == 0)
		r = sys_db_set_attrs(srv_db_get(s->database),
				     &(struct sys_attr){SYS_ATTR_RANK_KEY, s->proposed_key.s}, 1,
				     stored, s);
	s->storing_key = r == 0;
	return r;
}

uint64_t
srv_join_last_start(const struct srv_mgmt *s, const Mgmt__JoinReq *req)
{
	const struct sys_db     *db = srv_db_get(s->database);
	const struct sys_member *m  = db != NULL ? sys_db_member(db, req->rank) : NULL;
	struct rank_key          key;

	if (m == NULL || !str_eq(m->uuid.s, req->uuid) ||
	    rank_key_extract(&req->base, &key) == -ENOENT)
		return 0;
	return m->incarnation;
}
