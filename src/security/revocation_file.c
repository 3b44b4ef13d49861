/* A list of revoked certificates as a file: a version line, then the text of revocation.c. */
#include <fcntl.h>
#include <sys/file.h>
#include <time.h>

#include "common/fs.h"
#include "common/user_file.h"
#include "security/revocation.h"

#define HEADER         "version: 1\n"
#define FILE_MAX_BYTES (16 * MIB)
#define RECORD_MODE    0644

int
sec_revocations_read(const char *path, struct sec_revocations *l)
{
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	int                    r    = fs_read_file(path, FILE_MAX_BYTES, &text, &len);

	if (r < 0)
		return r == -ENOENT || r == -ENOTDIR ? 0 : r;
	if (!str_starts(text, HEADER))
		return -EBADMSG;
	return sec_revocations_parse(text + strlen(HEADER), len - strlen(HEADER), l);
}

int
sec_revocations_write(const char *path, const struct sec_revocations *l, unsigned mode)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	strbuf_add(&text, HEADER);
	sec_revocations_format(l, &text);
	return strbuf_error(&text) ?: fs_write_atomic(path, text.s, text.len, mode);
}

int
sec_revocations_of_directory(const char *cert_dir, struct sec_revocations *l, struct fault *f)
{
	_cleanup_(freep) char *path = fs_join(cert_dir, SEC_REVOCATIONS_FILE);
	int                    r    = path != NULL ? sec_revocations_read(path, l) : -ENOMEM;

	if (r == 0)
		return 0;
	(void)fault_plain(f, r, "cannot read %s/" SEC_REVOCATIONS_FILE ": %s", cert_dir,
			  r == -EBADMSG ? "it is damaged or of a later release" : strerror(-r));
	if (r == -EBADMSG)
		fault_resolve(f, "move it away, and revoke each revoked certificate of that "
				 "directory again: " CMD("dmg system revoke FILE"));
	return r;
}

/* private/ may be offline. Upstream's gen_certificates.sh puts certs/ beside it. */
static bool
is_ca_directory(int dir)
{
	return faccessat(dir, "daosCA.crt", F_OK, 0) == 0 &&
	       (faccessat(dir, "private", F_OK, 0) == 0 ||
		faccessat(dir, "server.bundle", F_OK, 0) == 0 ||
		faccessat(dir, "../private/daosCA.key", F_OK, 0) == 0);
}

static int
record(const char *dir, const struct sec_identity *id, bool undo, struct fault *f)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations list = {0}, changes = {0},
							       added = {0};
	_cleanup_(freep) char *path = fs_join(dir, SEC_REVOCATIONS_FILE);
	struct sec_revocation  e;
	struct sec_revocations asked = {{&e, 1, 1}};
	int                    r     = sec_revocations_of_directory(dir, &list, f);

	if (r < 0)
		return r;
	r = path != NULL ? sec_revocation_init(&e, id->serial, id->key_id, id->name, "") : -ENOMEM;
	r = r ?: sec_revocations_plan(&list, &asked, undo, (uint64_t)time(NULL) * 1000, &changes);
	r = r ?: sec_revocations_merge(&list, &changes, &added);
	if (r == 0 && added.entries.n > 0)
		r = sec_revocations_write(path, &list, RECORD_MODE);
	return r < 0 ? fault_plain(f, r, "cannot write %s/" SEC_REVOCATIONS_FILE ": %s", dir,
				   strerror(-r))
		     : 0;
}

int
sec_revocations_record(const char *cert_path, bool undo, struct fault *f)
{
	_cleanup_(freep) char *dir =
	    user_file_is_stdin(cert_path) ? NULL : realpath(cert_path, NULL);
	_cleanup_(closep) int fd = -EBADF;
	struct sec_identity   id;

	if (dir == NULL || strrchr(dir, '/') == NULL)
		return 0;
	*strrchr(dir, '/') = '\0';
	fd                 = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || !is_ca_directory(fd))
		return 0;
	(void)flock(fd, LOCK_EX); /* some network file systems have no locks */
	return sec_identity_of_file(cert_path, &id, f) ?: record(dir, &id, undo, f);
}
