/*
 * Certificate files: mode and ownership rules, and the checks of the own certificate
 * and key. Each file is opened once, and what is checked is what is read. Builds no TLS
 * context; context.c does.
 */
#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "certificate_private.h"
#include "common/fs.h"
#include "common/str.h"
#include "security/secret_heap.h"
#include "writers.h"

#define MAX_CA_CERTS    1024
#define MAX_CHAIN_CERTS 16
#define CERT_MODE       0664

/* One file of transport_config, and its bytes once read. */
struct file {
	const char        *key;
	const char        *path;
	struct sec_report *report;
	char              *data;
	size_t             len;
	bool               is_trusted; /* its certificates vouch for others */
};

static void
file_fini(struct file *file)
{
	OPENSSL_clear_free(file->data, file->len);
}

void
sec_report_add(struct sec_report *report, enum sec_problem kind, const char *key, int err,
	       const struct fault *f)
{
	if (report->cb != NULL)
		report->cb(kind, key, f, report->arg);
	if (kind == SEC_PROBLEM_NOTICE || report->error < 0)
		return;
	report->error = err;
	if (report->first != NULL)
		*report->first = *f;
}

static void
invalid_cert(const struct file *file, const struct fault *why)
{
	struct fault f = FAULT_INIT;
	int r = fault_set(&f, FAULT_SECURITY_INVALID_CERT, "certificate file %s is not usable: %s",
			  file->path, why->description);

	if (fault_has_resolution(why))
		fault_resolve(&f, "%s", why->resolution);
	else
		fault_resolve(&f, "correct %s, or name another file in transport_config: %s",
			      file->path, file->key);
	sec_report_add(file->report, SEC_PROBLEM_INVALID, file->key, r, &f);
}

static void
out_of_memory(const struct file *file)
{
	struct fault f = FAULT_INIT;
	int          r = fault_plain(&f, -ENOMEM, "reading %s: out of memory", file->path);

	sec_report_add(file->report, SEC_PROBLEM_INVALID, file->key, r, &f);
}

static int
unreadable(struct fault *f, const char *path, const char *why)
{
	int r = fault_set(f, FAULT_SECURITY_UNREADABLE_CERT_FILE,
			  "certificate file %s is not usable: %s", path, why);

	fault_resolve(f, "correct owner and mode of %s; see chmod and chown", path);
	return r;
}

static void
open_failed(const struct file *file, int err)
{
	struct fault f = FAULT_INIT;
	struct stat  st;
	int          r;

	if (err == EACCES || err == EPERM) {
		r = unreadable(&f, file->path, "permission denied");
		/* Whoever can read a key has its role. */
		fault_resolve(&f,
			      "run this as the owner of %s, or name this user's own certificate in "
			      "transport_config; correct owner and mode only if the file is meant "
			      "for this user",
			      file->path);
	} else if (err != ENOENT && err != ENOTDIR) {
		r = unreadable(&f, file->path, strerror(err));
	} else {
		r = fault_set(&f, FAULT_SECURITY_MISSING_CERT_FILE,
			      "certificates are enabled, but %s %s", file->path,
			      lstat(file->path, &st) < 0 ? "was not found"
			      : err == ENOTDIR           ? "is not a directory"
							 : "is a symbolic link to a missing file");
	}
	sec_report_add(file->report, SEC_PROBLEM_INACCESSIBLE, file->key, r, &f);
}

static int
check_mode(struct fault *f, const char *path, const struct stat *st, mode_t allowed)
{
	char why[96];

	if (!S_ISREG(st->st_mode)) {
		int r = unreadable(f, path, "not a regular file");

		fault_resolve(f, "name the file itself in transport_config");
		return r;
	}
	if ((st->st_mode & 07777 & ~allowed) == 0)
		return 0;
	(void)snprintf(why, sizeof(why), "its mode is %04o, bits outside %04o are not allowed",
		       (unsigned)(st->st_mode & 07777), (unsigned)allowed);
	return unreadable(f, path, why);
}

