/* Checks the expiry of the servers' certificates and of the client's own. */
#include <stdio.h>
#include <time.h>

#include "health/health_private.h"

#define DAY_S (24 * 60 * 60LL)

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
		finding.fix     = "on these hosts: daos_server cert show";
		health_add(run, HEALTH_CERT_UNCHECKED, finding);
		return;
	}
	if (cert->not_after >= now_s + HEALTH_CERT_WARN_DAYS * DAY_S)
		return;
	if (gmtime_r(&end, &utc) != NULL)
		(void)strftime(date, sizeof(date), "%F %H:%M UTC", &utc);
	(void)snprintf(summary, sizeof(summary), "%s %s %s %s on %s", host != NULL ? "the" : "your",
		       kind_name(cert->kind), cert->path, expired ? "expired" : "expires", date);
	finding.fix = host != NULL ? "daos_server cert renew CA_DIR; install the new file; then on "
				     "these hosts: systemctl reload daos_server"
				   : "daos_server cert renew CA_DIR; install the new file here";
	health_add(run, expired ? HEALTH_CERT_EXPIRED : HEALTH_CERT_EXPIRING, finding);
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
	}
}
