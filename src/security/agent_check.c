/* What only daos_agent checks of its files: with these faults it would start and serve nobody. */
#include <time.h>

#include <openssl/x509v3.h>

#include "certificate_private.h"
#include "security/inspect.h"

#define SECONDS_PER_DAY 86400

static void
check_name(const struct cfg_transport *t, X509 *leaf, struct sec_report *report)
{
	struct fault f = FAULT_INIT;
	char         cn[260];
	int          r;

	if (sec_common_name(leaf, cn, sizeof(cn)) < 0 ||
	    sec_component_parse(cn) == SEC_COMPONENT_AGENT)
		return;
	r = fault_plain(&f, -EINVAL, "the common name of %s is \"%s\", an agent needs \"agent\"",
			t->cert, cn);
	fault_resolve(&f, "use agent.crt and agent.key");
	sec_report_add(report, SEC_PROBLEM_INVALID, "cert", r, &f);
}

/* Every entry of ca_cert is a trust anchor, so the server's own certificate would do. */
static bool
can_anchor_a_server(X509 *cert)
{
	char cn[260];

	return X509_check_ca(cert) != 0 || (sec_common_name(cert, cn, sizeof(cn)) == 0 &&
					    sec_component_parse(cn) == SEC_COMPONENT_SERVER);
}

static void
check_anchors(const struct cfg_transport *t, STACK_OF(X509) * anchors, struct sec_report *report)
{
	struct fault f = FAULT_INIT;
	int          r;

	for (int i = 0; i < sk_X509_num(anchors); i++)
		if (can_anchor_a_server(sk_X509_value(anchors, i)))
			return;
	r = fault_plain(&f, -EINVAL, "%s holds no CA certificate, so no server would be trusted",
			t->ca_cert);
	fault_resolve(&f, "use daosCA.crt as ca_cert");
	sec_report_add(report, SEC_PROBLEM_INVALID, "ca_cert", r, &f);
}

void
sec_agent_check(const struct cfg_transport *t, const struct sec_files *files,
		struct sec_report *report)
{
	check_name(t, files->leaf, report);
	check_anchors(t, files->ca_certs, report);
	/* The warning verifies the chain again, which an ordinary start can do without. */
	if (files->expires - time(NULL) <= (int64_t)SEC_EXPIRY_WARNING_DAYS * SECONDS_PER_DAY)
		sec_warn_of_expiry(t, files, report);
}
