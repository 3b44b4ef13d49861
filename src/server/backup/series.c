/* Names backups and removes old ones. A number orders them; those of release 0.2 have none and count as older. */
#include <dirent.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/state_dir.h"
#include "common/str.h"
#include "server/backup/backup_private.h"
#include "system/backup.h"

#define NUMBER_PATTERN "n[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]-"
#define TIME_PATTERN   "????????T??????Z"
#define TAG_PATTERN    "?(-system-+([0-9a-f]))?(" SYS_BACKUP_OLDER_TAG ")"
#define BACKUP_SUFFIX  ".backup"
#define DAMAGED_SUFFIX ".damaged"

struct listing {
	struct dirent **v;
	int             n;
};

static void
listing_fini(struct listing *l)
{
	while (l->n-- > 0)
		free(l->v[l->n]);
	free(l->v);
}

static int
by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int
list(const char *dir, struct listing *l)
{
	l->n = scandir(dir, &l->v, NULL, by_name);
	return l->n < 0 ? -errno : 0;
}

/* 0 for a file without a number; -1 for one that is not of this series. */
static int64_t
number_of(const struct srv_series *s, const char *name)
{
	uint64_t number = 0;

	if (!str_starts(name, s->prefix))
		return -1;
	name += strlen(s->prefix);
	if (fnmatch(NUMBER_PATTERN TIME_PATTERN TAG_PATTERN BACKUP_SUFFIX, name, FNM_EXTMATCH) !=
		0 &&
	    fnmatch(NUMBER_PATTERN TIME_PATTERN TAG_PATTERN DAMAGED_SUFFIX, name, FNM_EXTMATCH) !=
		0)
		return fnmatch(TIME_PATTERN BACKUP_SUFFIX, name, 0) == 0 ? 0 : -1;
	while (*++name != '-')
		number = number * 10 + (uint64_t)(*name - '0');
	return (int64_t)number;
}

char *
srv_series_default_dir(const char *fallback)
{
	_cleanup_(freep) char *dir = state_dir_dup(fallback);

	return str_empty(dir) ? NULL : fs_join(dir, "backups");
}

int
srv_series_next(const struct srv_series *s, const char *tag, bool is_damaged, char **ret)
{
	_cleanup_(listing_fini) struct listing l    = {0};
	time_t                                 now  = time(NULL);
	int64_t                                last = 0;
	struct tm                              tm;
	char                                   when[32];
	int                                    r = fs_mkdir_all(s->dir, 0700);

	if (r == 0)
		r = list(s->dir, &l);
	if (r < 0)
		return r;
	if (gmtime_r(&now, &tm) == NULL || strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", &tm) == 0)
		return -ERANGE;
	for (int i = 0; i < l.n; i++)
		last = MAX(last, number_of(s, l.v[i]->d_name));
	*ret = str_format("%s/%sn%010" PRId64 "-%s%s%s", s->dir, s->prefix, last + 1, when, tag,
			  is_damaged ? DAMAGED_SUFFIX : BACKUP_SUFFIX);
	return *ret != NULL ? 0 : -ENOMEM;
}

static int
remove_backup(const char *dir, const char *name, struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s/%s", dir, name);
	int                    r    = 0;

	if (path == NULL)
		return -ENOMEM;
	if (str_eq(strrchr(name, '.'), DAMAGED_SUFFIX))
		r = fs_remove_tree(path);
	else if (unlink(path) != 0 && errno != ENOENT)
		r = -errno;
	return r < 0 ? fault_plain(f, r, "cannot remove %s: %s", path, strerror(-r)) : 0;
}

int
srv_series_prune(const struct srv_series *s, int64_t keep, struct fault *f)
{
	_cleanup_(listing_fini) struct listing l = {0};
	int                                    r = list(s->dir, &l);

	for (int i = l.n; r == 0 && i-- > 0;)
		if (number_of(s, l.v[i]->d_name) >= 0 && --keep < 0)
			r = remove_backup(s->dir, l.v[i]->d_name, f);
	return r;
}
