/*
 * The directory of a private CA. Both operations load it, change it in memory and then store the
 * changes: the CA first, and each key before its certificate. Every prefix of those writes leaves
 * a directory that a second run completes.
 */
#include "security/authority.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "authority_private.h"
#include "common/fs.h"
#include "common/str.h"
#include "security/revocation.h"

#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@"

enum { CA, SERVER, ADMIN, AGENT, N_ENTRIES };

static const struct {
	const char *file;
	const char *common_name;
	const char *extended_usage;
} profiles[N_ENTRIES] = {
    [CA]     = {"daosCA", "DAOS CA", NULL},
    [SERVER] = {"server", "server", "serverAuth,clientAuth"},
    [ADMIN]  = {"admin", "admin", "clientAuth"},
    [AGENT]  = {"agent", "agent", "clientAuth"},
};

struct entry {
	char *cert_path;
	char *key_path;
	STACK_OF(X509) * certs; /* the whole file; NULL when it is missing */
	X509     *cert;         /* the one of `certs` that the entry stands for */
	EVP_PKEY *key;          /* loaded only when needed */
	bool      cert_file_has_key;
	bool      key_is_new;
	bool      cert_is_new;
};

struct authority {
	const struct sec_authority_opts *opts;
	int                              lock_fd;
	char                            *cert_dir;
	ASN1_TIME                       *end;
	struct entry                     entries[N_ENTRIES];
	struct sec_revocations           revoked;
};

static void
entry_fini(struct entry *e)
{
	free(e->cert_path);
	free(e->key_path);
	sk_X509_pop_free(e->certs, X509_free);
	EVP_PKEY_free(e->key);
}

static void
authority_fini(struct authority *a)
{
	for (struct entry *e = a->entries; e < a->entries + N_ENTRIES; e++)
		entry_fini(e);
	free(a->cert_dir);
	ASN1_TIME_free(a->end);
	sec_revocations_fini(&a->revoked);
	closep(&a->lock_fd);
	ERR_clear_error();
}

static int
no_memory(struct fault *f)
{
	return fault_plain(f, -ENOMEM, "out of memory");
}

/* A new directory gets its mode whatever the umask. An existing one is left as it is. */
static int
make_dir(const char *parent, const char *name, mode_t mode, struct fault *f)
{
	_cleanup_(freep) char *path  = str_format("%s/%s", parent, name);
	_cleanup_(freep) char *above = str_format("%s/%s/..", parent, name);
	int                    r;

	if (path == NULL || above == NULL)
		return no_memory(f);
	if (fs_is_dir(path))
		return 0;
	r = fs_mkdir_all(path, mode);
	if (r == 0)
		r = chmod(path, mode) < 0 ? -errno : fs_fsync_dir(above);
	return r < 0 ? fault_plain(f, r, "cannot create %s: %s", path, strerror(-r)) : 0;
}

static bool
contains(const struct authority *a, const char *name)
{
	return faccessat(a->lock_fd, name, F_OK, 0) == 0;
}

/* A key may have been moved to its host, or be readable by its user only. */
static int
check_key(const struct entry *e, struct fault *f)
{
	EVP_PKEY *key = NULL;
	int       r   = access(e->key_path, R_OK) == 0 ? sec_pem_read_key(e->key_path, &key, f) : 0;

	if (key != NULL && X509_check_private_key(e->cert, key) != 1) {
		r = fault_plain(f, -EINVAL, "%s is not the key of %s", e->key_path, e->cert_path);
		fault_resolve(f, "restore the key, or move the certificate away and run: " CMD(
				     "daos_server cert create CA_DIR"));
	}
	EVP_PKEY_free(key);
	return r;
}

