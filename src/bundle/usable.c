/* Judges the files that a host has. It changes nothing. */
#include "bundle/usable.h"

#include <grp.h>
#include <pwd.h>
#include <string.h>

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

int
bundle_changes_ca(const struct bundle *b, const char *old, size_t old_len)
{
	struct sec_identities before = {0}, after = {0};
	int                   r = sec_identities_of_text(old, old_len, &before);

	r = r ?: sec_identities_of_text(b->texts[BUNDLE_CA], strlen(b->texts[BUNDLE_CA]), &after);
	/* A file without a certificate trusts nobody, so it is only damaged. */
	if (r == 0 && before.list.n > 0)
		r = !is_subset(&before, &after) || !is_subset(&after, &before);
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
		_cleanup_(freep) char *ours = NULL, *theirs = NULL, *text = NULL;

		if (used[i] == NULL)
			continue;
		ours   = fs_join(dir, bundle_layout(b->role)->paths[i]);
		theirs = fs_join(used[i], ".");
		if (ours == NULL || theirs == NULL)
			return -ENOMEM;
		if (str_eq(ours, theirs))
			continue;
		text = str_format(
		    "%s names %s in transport_config, so %s does not use the installed %s", path,
		    used[i], bundle_layout(b->role)->program, ours);
		if (text != NULL && notice != NULL)
			notice(text);
	}
	return 0;
}

int
bundle_check_kept_config(const struct bundle *b, const char *dir, const char *path,
			 const char *text, bundle_notice_cb notice, struct fault *f)
{
	_cleanup_(bundle_config_fini) struct bundle_config config = {0};

	return bundle_config_load(b->role, path, text, &config, f)
		   ?: check_transport(b, dir, path, config.transport, notice, f);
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
