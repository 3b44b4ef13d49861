/*
 * An entry covers a key with all its renewals, so it has no date and no issuer. But no certificate
 * outlives its CA, and the database names the CAs that were trusted at a revocation.
 * An export drops those names, and after a takeover the leader stores the entries again, with the
 * CAs of that day. So the oldest database on this host that has an entry decides about it.
 */
#include <glob.h>
#include <string.h>

#include "common/advice.h"
#include "config/config.h"
#include "replica/replica.h"
#include "security/inspect.h"
#include "server/revocation/local.h"
#include "server/revocation/revocation_private.h"
#include "system/image.h"

struct verdict {
	const struct sys_image *image; /* NULL: every CA counts */
	bool                    trusts_issuer;
};

/* About one entry. */
struct ruling {
	uint64_t admin_ns; /* of the database that it is from; UINT64_MAX: none */
	bool     trusts_issuer;
};

static bool
has_attribute(const struct sys_image *image, const char *prefix, const char *rest)
{
	vec_foreach (&image->attrs, a)
		if (str_starts(a->key, prefix) && str_starts(a->key + strlen(prefix), rest))
			return true;
	return false;
}

static void
judge_ca(const char *path, const struct sec_cert_info *ca, void *arg)
{
	struct verdict *v = arg;

	if (ca->validity != SEC_VALIDITY_EXPIRED &&
	    (v->image == NULL || has_attribute(v->image, SRV_ATTR_REVOKED_CA, ca->key_id)))
		v->trusts_issuer = true;
}

static int
read_stored(const struct sys_image *image, struct sec_revocations *list)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	vec_foreach (&image->attrs, a)
		if (str_starts(a->key, SRV_ATTR_REVOKED))
			strbuf_addf(&text, "%s\n", a->value);
	return strbuf_error(&text) ?: sec_revocations_parse(strbuf_str(&text), text.len, list);
}

static int
refuse(const struct cfg_server *cfg, const struct sec_revocation *first, size_t n, struct fault *f)
{
	(void)fault_plain(
	    f, -EPERM,
	    "upstream's daos_server would accept %zu revoked certificate%s again (%s%s), "
	    "because %s still trusts the CA",
	    n, n == 1 ? "" : "s", str_empty(first->name) ? first->serial : first->name,
	    n == 1 ? "" : ", ...", cfg->transport_config.ca_cert);
	fault_advise(f, ADVICE(RENEW_CERTIFICATES),
		     "start the servers, and follow \"Replace the CA\" in docs/certificates.md. If "
		     "you have done so, or all revoked certificates have expired, add --force");
	return -EPERM;
}

/* Replaces the rulings about the entries that this database has had for longer. */
static int
consult(const struct cfg_server *cfg, const struct sys_image *image,
	const struct sec_revocations *all, struct ruling *rulings, struct fault *f)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations stored = {0};
	struct verdict                                         v      = {.image = image};
	int                                                    r;

	if (!has_attribute(image, SRV_ATTR_REVOKED_CA, ""))
		return 0;
	if (read_stored(image, &stored) == -ENOMEM)
		return -ENOMEM;
	r = sec_inspect_file(cfg->transport_config.ca_cert, judge_ca, &v, f);
	for (size_t i = 0; r == 0 && i < all->entries.n; i++) {
		const struct sec_revocation *e = &all->entries.v[i];
		const struct sec_revocation *same =
		    sec_revocations_find(&stored, e->serial, e->key_id);

		if (same != NULL && !same->undone && same->time_ms == e->time_ms &&
		    image->admin_ns <= rulings[i].admin_ns)
			rulings[i] = (struct ruling){image->admin_ns, v.trusts_issuer};
	}
	return r;
}

/* Those that earlier exports have kept. One that cannot be read decides nothing. */
static int
consult_copies(const struct cfg_server *cfg, const struct sec_revocations *all,
	       struct ruling *rulings, struct fault *f)
{
	_cleanup_(freep) char *dir = NULL, *pattern = NULL;
	glob_t                 found = {0};
	int                    r     = cfg_server_database_dir(cfg, &dir);

	if (r < 0)
		return r;
	pattern = str_format("%s.exported*", dir);
	if (pattern == NULL)
		return -ENOMEM;
	if (glob(pattern, GLOB_NOESCAPE, NULL, &found) == 0)
		for (size_t i = 0; r == 0 && i < found.gl_pathc; i++) {
			_cleanup_(sys_image_fini) struct sys_image image = {0};

			if (rep_dir_is_initialized(found.gl_pathv[i]) &&
			    sys_image_load(found.gl_pathv[i], &image, NULL) == 0)
				r = consult(cfg, &image, all, rulings, f);
		}
	globfree(&found);
	return r;
}

static int
judge_entries(const struct cfg_server *cfg, const struct sys_image *image,
	      const struct sec_revocations *all, struct fault *f)
{
	_cleanup_(freep) struct ruling *rulings = calloc(all->entries.n, sizeof(*rulings));
	const struct sec_revocation    *first   = NULL;
	struct verdict                  any     = {0};
	size_t                          n       = 0;
	int                             r;

	if (rulings == NULL)
		return -ENOMEM;
	r = sec_inspect_file(cfg->transport_config.ca_cert, judge_ca, &any, f);
	for (size_t i = 0; i < all->entries.n; i++)
		rulings[i] = (struct ruling){UINT64_MAX, any.trusts_issuer};
	r = r ?: consult(cfg, image, all, rulings, f) ?: consult_copies(cfg, all, rulings, f);
	for (size_t i = 0; r == 0 && i < all->entries.n; i++)
		if (!all->entries.v[i].undone && rulings[i].trusts_issuer) {
			first = first ?: &all->entries.v[i];
			n++;
		}
	return first != NULL ? refuse(cfg, first, n, f) : r;
}

int
srv_revocation_check_export(const struct cfg_server *cfg, const struct sys_image *image,
			    struct fault *f)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations all = {0};

	if (cfg->transport_config.allow_insecure)
		return 0;
	if (read_stored(image, &all) == -ENOMEM)
		return -ENOMEM;
	srv_revocation_read_copies(cfg, &all);
	vec_foreach (&all.entries, e)
		if (!e->undone)
			return judge_entries(cfg, image, &all, f);
	return 0;
}