static bool
read_contents(struct file *file, int fd, size_t size)
{
	struct fault why = FAULT_INIT;
	ssize_t      n;

	if (size > SEC_FILE_MAX_BYTES) {
		(void)fault_plain(&why, -EFBIG, "it is larger than 1 MiB");
		invalid_cert(file, &why);
		return false;
	}
	file->data = OPENSSL_zalloc(size + 1);
	if (file->data == NULL) {
		out_of_memory(file);
		return false;
	}
	while ((n = read(fd, file->data + file->len, size - file->len)) > 0)
		file->len += (size_t)n;
	if (n < 0)
		open_failed(file, errno);
	return n == 0;
}

/* A file with a wrong mode is reported and still read, so that its other problems show too. */
static bool
read_file(struct file *file, mode_t allowed)
{
	_cleanup_(closep) int fd = -EBADF;
	struct fault          f  = FAULT_INIT;
	struct stat           st;
	int                   r;

	if (file->data != NULL)
		return true;
	if (str_empty(file->path)) {
		r = fault_set(&f, FAULT_SECURITY_MISSING_CERT_FILE,
			      "certificates are enabled, but %s is not set", file->key);
		fault_resolve(&f, "set transport_config: %s", file->key);
		sec_report_add(file->report, SEC_PROBLEM_INVALID, file->key, r, &f);
		return false;
	}
	fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 || fstat(fd, &st) < 0) {
		open_failed(file, errno);
		return false;
	}
	r = check_mode(&f, file->path, &st, allowed);
	if (r == 0 && file->is_trusted)
		r = sec_check_trusted_file(file->path, &f);
	if (r < 0)
		sec_report_add(file->report, SEC_PROBLEM_INVALID, file->key, r, &f);
	return S_ISREG(st.st_mode) && read_contents(file, fd, (size_t)st.st_size);
}

/* At least one certificate, or NULL. As in DAOS 2.8, a damaged entry of a CA bundle is skipped. */
static STACK_OF(X509) * load_certs(struct file *file, bool ca_bundle)
{
	struct fault why = FAULT_INIT;
	int          max = ca_bundle ? MAX_CA_CERTS : MAX_CHAIN_CERTS, r;
	STACK_OF(X509) * list;

	if (!read_file(file, CERT_MODE))
		return NULL;
	list = sk_X509_new_null();
	r    = list != NULL ? sec_parse_certs(file->data, file->len, list, &why) : -ENOMEM;
	if (r == -EBADMSG && ca_bundle) {
		fault_wrap(&why, "skipping a certificate of %s", file->path);
		sec_report_add(file->report, SEC_PROBLEM_NOTICE, file->key, r, &why);
		r = 0;
	}
	if (r == 0 && sk_X509_num(list) > max)
		r = fault_plain(&why, -E2BIG, "it holds more than %d certificates", max);
	if (r == 0)
		return list;
	if (r == -ENOMEM)
		out_of_memory(file);
	else
		invalid_cert(file, &why);
	sk_X509_pop_free(list, X509_free);
	return NULL;
}

/* Chains come in either order. The leaf is the certificate of `key`, or without a key no CA. */
static X509 *
take_leaf(STACK_OF(X509) * list, const EVP_PKEY *key)
{
	for (int i = 0; i < sk_X509_num(list); i++) {
		X509 *cert = sk_X509_value(list, i);

		if (key != NULL ? X509_check_private_key(cert, key) == 1 : X509_check_ca(cert) == 0)
			return sk_X509_delete(list, i);
	}
	return sk_X509_shift(list);
}

int
sec_certificate_load(const char *path, X509 **ret, struct fault *f)
{
	struct sec_report                report = {.first = f};
	_cleanup_(file_fini) struct file file   = {"client_cert_dir", path, .report = &report};
	STACK_OF(X509) *list                    = load_certs(&file, false);

	if (report.error == 0)
		*ret = take_leaf(list, NULL);
	sk_X509_pop_free(list, X509_free);
	ERR_clear_error();
	return report.error;
}

int
sec_certificates_load(const char *path, STACK_OF(X509) * *ret, struct fault *f)
{
	struct sec_report                report = {.first = f};
	_cleanup_(file_fini) struct file file   = {"client_cert_dir", path, &report,
						   .is_trusted = true};
	STACK_OF(X509) *list                    = load_certs(&file, false);

	for (int i = sk_X509_num(list) - 1; i >= 0 && sk_X509_num(list) > 1; i--)
		if (X509_check_ca(sk_X509_value(list, i)) != 0)
			X509_free(sk_X509_delete(list, i));
	if (report.error == 0)
		*ret = TAKE_PTR(list);
	sk_X509_pop_free(list, X509_free);
	ERR_clear_error();
	return report.error;
}

