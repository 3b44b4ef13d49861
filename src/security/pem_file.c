/*
 * Reads and writes the files of the certificate authority. fs_write_atomic() does not fit here:
 * a certificate must keep its owner, and a key must never replace another file.
 */
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <openssl/pem.h>

#include "authority_private.h"
#include "certificate_private.h"
#include "common/fs.h"
#include "common/str.h"

#define MAX_FILE_BYTES MIB
#define CERT_MODE      0644
#define KEY_MODE       0400

static int
read_file(const char *path, char **ret, size_t *ret_len, struct fault *f)
{
	int r = fs_read_file(path, MAX_FILE_BYTES, ret, ret_len);

	return r < 0 ? fault_plain(f, r, "%s", strerror(-r)) : 0;
}

int
sec_pem_read_certs(const char *path, STACK_OF(X509) * *ret, bool *ret_has_key, struct fault *f)
{
	_cleanup_(freep) char *data = NULL;
	STACK_OF(X509) *certs       = sk_X509_new_null();
	size_t len                  = 0;
	int    r;

	if (certs == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	r = read_file(path, &data, &len, f);
	if (r == 0)
		r = sec_parse_certs(data, len, certs, f);
	if (r != 0) {
		fault_wrap(f, "%s is not a readable certificate", path);
		sk_X509_pop_free(certs, X509_free);
		return r;
	}
	if (ret_has_key != NULL)
		*ret_has_key = memmem(data, len, "PRIVATE KEY", strlen("PRIVATE KEY")) != NULL;
	*ret = certs;
	return 0;
}

int
sec_pem_read_key(const char *path, EVP_PKEY **ret, struct fault *f)
{
	_cleanup_(freep) char *data = NULL;
	size_t                 len  = 0;
	int                    r    = read_file(path, &data, &len, f);

	if (r == 0) {
		r = sec_parse_key(data, len, ret, f);
		OPENSSL_cleanse(data, len);
	}
	if (r < 0)
		fault_wrap(f, "%s is not a readable key", path);
	return r;
}

/* Fills the temporary file that will become `path`. */
static int
fill(int fd, BIO *pem, const char *path, bool is_key)
{
	char       *data = NULL;
	long        len  = BIO_get_mem_data(pem, &data);
	mode_t      mode = is_key ? KEY_MODE : CERT_MODE;
	struct stat old;

	if (!is_key && stat(path, &old) == 0) {
		mode = old.st_mode & 0777;
		/* The owner of a file that everyone can read does not matter to its readers. */
		if (fchown(fd, old.st_uid, old.st_gid) < 0 && (mode & S_IROTH) == 0)
			return -errno;
	}
	if (dprintf(fd, "%.*s", (int)len, data) < 0 || fchmod(fd, mode) < 0 || fsync(fd) < 0)
		return -errno;
	return 0;
}

static int
rename_no_replace(const char *from, const char *to)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
		return 0;
	/* NFS does not support the flag. */
	return errno == EINVAL && link(from, to) == 0 ? unlink(from) : -1;
}

static int
install(const char *path, BIO *pem, bool is_key)
{
	_cleanup_(freep) char *temp = str_format("%s.XXXXXX", path);
	_cleanup_(closep) int  fd   = -EBADF;
	int                    r;

	if (temp == NULL)
		return -ENOMEM;
	fd = mkostemp(temp, O_CLOEXEC);
	if (fd < 0)
		return -errno;
	r = fill(fd, pem, path, is_key);
	if (r == 0 && (is_key ? rename_no_replace(temp, path) : rename(temp, path)) < 0)
		r = -errno;
	if (r < 0) {
		(void)unlink(temp); /* r is the error to report */
		return r;
	}
	return fs_fsync_dir(dirname(temp));
}

int
sec_pem_write_certs(const char *path, STACK_OF(X509) * certs, struct fault *f)
{
	_cleanup_(freep) char *target = realpath(path, NULL);
	BIO                   *pem    = BIO_new(BIO_s_mem());
	bool                   ok     = pem != NULL;
	int                    r;

	for (int i = 0; ok && i < sk_X509_num(certs); i++)
		ok = PEM_write_bio_X509(pem, sk_X509_value(certs, i)) == 1;
	r = ok ? install(target != NULL ? target : path, pem, false) : -ENOMEM;
	BIO_free(pem);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

int
sec_pem_write_key(const char *path, EVP_PKEY *key, struct fault *f)
{
	BIO *pem = BIO_new(BIO_s_secmem());
	int  r   = -ENOMEM;

	if (pem != NULL && PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) == 1)
		r = install(path, pem, true);
	BIO_free(pem);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}
