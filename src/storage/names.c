#include "names.h"

#include <dirent.h>
#include <fnmatch.h>
#include <string.h>

#include "common/fs.h"
#include "common/uuid.h"

/* Patterns of fnmatch(3) with FNM_EXTMATCH. A file is written under its name plus ".staging". */
static const struct {
	const char *pattern;
	unsigned    kind;
} known[] = {
    {"@(.|..|lost+found|" STOR_MARKER "?(.staging))", 0},
    {"control_raft?(.new|.unused|.seed|.export-staging)", STOR_NAME_DATABASE},
    {"control_raft.@(old|upstream|exported|backup-+([0-9-]))?(.+([0-9]))", STOR_NAME_DATABASE},
    {"control_raft.@(events?(.old)|generation|revoked|replicas|deserted|conflicts)?(.staging)",
     STOR_NAME_DATABASE},
    {"@(superblock?(.erased|.replace|.starts|.drives)|daos_nvme.conf)?(.staging)",
     STOR_NAME_CONTROL},
    {"@(daos_sys|pool_services|NEWBORNS|ZOMBIES)", STOR_NAME_ENGINE},
};

static unsigned
kind_of(const char *name)
{
	struct uuid uuid;

	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (fnmatch(known[i].pattern, name, FNM_EXTMATCH) == 0)
			return known[i].kind;
	return uuid_from_text(name, &uuid) == 0 ? STOR_NAME_POOL : STOR_NAME_FOREIGN;
}

int
stor_names_list(const char *dir, unsigned kinds, struct stor_names *names)
{
	struct dirent **entries = NULL;
	int             n       = scandir(dir, &entries, NULL, alphasort);
	int             r       = n < 0 && errno != ENOENT && errno != ENOTDIR ? -errno : 0;

	for (int i = 0; i < n; i++) {
		if (r == 0 && (kind_of(entries[i]->d_name) & kinds) != 0) {
			char *name = strdup(entries[i]->d_name);

			r = vec_push_take(&names->list, name);
		}
		free(entries[i]);
	}
	free((void *)entries);
	return r;
}

void
stor_names_fini(struct stor_names *names)
{
	vec_free_all(&names->list);
}

bool
stor_names_exist(const char *dir, unsigned kinds)
{
	_cleanup_(stor_names_fini) struct stor_names names = {0};

	return stor_names_list(dir, kinds, &names) < 0 || names.list.n > 0;
}

int
stor_names_remove(const struct stor_host *h, const char *dir, unsigned kinds, struct fault *f)
{
	_cleanup_(stor_names_fini) struct stor_names names = {0};
	int                                          r     = 0;

	for (unsigned kind = 1; r == 0 && kind < STOR_NAME_FOREIGN; kind <<= 1)
		r = stor_names_list(dir, kinds & kind, &names);
	for (size_t i = 0; r == 0 && i < names.list.n; i++) {
		_cleanup_(freep) char *path = fs_join(dir, names.list.v[i]);

		r = path != NULL ? h->ops->remove_tree(h->ops, path) : -ENOMEM;
		if (r < 0)
			return fault_plain(f, r, "cannot remove %s/%s: %s", dir, names.list.v[i],
					   r == -EBUSY
					       ? "a file system is mounted in it; unmount that"
					       : strerror(-r));
	}
	if (r == 0 && names.list.n > 0)
		r = h->ops->fsync_dir(h->ops, dir);
	return r < 0 ? fault_plain(f, r, "cannot remove the old data in %s: %s", dir, strerror(-r))
		     : 0;
}
