/* Checks the expiry and revocation of certificates, and that all servers trust the same CAs. */
#include <stdio.h>
#include <time.h>

#include "health/health_private.h"

#define DAY_S     (24 * 60 * 60LL)
#define TLS(name) HEALTH__HOST__TLS_FAILURE__TLS_##name

#define FIX_REVOKED_SERVER                                                                         \
	FIX(RENEW_CERTIFICATES, "on these hosts, install a server certificate and key that are "   \
				"not revoked (" NAME_CERT_ISSUE "); then: " RUN_SYSTEMCTL_RELOAD   \
				". To see who revoked it: " RUN_REVOKE_LIST)
#define FIX_REVOKED_COLLECTOR                                                                      \
	FIX(RENEW_CERTIFICATES, "the server that made this report, usually the leader, needs a "   \
				"certificate and key that are not revoked (" NAME_CERT_ISSUE       \
				") and a reload. To see who revoked it: " RUN_REVOKE_LIST)
#define FIX_REVOKED_CALLER                                                                         \
	FIX(RENEW_CERTIFICATES,                                                                    \
	    "your certificate is revoked: ask an administrator for a new one (" NAME_CERT_ISSUE    \
	    "); " NAME_REVOKE " shows them who revoked it")

static const char *
kind_name(Health__Certificate__Kind kind)
{
	switch (kind) {
	case HEALTH__CERTIFICATE__KIND__SERVER:
		return "server certificate";
	case HEALTH__CERTIFICATE__KIND__CA:
		return "CA certificate";
	case HEALTH__CERTIFICATE__KIND__CLIENT:
		return "client certificate";
	default:
		return "certificate";
	}
}

/* host is NULL for a certificate of the client. */
static void
check_certificate(struct health_run *run, const Health__Host *host, const Health__Certificate *cert)
{
	int64_t               now_s   = (int64_t)(run->facts->time_ms / 1000);
	bool                  expired = cert->not_after <= now_s;
	time_t                end     = (time_t)cert->not_after;
	char                  summary[HEALTH_TEXT_SIZE], date[32] = "an unknown date";
	struct health_finding finding = {.summary = summary, .host = host};
	struct tm             utc;

	if (!str_empty(cert->error)) {
		finding.summary = cert->error;
		finding.fix =
		    cert->kind == HEALTH__CERTIFICATE__KIND__CLIENT
			? FIX(INSPECT, "clients may be refused, so on these hosts: " RUN_CERT_SHOW
				       "; and for the files' modes: " CMD(
					   "daos_server config check --with-hardware"))
			: FIX(INSPECT, "on these hosts: " RUN_CERT_SHOW);
		health_add(run, HEALTH_CERT_UNCHECKED, finding);
		return;
	}
	if (cert->not_after >= now_s + HEALTH_CERT_WARN_DAYS * DAY_S)
		return;
	if (gmtime_r(&end, &utc) != NULL)
		(void)strftime(date, sizeof(date), "%F %H:%M UTC", &utc);
	(void)snprintf(summary, sizeof(summary), "%s %s %s %s on %s", host != NULL ? "the" : "your",
		       kind_name(cert->kind), cert->path, expired ? "expired" : "expires", date);
	finding.object = date;
	if (host == NULL)
		finding.fix =
		    FIX(RENEW_CERTIFICATES,
			"where the CA is kept: " RUN_CERT_RENEW ", and then with --name for a "
			"certificate of " NAME_CERT_ISSUE "; install the new files here");
	else if (cert->kind == HEALTH__CERTIFICATE__KIND__CLIENT &&
		 !str_ends(cert->path, "/agent.crt"))
		finding.fix =
		    FIX(RENEW_CERTIFICATES,
			"no bundle has that file, so copy the renewed certificate over it, or "
			"delete it if no agent signs with it; then on these "
			"hosts: " RUN_SYSTEMCTL_RELOAD);
	else
		finding.fix =
		    FIX(RENEW_CERTIFICATES,
			"where the CA is kept: " RUN_CERT_RENEW
			"; install the new file; then on these hosts: " RUN_SYSTEMCTL_RELOAD);
	health_add(run, expired ? HEALTH_CERT_EXPIRED : HEALTH_CERT_EXPIRING, finding);
}