static EVP_PKEY *
load_key(struct file *file, mode_t allowed)
{
	struct fault why = FAULT_INIT;
	EVP_PKEY    *key = NULL;

	if (read_file(file, allowed) && sec_parse_key(file->data, file->len, &key, &why) < 0)
		invalid_cert(file, &why);
	return key;
}

static int
check_name(X509 *leaf, enum sec_role role, struct fault *why)
{
	char cn[260];

	if (sec_common_name(leaf, cn, sizeof(cn)) < 0)
		(void)fault_plain(why, -EINVAL, "its subject has no usable common name (CN)");
	/* every client would refuse such a server; a wrong client certificate is the server's to
	 * judge */
	else if (role == SEC_ROLE_SERVER && sec_component_parse(cn) != SEC_COMPONENT_SERVER)
		(void)fault_plain(why, -EINVAL,
				  "its common name is \"%s\", a server needs \"server\"", cn);
	else
		return 0;
	fault_resolve(why, "have it issued with the role (server, admin, viewer, pools:PREFIX or "
			   "agent) as the last CN; host names and subject alternative names are not used");
	return -EINVAL;
}

/* OpenSSL loads a key on any curve into a context, and then never uses it in a handshake. */
static int
check_curve(const EVP_PKEY *key, const char *path, struct fault *why)
{
	char curve[64] = "explicit parameters";

	if (!EVP_PKEY_is_a(key, "EC"))
		return 0;
	(void)EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL);
	if (str_eq(curve, "prime256v1") || str_eq(curve, "secp384r1") || str_eq(curve, "secp521r1") ||
	    str_starts(curve, "brainpool"))
		return 0;
	(void)fault_plain(why, -EINVAL, "TLS cannot use the curve of the key in %s (%s)", path, curve);
	fault_resolve(why, "have it issued for an RSA key, or for a key on P-256, P-384 or P-521");
	return -EINVAL;
}

/* Runs each check whose files could be read. */
static void
check_leaf(const struct cfg_transport *t, enum sec_role role, int level,
	   struct sec_files *files, const struct file *cert)
{
	struct fault why = FAULT_INIT;

	if (files->ca != NULL && sec_chain_check_own(files, t->ca_cert, role, level, &why) < 0)
		invalid_cert(cert, &why);
	if (files->key != NULL && X509_check_private_key(files->leaf, files->key) != 1) {
		(void)fault_plain(&why, -EINVAL, "the key in %s belongs to another certificate",
				  t->key);
		fault_resolve(&why, "install the certificate together with the key of its request");
		invalid_cert(cert, &why);
	}
	if (files->key != NULL && check_curve(files->key, t->key, &why) < 0)
		invalid_cert(cert, &why);
	if (check_name(files->leaf, role, &why) < 0)
		invalid_cert(cert, &why);
}

/* The server checks each again for every credential, and would then refuse all clients. */
static void
check_client_files(const char *dir, struct sec_report *report)
{
	_cleanup_(freep) struct dirent **entries = NULL;
	int                              n       = scandir(dir, &entries, NULL, alphasort);

	for (int i = 0; i < n; i++) {
		_cleanup_(freep) char *path = str_format("%s/%s", dir, entries[i]->d_name);
		struct fault           f    = FAULT_INIT;
		int r = path != NULL && str_ends(path, ".crt") && access(path, F_OK) == 0
			    ? sec_check_trusted_file(path, &f)
			    : 0;

		if (r < 0)
			sec_report_add(report, SEC_PROBLEM_INVALID, "client_cert_dir", r, &f);
		free(entries[i]);
	}
}

static void
check_client_dir(const struct cfg_transport *t, struct sec_report *report)
{
	const char           *path = t->client_cert_dir;
	_cleanup_(closep) int fd   = -EBADF;
	struct fault          f    = FAULT_INIT;
	int                   r;

	if (str_empty(path))
		return;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) {
		open_failed(&(struct file){"client_cert_dir", path, .report = report}, errno);
		return;
	}
	r = sec_check_trusted_dir(path, &f) ?: sec_check_dir_owner(path, t->key, &f);
	if (r < 0)
		sec_report_add(report, SEC_PROBLEM_INVALID, "client_cert_dir", r, &f);
	else
		check_client_files(path, report);
}

