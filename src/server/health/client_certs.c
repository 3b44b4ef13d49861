/* Finds the agents and the first expiry in client_cert_dir. Files are parsed only after a change. */
#include <dirent.h>
#include <sys/stat.h>

#include "common/crc.h"
#include "common/fs.h"
#include "common/str.h"
#include "security/expiry.h"
#include "security/revocation.h"
#include "server/health/health_private.h"

struct scan {
	struct srv_health      *owner;
	uint64_t                known_signature;
	struct srv_client_certs found;
	char                    dir[];
};

void
srv_client_certs_fini(struct srv_client_certs *certs)
{
	free(certs->path);
	free(certs->error);
	vec_fini(&certs->agents.list);
	*certs = (struct srv_client_certs){0};
}

bool
srv_client_certs_revoked(const struct srv_client_certs *certs)
{
	vec_foreach (&certs->agents.list, agent)
		if (!sec_denylist_has(agent))
			return false;
	return certs->agents.list.n > 0;
}

static bool
is_certificate(const struct dirent *entry)
{
	return str_ends(entry->d_name, ".crt");
}

/* Never 0. */
static uint64_t
signature_of(DIR *dir)
{
	uint64_t sum = 1;
	int      fd  = dirfd(dir);

	for (const struct dirent *entry; fd >= 0 && (entry = readdir(dir)) != NULL;) {
		struct stat st = {0};

		if (!is_certificate(entry))
			continue;
		(void)fstatat(fd, entry->d_name, &st, 0); /* reading it reports the error */
		sum += crc32c(crc32c((uint32_t)(st.st_ino + (ino_t)st.st_size), &st.st_ctim,
				     sizeof(st.st_ctim)),
			      entry->d_name, strlen(entry->d_name));
	}
	return sum;
}

static void
read_certificate(struct scan *scan, const char *name)
{
	struct srv_client_certs *found = &scan->found;
	_cleanup_(freep) char   *path  = fs_join(scan->dir, name);
	struct fault             f     = FAULT_INIT;
	int64_t                  not_after;

	if (path == NULL || sec_file_expiry(path, &not_after, &f) < 0 ||
	    sec_agents_of_file(path, &found->agents, &f) < 0) {
		if (found->error == NULL)
			found->error = str_format("%s/%s cannot be read: %s", scan->dir, name,
						  f.set ? f.description : "out of memory");
	} else if (found->not_after == 0 || not_after < found->not_after) {
		free(found->path);
		found->path      = TAKE_PTR(path);
		found->not_after = not_after;
	}
}

static void
scan_directory(void *arg)
{
	struct scan *scan = arg;
	DIR         *dir  = opendir(scan->dir);

	if (dir == NULL) {
		if (errno != ENOENT)
			scan->found.error =
			    str_format("client_cert_dir %s cannot be read: %m", scan->dir);
		return;
	}
	scan->found.signature = signature_of(dir);
	if (scan->found.signature != scan->known_signature) {
		rewinddir(dir);
		for (const struct dirent *entry; (entry = readdir(dir)) != NULL;)
			if (is_certificate(entry))
				read_certificate(scan, entry->d_name);
	}
	closedir(dir);
}

static void
scan_done(void *arg)
{
	struct scan       *scan = arg;
	struct srv_health *s    = scan->owner;

	if (scan->found.signature == 0 || scan->found.signature != scan->known_signature) {
		srv_client_certs_fini(&s->client_certs);
		s->client_certs = scan->found;
	}
	s->scanning = false;
	free(scan);
	srv_local_progress(s);
}

void
srv_client_certs_scan(struct srv_health *s)
{
	const char  *dir = s->deps.host->cfg->transport_config.client_cert_dir;
	struct scan *scan;

	if (s->scanning || s->deps.tls == NULL || str_empty(dir))
		return;
	scan = calloc(1, sizeof(*scan) + strlen(dir) + 1);
	if (scan == NULL)
		return;
	scan->owner           = s;
	scan->known_signature = s->client_certs.signature;
	memcpy(scan->dir, dir, strlen(dir) + 1);
	s->scanning = loop_work_submit(s->loop, scan_directory, scan_done, scan) == 0;
	if (!s->scanning)
		free(scan);
}
