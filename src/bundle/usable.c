/* Judges the files that a host has. It changes nothing. */
#include "bundle/usable.h"

#include <grp.h>
#include <inttypes.h>
#include <pwd.h>
#include <string.h>

#include "bundle/server_config.h"
#include "common/fs.h"
#include "common/str.h"
#include "config/transport.h"
#include "security/trust.h"

#define GROUPS_MAX 1024

static bool
is_subset(const struct sec_identities *part, const struct sec_identities *whole)
{
	vec_foreach (&part->list, id)
		if (!sec_identities_have_key(whole, id->key_id))
			return false;
	return true;
}

static bool
overlaps(const struct sec_identities *a, const struct sec_identities *b)
{
	vec_foreach (&a->list, id)
		if (sec_identities_have_key(b, id->key_id))
			return true;
	return false;
}

int
bundle_compare_cas(const struct bundle *b, const char *old, size_t old_len,
		   enum bundle_ca_change *ret)
{
	struct sec_identities before = {0}, after = {0};
	int                   r = old != NULL ? sec_identities_of_text(old, old_len, &before) : 0;

	r = r ?: sec_identities_of_text(b->texts[BUNDLE_CA], strlen(b->texts[BUNDLE_CA]), &after);
	if (r == 0 && before.list.n == 0)
		*ret = BUNDLE_CA_FIRST;
	else if (r == 0 && is_subset(&before, &after) && is_subset(&after, &before))
		*ret = BUNDLE_CA_SAME;
	else if (r == 0)
		*ret = overlaps(&before, &after) ? BUNDLE_CA_OVERLAPPING : BUNDLE_CA_DISJOINT;
	vec_fini(&before.list);
	vec_fini(&after.list);
	return r;
}

static int
check_transport(const struct bundle *b, const char *dir, const char *path,
		const struct cfg_transport *t, bundle_notice_cb notice, struct fault *f)
{
	const char *used[] = {
	    [BUNDLE_CA] = t->ca_cert, [BUNDLE_CERT] = t->cert, [BUNDLE_KEY] = t->key};

	if (t->allow_insecure) {
		(void)fault_plain(
		    f, -EINVAL,
		    "nothing was installed: %s has allow_insecure: true, so TLS would "
		    "stay off",
		    path);
		fault_resolve(f, "remove that line, or give --force without --keep-config");
		return -EINVAL;
	}
	for (enum bundle_part i = 0; i < ARRAY_SIZE(used); i++) {
		_cleanup_(freep) char *ours = NULL, *theirs = NULL;

		if (used[i] == NULL)
			continue;
		ours   = fs_join(dir, bundle_layout(b->role)->paths[i]);
		theirs = fs_join(used[i], ".");
		if (ours == NULL || theirs == NULL)
			return -ENOMEM;
		if (str_eq(ours, theirs))
			continue;
		bundle_notify(
		    notice, "%s names %s in transport_config, so %s does not use the installed %s",
		    path, used[i], bundle_layout(b->role)->program, ours);
	}
	return 0;
}

static void
add_system(struct strbuf *out, const struct cfg_server *cfg)
{
	strbuf_addf(out, "name %s, port %" PRId64 " and replicas ", cfg->name, cfg->port);
	for (size_t i = 0; i < cfg->mgmt_svc_replicas.n; i++)
		strbuf_addf(out, "%s%s", i > 0 ? "," : "", cfg->mgmt_svc_replicas.v[i]);
}

/*
 * A second system with this CA would know none of the first one's revocations. A server of this
 * CA gains nothing, and must be able to renew with bundles that have outdated replicas. The host's
 * daosCA.crt proves nothing: the bundles of the other roles install it too.
 */
static int
check_system(const struct bundle *b, const struct bundle_kept *k, const struct cfg_server *kept,
	     struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf text    = STRBUF_INIT;
	enum bundle_kinship                  kinship = bundle_server_kinship(kept, k->system);

	if (kinship == BUNDLE_SAME_SYSTEM)
		return 0;
	strbuf_addf(&text, "%s has ", k->path);
	add_system(&text, kept);
	strbuf_add(&text, ", but the bundle has ");
	add_system(&text, k->system);
	if (kinship == BUNDLE_FEWER_OR_MORE_REPLICAS ||
	    (k->cert != NULL && sec_cas_have_issued(b->texts[BUNDLE_CA], k->cert, k->cert_len))) {
		bundle_notify(k->notice, "%s; correct the one that is outdated", strbuf_str(&text));
		return 0;
	}
	(void)fault_plain(
	    f, -EEXIST,
	    "nothing was installed: this host could form a second system. " MARK_REASON "%s",
	    strbuf_str(&text));
	fault_resolve(f, "create the bundle again with the system's present --replicas. " MARK_OR
			 "Only if the file is wrong, correct it, or give --force without "
			 "--keep-config");
	return -EEXIST;
}

int
bundle_check_kept_config(const struct bundle *b, const struct bundle_kept *k, struct fault *f)
{
	_cleanup_(bundle_config_fini) struct bundle_config config = {0};
	int r = bundle_config_load(b->role, k->path, k->text, &config, f);

	r = r ?: check_transport(b, k->dir, k->path, config.transport, k->notice, f);
	return r == 0 && k->system != NULL ? check_system(b, k, config.server, f) : r;
}

static bool
is_member(uid_t uid, gid_t gid)
{
	const struct passwd *user = getpwuid(uid);
	gid_t                groups[GROUPS_MAX];
	int                  n = GROUPS_MAX;

	if (user == NULL)
		return false;
	(void)getgrouplist(user->pw_name, user->pw_gid, groups, &n); /* it fills what fits */
	for (int i = 0; i < MIN(n, GROUPS_MAX); i++)
		if (groups[i] == gid)
			return true;
	return false;
}

bool
bundle_user_can_read(uid_t uid, const struct stat *st)
{
	mode_t   needed = S_ISDIR(st->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;
	unsigned shift  = st->st_uid == uid ? 6 : is_member(uid, st->st_gid) ? 3 : 0;

	return uid == 0 || (st->st_mode >> shift & needed) == needed;
}