static mode_t
key_mode(enum sec_role role)
{
	return role == SEC_ROLE_ADMIN ? 0440 : 0400;
}

static bool
read_bytes(const char *path, mode_t allowed, bool is_trusted, struct sec_bytes *ret)
{
	struct sec_report report = {0};
	struct file       file   = {"", path, &report, .is_trusted = is_trusted};
	bool              ok     = read_file(&file, allowed) && report.error == 0;

	*ret = (struct sec_bytes){file.data, file.len};
	return ok;
}

bool
sec_file_bytes_read(const struct cfg_transport *t, enum sec_role role, struct sec_file_bytes *ret)
{
	*ret = (struct sec_file_bytes){0};
	if (read_bytes(t->ca_cert, CERT_MODE, true, &ret->ca) &&
	    read_bytes(t->cert, CERT_MODE, false, &ret->cert) &&
	    read_bytes(t->key, key_mode(role), false, &ret->key))
		return true;
	sec_file_bytes_fini(ret);
	return false;
}

void
sec_file_bytes_fini(struct sec_file_bytes *bytes)
{
	OPENSSL_free(bytes->ca.data);
	OPENSSL_free(bytes->cert.data);
	OPENSSL_clear_free(bytes->key.data, bytes->key.len);
	*bytes = (struct sec_file_bytes){0};
}

int
sec_files_load(const struct cfg_transport *t, enum sec_role role, int level, struct sec_files *ret,
	       struct sec_report *report)
{
	return sec_files_parse(t, role, level, &(struct sec_file_bytes){0}, ret, report);
}

int
sec_files_parse(const struct cfg_transport *t, enum sec_role role, int level,
	       struct sec_file_bytes *bytes, struct sec_files *ret, struct sec_report *report)
{
	struct sec_file_bytes            b     = *bytes;
	_cleanup_(file_fini) struct file ca    = {"ca_cert", t->ca_cert, report, b.ca.data, b.ca.len};
	_cleanup_(file_fini) struct file cert  = {"cert", t->cert, report, b.cert.data, b.cert.len};
	_cleanup_(file_fini) struct file key   = {"key", t->key, report, b.key.data, b.key.len};
	struct sec_files                 files = {0};

	*bytes         = (struct sec_file_bytes){0};
	ca.is_trusted  = true;
	files.ca_certs = load_certs(&ca, true);
	files.chain    = load_certs(&cert, false);
	files.key      = load_key(&key, key_mode(role));
	if (files.ca_certs != NULL) {
		files.ca = sec_chain_store_new(files.ca_certs);
		if (files.ca == NULL)
			out_of_memory(&ca);
	}
	if (files.chain != NULL) {
		files.leaf = take_leaf(files.chain, files.key);
		check_leaf(t, role, level, &files, &cert);
	}
	if (role == SEC_ROLE_SERVER)
		check_client_dir(t, report);
	sec_secret_wipe_stack();
	ERR_clear_error();
	if (report->error < 0)
		sec_files_fini(&files);
	else
		*ret = files;
	return report->error;
}

void
sec_files_fini(struct sec_files *files)
{
	X509_STORE_free(files->ca);
	sk_X509_pop_free(files->ca_certs, X509_free);
	sk_X509_pop_free(files->chain, X509_free);
	X509_free(files->leaf);
	EVP_PKEY_free(files->key);
	*files = (struct sec_files){0};
}

int
sec_common_name(X509 *cert, char *buf, size_t size)
{
	const X509_NAME *subject = X509_get_subject_name(cert);
	unsigned char   *text    = NULL;
	int              last = -1, next, len, r = -EINVAL;

	while ((next = X509_NAME_get_index_by_NID(subject, NID_commonName, last)) >= 0)
		last = next;
	if (last < 0)
		return -EINVAL;
	len = ASN1_STRING_to_UTF8(&text,
				  X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)));
	if (len > 0 && (size_t)len < size && memchr(text, '\0', (size_t)len) == NULL) {
		memcpy(buf, text, (size_t)len);
		buf[len] = '\0';
		r        = 0;
	}
	OPENSSL_free(text);
	return r;
}
