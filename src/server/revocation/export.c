/*
 * An entry covers a key with all its renewals, so it has no date and no issuer. But no certificate
 * outlives its CA, and the database names the CAs that were trusted at a revocation.
 */
#include <string.h>

#include "common/advice.h"
#include "config/config.h"
#include "security/inspect.h"
#include "server/revocation/local.h"
#include "server/revocation/revocation_private.h"
#include "system/image.h"

struct verdict {
	const struct sys_image *image;
	bool                    knows_cas; /* of every entry */
	bool                    trusts_issuer;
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
	    (!v->knows_cas || has_attribute(v->image, SRV_ATTR_REVOKED_CA, ca->key_id)))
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

int
srv_revocation_check_export(const struct cfg_server *cfg, const struct sys_image *image,
			    struct fault *f)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations stored = {0}, all = {0};
	struct verdict               v     = {image, has_attribute(image, SRV_ATTR_REVOKED_CA, "")};
	const struct sec_revocation *first = NULL;
	size_t                       n     = 0;
	int                          r     = read_stored(image, &stored);

	if (r == -ENOMEM || sec_revocations_copy(&all, &stored) < 0)
		return -ENOMEM;
	srv_revocation_read_copies(cfg, &all);
	vec_foreach (&all.entries, e) {
		if (e->undone)
			continue;
		first = first ?: e;
		n++;
		v.knows_cas &= sec_revocations_cover(&stored, e->serial, e->key_id);
	}
	if (first == NULL || cfg->transport_config.allow_insecure)
		return 0;
	r = sec_inspect_file(cfg->transport_config.ca_cert, judge_ca, &v, f);
	return r == 0 && v.trusts_issuer ? refuse(cfg, first, n, f) : r;
}