static int
load_entry(struct authority *a, int i, struct fault *f)
{
	struct entry *e = &a->entries[i];
	int           r;

	e->cert_path = str_format("%s/%s.crt", a->cert_dir, profiles[i].file);
	e->key_path  = i == CA ? str_format("%s/private/%s.key", a->opts->dir, profiles[i].file)
			       : str_format("%s/%s.key", a->cert_dir, profiles[i].file);
	if (e->cert_path == NULL || e->key_path == NULL)
		return no_memory(f);
	if (!fs_exists(e->cert_path))
		return 0;
	r       = sec_pem_read_certs(e->cert_path, &e->certs, &e->cert_file_has_key, f);
	e->cert = sk_X509_value(e->certs, 0);
	/* A chain may come in either order. */
	if (r == 0 && i != CA && X509_check_ca(e->cert) != 0)
		e->cert = sk_X509_value(e->certs, sk_X509_num(e->certs) - 1);
	return r;
}

static int
load(struct authority *a, struct fault *f)
{
	const char *dir = a->opts->dir;
	bool        nested;
	int         r = 0;

	a->lock_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (a->lock_fd < 0)
		return fault_plain(f, -errno, "cannot open %s: %s", dir, strerror(errno));
	/* Some network file systems have no locks. Keys are safe without one. */
	if (flock(a->lock_fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		return fault_plain(f, -EBUSY, "another command is changing %s", dir);
	/* Upstream's gen_certificates.sh puts certs/ beside private/. */
	nested =
	    !contains(a, "daosCA.crt") && contains(a, "certs/daosCA.crt") && contains(a, "private");
	a->cert_dir = str_format("%s%s", dir, nested ? "/certs" : "");
	a->end      = X509_time_adj_ex(NULL, (int)a->opts->days, 0, NULL);
	if (a->cert_dir == NULL || a->end == NULL)
		return no_memory(f);
	for (int i = 0; r == 0 && i < N_ENTRIES; i++)
		r = load_entry(a, i, f);
	return r ?: sec_revocations_of_directory(a->cert_dir, &a->revoked, f);
}

static int
check_not_revoked(const struct authority *a, const struct entry *e, struct fault *f)
{
	struct sec_cert_info info;

	sec_inspect_cert(e->cert, &info);
	if (!sec_revocations_cover(&a->revoked, info.serial, info.key_id))
		return 0;
	(void)fault_plain(f, -EKEYREVOKED, "nothing was written: the key for %s is revoked",
			  e->cert_path);
	fault_resolve(f,
		      "put the certificate and the key that replaced it under that name, or move "
		      "both files away to get a new key. " MARK_OR
		      "If the revocation was a mistake: " CMD("dmg system revoke --undo FILE"));
	return -EKEYREVOKED;
}

/* Also selects the certificate of that key, since daosCA.crt may be a bundle. */
static int
load_ca_key(struct entry *ca, struct fault *f)
{
	int r = sec_pem_read_key(ca->key_path, &ca->key, f);

	if (r == -ENOENT) {
		r = fault_plain(f, r, "cannot sign: the key of the CA, %s, does not exist",
				ca->key_path);
		fault_resolve(f,
			      "name the directory in which the CA was created; certificates of a "
			      "company CA must be issued and renewed by that CA");
	}
	if (r < 0)
		return r;
	for (int i = 0; i < sk_X509_num(ca->certs); i++) {
		ca->cert = sk_X509_value(ca->certs, i);
		if (X509_check_private_key(ca->cert, ca->key) == 1 && X509_check_ca(ca->cert) != 0)
			return 0;
	}
	return fault_plain(f, -EINVAL, "%s is not the key of a CA in %s", ca->key_path,
			   ca->cert_path);
}

static bool
is_signed_by(X509 *cert, X509 *issuer)
{
	return X509_check_issued(issuer, cert) == X509_V_OK &&
	       X509_verify(cert, X509_get0_pubkey(issuer)) == 1;
}

/* Whether any certificate of the entry's chain was signed by any CA of the bundle. */
static bool
belongs_to(const struct entry *e, const struct entry *ca)
{
	for (int i = 0; i < sk_X509_num(e->certs); i++)
		for (int j = 0; j < sk_X509_num(ca->certs); j++)
			if (is_signed_by(sk_X509_value(e->certs, i), sk_X509_value(ca->certs, j)))
				return true;
	return false;
}

static int
foreign(const struct entry *e, const struct entry *ca, struct fault *f)
{
	int r = ca->cert == NULL ? fault_plain(f, -EINVAL, "%s exists, but its CA %s is missing",
					       e->cert_path, ca->cert_path)
				 : fault_plain(f, -EINVAL, "%s was not issued by %s", e->cert_path,
					       ca->cert_path);

	fault_resolve(f, "restore the CA that issued it, or move it away and run: " CMD(
			     "daos_server cert create CA_DIR"));
	return r;
}

static int
check_dates(const struct entry *e, bool may_be_expired, struct fault *f)
{
	struct sec_cert_info info;
	char                 text[sizeof(f->description)];
	const char          *resolution;
	int                  r;

	sec_inspect_cert(e->cert, &info);
	if (info.validity == SEC_VALIDITY_NOT_YET_VALID)
		resolution = "check the clock of this host";
	else if (info.validity == SEC_VALIDITY_EXPIRED && !may_be_expired)
		resolution = "renew it at your CA, or with: " CMD("daos_server cert renew CA_DIR");
	else
		return 0;
	r = fault_plain(f, -EINVAL, "%s",
			sec_inspect_warning(e->cert_path, &info, text, sizeof(text)));
	fault_resolve(f, "%s", resolution);
	return r;
}

/* Servers verify credentials with these copies. */
static int
store_client_copy(const struct authority *a, int i, struct fault *f)
{
	_cleanup_(freep) char *path =
	    str_format("%s/clients/%s.crt", a->cert_dir, profiles[i].file);
	int r = path != NULL ? make_dir(a->cert_dir, "clients", 0755, f) : no_memory(f);

	return r < 0 ? r : sec_pem_write_certs(path, a->entries[i].certs, f);
}

static int
store(const struct authority *a, const char *action, struct fault *f)
{
	int r = a->entries[CA].key_is_new ? make_dir(a->opts->dir, "private", 0700, f) : 0;

	for (int i = SERVER; r == 0 && i < N_ENTRIES; i++)
		if (a->entries[i].cert != NULL)
			r = check_key(&a->entries[i], f) ?: check_not_revoked(a, &a->entries[i], f);
	for (int i = 0; r == 0 && i < N_ENTRIES; i++) {
		const struct entry *e    = &a->entries[i];
		const char         *kept = fs_exists(e->key_path) ? "kept" : "key missing";

		if (e->cert == NULL)
			continue;
		if (e->key_is_new)
			r = sec_pem_write_key(e->key_path, e->key, f);
		if (r == 0 && e->cert_is_new)
			r = sec_pem_write_certs(e->cert_path, e->certs, f);
		if (r == 0)
			a->opts->cb(e->cert_path, e->cert_is_new ? action : kept, a->opts->arg);
		if (r == 0 && (i == ADMIN || i == AGENT))
			r = store_client_copy(a, i, f);
	}
	return r;
}

static int
keep_entry(const struct authority *a, int i, struct fault *f)
{
	const struct entry *ca = &a->entries[CA], *e = &a->entries[i];

	return i == CA || belongs_to(e, ca) ? check_dates(e, false, f) : foreign(e, ca, f);
}

static int
create_entry(struct authority *a, int i, struct fault *f)
{
	struct entry *ca = &a->entries[CA], *e = &a->entries[i];
	int           r = i != CA && ca->key == NULL ? load_ca_key(ca, f) : 0;

	if (r < 0) {
		fault_wrap(f, "%s is missing", e->cert_path);
		return r;
	}
	e->key_is_new = !fs_exists(e->key_path);
	r             = e->key_is_new ? sec_issue_key(a->opts->key_type, &e->key, f)
				      : sec_pem_read_key(e->key_path, &e->key, f);
	if (r == 0)
		r = sec_issue_new(profiles[i].common_name, profiles[i].extended_usage, e->key,
				  ca->cert, &e->cert, f);
	if (r < 0)
		return r;
	e->certs = sk_X509_new_null();
	if (e->certs == NULL || sk_X509_push(e->certs, e->cert) <= 0) {
		X509_free(TAKE_PTR(e->cert));
		return no_memory(f);
	}
	e->cert_is_new = true;
	return sec_issue_sign(e->cert, a->end, false, ca->key, f);
}

int
sec_authority_create(const struct sec_authority_opts *opts, struct fault *f)
{
	_cleanup_(authority_fini) struct authority a = {.opts = opts, .lock_fd = -EBADF};
	int                                        r = make_dir(opts->dir, "", 0755, f);

	if (r == 0)
		r = load(&a, f);
	for (int i = 0; r == 0 && i < N_ENTRIES; i++)
		if (a.entries[i].cert != NULL)
			r = keep_entry(&a, i, f);
	for (int i = 0; r == 0 && i < N_ENTRIES; i++)
		if (a.entries[i].cert == NULL)
			r = create_entry(&a, i, f);
	return r < 0 ? r : store(&a, "created", f);
}

/* The start date stays, so a host that accepts the old certificate accepts the new one. */
static int
renew_entry(const struct authority *a, struct entry *e, bool keep_serial, struct fault *f)
{
	int r = check_dates(e, true, f);

	if (r < 0)
		return r;
	if (e->cert_file_has_key)
		return fault_plain(f, -EINVAL,
				   "%s also holds a private key; " MARK_FIX
				   "move the key to its own file",
				   e->cert_path);
	e->cert_is_new = true;
	return sec_issue_sign(e->cert, a->end, keep_serial, a->entries[CA].key, f);
}

static int
renew_ca(struct authority *a, struct fault *f)
{
	struct entry        *ca          = &a->entries[CA];
	bool                 keep_serial = false;
	struct sec_cert_info info;
	int                  r;

	if (ASN1_TIME_compare(X509_get0_notAfter(ca->cert), a->end) >= 0)
		return 0;
	if (!is_signed_by(ca->cert, ca->cert)) {
		sec_inspect_cert(ca->cert, &info);
		r = fault_plain(f, -EINVAL, "%s is an intermediate CA that is valid only until %s",
				ca->cert_path, info.not_after);
		fault_resolve(f, "have %s renew it, or give fewer --days", info.issuer);
		return r;
	}
	/* An authority key identifier may name the CA by its serial number. */
	for (const struct entry *e = a->entries; e < a->entries + N_ENTRIES; e++)
		if (e->cert != NULL && X509_get0_authority_serial(e->cert) != NULL)
			keep_serial = true;
	return renew_entry(a, ca, keep_serial, f);
}

int
sec_authority_renew(const struct sec_authority_opts *opts, struct fault *f)
{
	_cleanup_(authority_fini) struct authority a  = {.opts = opts, .lock_fd = -EBADF};
	struct entry                              *ca = &a.entries[CA];
	int                                        r  = load(&a, f);

	if (r < 0)
		return r;
	if (ca->cert == NULL)
		return fault_plain(f, -ENOENT, "nothing to renew: %s does not exist",
				   ca->cert_path);
	r = load_ca_key(ca, f);
	for (struct entry *e = &a.entries[SERVER]; r == 0 && e < a.entries + N_ENTRIES; e++)
		if (e->cert != NULL)
			r = is_signed_by(e->cert, ca->cert) ? renew_entry(&a, e, false, f)
							    : foreign(e, ca, f);
	if (r == 0)
		r = renew_ca(&a, f);
	return r < 0 ? r : store(&a, "renewed", f);
}

/* ---- a certificate for one holder ---- */

static int
check_prefix(enum sec_component role, const char *prefix, struct fault *f)
{
	if (role != SEC_COMPONENT_POOLS && prefix != NULL)
		return fault_plain(f, -EINVAL,
				   "the role %s cannot be limited to a prefix; " MARK_FIX
				   "use --role pools",
				   sec_component_name(role));
	if (role == SEC_COMPONENT_POOLS && !sec_pool_prefix_is_valid(prefix))
		return fault_plain(
		    f, -EINVAL,
		    "the role pools needs a --pool-prefix of 1 to %d letters, digits "
		    "and the characters . _ : -, which does not begin with a UUID",
		    SEC_PREFIX_MAX);
	return 0;
}

static int
check_name(const char *name, struct fault *f)
{
	if (str_empty(name) || strlen(name) >= SEC_NAME_SIZE || strchr(".-", name[0]) != NULL ||
	    name[strspn(name, NAME_CHARS)] != '\0')
		return fault_plain(f, -EINVAL,
				   "a name has 1 to %d letters, digits and the characters . _ - @, "
				   "and does not begin with . or -",
				   SEC_NAME_SIZE - 1);
	/* `cert create` would take such a file for its own, and a reader for that role. */
	for (int i = 0; i < N_ENTRIES; i++)
		if (str_eq(name, profiles[i].file))
			return fault_plain(f, -EINVAL, "the name %s is reserved for cert create",
					   name);
	return 0;
}

static int
check_holder(const struct sec_issue_opts *holder, struct fault *f)
{
	enum sec_component role = sec_component_parse(holder->role);

	if (role == SEC_COMPONENT_UNDEFINED || role == SEC_COMPONENT_CLIENT)
		return fault_plain(
		    f, -EINVAL, "unknown role \"%.60s\": use admin, viewer, pools, agent or server",
		    holder->role);
	return check_name(holder->name, f) ?: check_prefix(role, holder->pool_prefix, f);
}

static int
name_files(const struct authority *a, const char *name, struct entry *e, struct fault *f)
{
	e->cert_path = str_format("%s/%s.crt", a->cert_dir, name);
	e->key_path  = str_format("%s/%s.key", a->cert_dir, name);
	if (e->cert_path == NULL || e->key_path == NULL)
		return no_memory(f);
	if (!fs_exists(e->cert_path) && !(e->key_is_new && fs_exists(e->key_path)))
		return 0;
	(void)fault_plain(f, -EEXIST, "%s exists already",
			  fs_exists(e->cert_path) ? e->cert_path : e->key_path);
	fault_resolve(f, "choose another name, or move the old files away; an old certificate "
			 "stays valid until " CMD_NAME("dmg system revoke") " ends it");
	return -EEXIST;
}

static int
sign_holder(const struct authority *a, const struct sec_issue_opts *holder, struct entry *e,
	    struct fault *f)
{
	const struct entry *ca     = &a->entries[CA];
	const ASN1_TIME    *ca_end = X509_get0_notAfter(ca->cert);
	const char         *usage =
	    profiles[str_eq(holder->role, "server") ? SERVER : ADMIN].extended_usage;
	char cn[SEC_NAME_SIZE];
	int  r;

	if (holder->pool_prefix != NULL)
		(void)snprintf(cn, sizeof(cn), SEC_POOLS_CN "%s", holder->pool_prefix);
	else
		(void)snprintf(cn, sizeof(cn), "%s", holder->role);
	r = sec_issue_new(cn, usage, e->key, ca->cert, &e->cert, f);
	if (r < 0)
		return r;
	e->certs = sk_X509_new_null();
	if (e->certs == NULL || sk_X509_push(e->certs, e->cert) <= 0) {
		X509_free(TAKE_PTR(e->cert));
		return no_memory(f);
	}
	return sec_issue_set_name(e->cert, holder->name, f)
		   ?: sec_issue_sign(e->cert,
				     ASN1_TIME_compare(ca_end, a->end) < 0 ? ca_end : a->end, false,
				     ca->key, f);
}

int
sec_authority_issue(const struct sec_authority_opts *opts, const struct sec_issue_opts *holder,
		    struct fault *f)
{
	_cleanup_(authority_fini) struct authority a  = {.opts = opts, .lock_fd = -EBADF};
	_cleanup_(entry_fini) struct entry         e  = {.key_is_new = holder->request == NULL};
	struct entry                              *ca = &a.entries[CA];
	int                                        r  = check_holder(holder, f) ?: load(&a, f);

	if (r == 0 && ca->cert == NULL) {
		r = fault_plain(f, -ENOENT, "cannot sign: %s does not exist", ca->cert_path);
		fault_resolve(f, "name the directory of " CMD_NAME("daos_server cert create"));
	}
	if (r == 0)
		r = load_ca_key(ca, f) ?: check_dates(ca, false, f);
	if (r == 0)
		r = name_files(&a, holder->name, &e, f);
	if (r == 0)
		r = e.key_is_new ? sec_issue_key(opts->key_type, &e.key, f)
				 : sec_pem_read_request(holder->request, &e.key, f);
	if (r == 0)
		r = sign_holder(&a, holder, &e, f) ?: check_not_revoked(&a, &e, f);
	if (r == 0 && e.key_is_new)
		r = sec_pem_write_key(e.key_path, e.key, f);
	if (r == 0)
		r = sec_pem_write_certs(e.cert_path, e.certs, f);
	if (r == 0)
		opts->cb(e.cert_path, "created", opts->arg);
	return r;
}

static int
load_holder(const struct authority *a, const char *name, struct entry *e, struct fault *f)
{
	const struct entry *ca = &a->entries[CA];
	int                 r;

	e->cert_path = str_format("%s/%s.crt", a->cert_dir, name);
	if (e->cert_path == NULL)
		return no_memory(f);
	r = sec_pem_read_certs(e->cert_path, &e->certs, &e->cert_file_has_key, f);
	if (r < 0)
		return r;
	e->cert = sk_X509_value(e->certs, 0);
	if (X509_check_ca(e->cert) != 0 || !is_signed_by(e->cert, ca->cert))
		return fault_plain(f, -EINVAL,
				   "%s is no certificate that %s has issued to a holder",
				   e->cert_path, ca->cert_path);
	/* The renewal gets a new serial number, which a revocation of this one would not cover. */
	return check_not_revoked(a, e, f);
}

int
sec_authority_renew_issued(const struct sec_authority_opts *opts, const char *name, struct fault *f)
{
	_cleanup_(authority_fini) struct authority a  = {.opts = opts, .lock_fd = -EBADF};
	_cleanup_(entry_fini) struct entry         e  = {0};
	struct entry                              *ca = &a.entries[CA];
	int                                        r  = check_name(name, f) ?: load(&a, f);

	if (r < 0)
		return r;
	if (ca->cert == NULL)
		return fault_plain(f, -ENOENT, "cannot sign: %s does not exist", ca->cert_path);
	r = load_ca_key(ca, f) ?: check_dates(ca, false, f) ?: load_holder(&a, name, &e, f);
	if (r == 0 && ASN1_TIME_compare(X509_get0_notAfter(ca->cert), a.end) < 0 &&
	    ASN1_STRING_copy(a.end, X509_get0_notAfter(ca->cert)) != 1)
		r = no_memory(f);
	if (r == 0 && ASN1_TIME_compare(X509_get0_notAfter(ca->cert), a.end) == 0 &&
	    ASN1_TIME_compare(X509_get0_notAfter(e.cert), a.end) >= 0) {
		r = fault_plain(f, -ERANGE,
				"%s cannot last longer, because it ends with its CA, %s",
				e.cert_path, ca->cert_path);
		fault_resolve(
		    f,
		    "renew the CA first, with the same --days, and repeat the command: " CMD(
			"daos_server cert renew " ARG),
		    opts->dir);
	}
	r = r ?: renew_entry(&a, &e, false, f) ?: sec_pem_write_certs(e.cert_path, e.certs, f);
	if (r == 0)
		opts->cb(e.cert_path, "renewed", opts->arg);
	return r;
}