/* A server that fails the handshake is running. With no_answer, the peer was dmg, not the leader. */
bool
health_tls_fix(const struct health_run *run, const Health__Host *host, struct health_fix *ret)
{
	Health__Host__TlsFailure failure = host->tls_failure;

	if (failure <= TLS(NONE) && host->failure != HEALTH__HOST__FAILURE__TLS)
		return false;
	if (failure == TLS(PEER_REVOKED))
		*ret = FIX_REVOKED_SERVER;
	else if (failure == TLS(OWN_REVOKED))
		*ret = run->facts->no_answer ? FIX_REVOKED_CALLER : FIX_REVOKED_COLLECTOR;
	else if (!run->facts->no_answer)
		*ret = FIX(INSPECT, "on these hosts: " RUN_CERT_SHOW
				    "; check their clocks and allow_insecure");
	else if (failure == TLS(OWN_UNTRUSTED))
		*ret = FIX(
		    RENEW_CERTIFICATES,
		    "your certificate was issued by a CA that the servers do not trust; install a "
		    "certificate and key of their CA here (docs/certificates.md)");
	else if (failure == TLS(PEER_UNTRUSTED))
		*ret = FIX(INSPECT,
			   "the servers' certificate was issued by a CA that this host does not "
			   "trust; check hostlist. If the system's CA was replaced, "
			   "install its new admin.bundle here (docs/certificates.md)");
	else
		*ret = FIX(INSPECT, "on the servers: " RUN_CERT_SHOW
				    "; compare their clocks and allow_insecure with this host's. "
				    "Upstream's server lacks that command: check the files that "
				    "transport_config names instead");
	return true;
}

static void
check_revoked(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	struct health_finding finding = {.host = host};

	if (facts->certificate_revoked) {
		finding.summary = "the server's certificate is revoked, so other servers refuse it";
		finding.fix     = FIX_REVOKED_SERVER;
		finding.kind    = HEALTH_KIND_SERVER_REVOKED;
		health_add(run, HEALTH_CERT_REVOKED, finding);
	}
	if (facts->agents_revoked) {
		finding.kind = HEALTH_KIND_AGENTS_REVOKED;
		finding.summary =
		    "all agent certificates in client_cert_dir are revoked, so clients "
		    "cannot open pools";
		finding.fix = FIX(
		    RENEW_CERTIFICATES,
		    "where the CA is kept: " RUN_CERT_ISSUE_AGENT
		    "; copy NAME.crt into client_cert_dir on these hosts; install it with its key "
		    "on the client hosts and reload daos_agent. After a mistake: " RUN_REVOKE_UNDO);
		health_add(run, HEALTH_CERT_REVOKED, finding);
	}
}

/* 0 if the host did not report it. */
static uint32_t
ca_digest(const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	return facts != NULL ? facts->ca_digest : 0;
}

/* Each set of CAs gets a line: even the majority may be the hosts that missed a change. */
static void
check_trusted_cas(struct health_run *run)
{
	const Health__SystemFacts *facts = run->facts;
	uint32_t                   first = 0;
	bool                       mixed = false;
	char                       summary[HEALTH_TEXT_SIZE], set[16];

	for (size_t i = 0; i < facts->n_hosts; i++) {
		uint32_t digest = ca_digest(facts->hosts[i]);

		first = first ?: digest;
		mixed = mixed || (digest != 0 && digest != first);
	}
	for (size_t i = 0; mixed && i < facts->n_hosts; i++) {
		const Health__Host *host = facts->hosts[i];

		if (ca_digest(host) == 0)
			continue;
		(void)snprintf(set, sizeof(set), "%08x", host->facts->ca_digest);
		(void)snprintf(summary, sizeof(summary),
			       "the servers trust different CAs; these have loaded %u (set %s)",
			       host->facts->ca_count, set);
		health_add(
		    run, HEALTH_CERT_CA_MIXED,
		    (struct health_finding){.summary = summary,
					    .object  = set,
					    .host    = host,
					    .fix     = FIX(RENEW_CERTIFICATES,
							   "install the same ca_cert on all servers; "
							       "then on them: " RUN_SYSTEMCTL_RELOAD)});
	}
}

void
health_check_certificates(struct health_run *run)
{
	const Health__SystemFacts *facts = run->facts;

	for (size_t i = 0; i < facts->n_client_certificates; i++)
		check_certificate(run, NULL, facts->client_certificates[i]);
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__HostFacts *host = health_host_facts(facts->hosts[i]);

		for (size_t k = 0; host != NULL && k < host->n_certificates; k++)
			check_certificate(run, facts->hosts[i], host->certificates[k]);
		if (host != NULL)
			check_revoked(run, facts->hosts[i], host);
	}
	check_trusted_cas(run);
}
