/* Revoked certificates and differing CAs on three made-up hosts. */
#include "health/health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define HOSTS 3

static Health__SystemFacts  facts;
static Health__Host         hosts[HOSTS], *host_list[HOSTS];
static Health__HostFacts    host_facts[HOSTS];
static struct health_report report;

static int
setup(void **state)
{
	static const char *const addresses[HOSTS] = {"a:10001", "b:10001", "c:10001"};

	health__system_facts__init(&facts);
	facts.hosts   = host_list;
	facts.n_hosts = HOSTS;
	for (size_t i = 0; i < HOSTS; i++) {
		health__host__init(&hosts[i]);
		health__host_facts__init(&host_facts[i]);
		host_list[i]     = &hosts[i];
		hosts[i].address = TEXT(addresses[i]);
		hosts[i].role    = HEALTH__HOST__ROLE__VOTER;
		hosts[i].contact = HEALTH__HOST__CONTACT__ANSWERED;
		hosts[i].facts   = &host_facts[i];
	}
	return 0;
}

static int
teardown(void **state)
{
	health_report_fini(&report);
	return 0;
}

/* The number of problems of a check whose fix contains the text. */
static unsigned
count(enum health_check check, const char *fix)
{
	unsigned n = 0;

	health_report_fini(&report);
	assert_int_equal(health_evaluate(&facts, &report), 0);
	vec_foreach (&report.problems, p)
		n += strcmp(p->id, health_check_id(check)) == 0 && strstr(p->fix, fix) != NULL;
	return n;
}

static void
only_reported_cas_are_compared(void **state)
{
	host_facts[1].ca_digest = host_facts[2].ca_digest = 7;
	assert_int_equal(count(HEALTH_CERT_CA_MIXED, ""), 0);
	host_facts[2].ca_digest = 8;
	assert_int_equal(count(HEALTH_CERT_CA_MIXED, "reload"), 2);
}

static void
revoked_certificates_in_use_are_errors(void **state)
{
	assert_int_equal(count(HEALTH_CERT_REVOKED, ""), 0);
	host_facts[0].agents_revoked      = true;
	host_facts[1].certificate_revoked = true;
	assert_int_equal(count(HEALTH_CERT_REVOKED, "--role agent"), 1);
	assert_int_equal(count(HEALTH_CERT_REVOKED, "server certificate"), 1);
}

static void
the_fix_names_whose_certificate_is_revoked(void **state)
{
	hosts[2].contact     = HEALTH__HOST__CONTACT__UNREACHABLE;
	hosts[2].failure     = HEALTH__HOST__FAILURE__TLS;
	hosts[2].facts       = NULL;
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_OTHER;
	assert_int_equal(count(HEALTH_SERVER_UNREACHABLE, "clocks"), 1);
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_PEER_REVOKED;
	assert_int_equal(
	    count(HEALTH_SERVER_UNREACHABLE, "on these hosts, install a server certificate"), 1);
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_OWN_REVOKED;
	assert_int_equal(count(HEALTH_SERVER_UNREACHABLE, "the leader"), 1);
	facts.no_answer = true;
	assert_int_equal(count(HEALTH_SYSTEM_UNREACHABLE, "your certificate is revoked"), 1);
}

static void
a_host_without_a_route_may_have_a_firewall(void **state)
{
	hosts[2].contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	hosts[2].failure = HEALTH__HOST__FAILURE__NO_ROUTE;
	hosts[2].facts   = NULL;
	hosts[2].error   = TEXT("there is no route to the host");
	assert_int_equal(count(HEALTH_SERVER_UNREACHABLE, "firewall"), 1);
}

static void
servers_that_refuse_a_handshake_need_no_start(void **state)
{
	hosts[2].contact     = HEALTH__HOST__CONTACT__UNREACHABLE;
	hosts[2].failure     = HEALTH__HOST__FAILURE__TLS;
	hosts[2].facts       = NULL;
	facts.no_answer      = true;
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_OWN_UNTRUSTED;
	assert_int_equal(count(HEALTH_SYSTEM_UNREACHABLE, "that the servers do not trust"), 1);
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_PEER_UNTRUSTED;
	assert_int_equal(count(HEALTH_SYSTEM_UNREACHABLE, "that this host does not trust"), 1);
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_OTHER;
	assert_int_equal(count(HEALTH_SYSTEM_UNREACHABLE, "clocks"), 1);
}

static void
the_kind_of_a_failure_counts_and_not_its_words(void **state)
{
	hosts[2].contact     = HEALTH__HOST__CONTACT__UNREACHABLE;
	hosts[2].facts       = NULL;
	hosts[2].error       = TEXT("cannot resolve revoked-rack.example");
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_NONE;
	assert_int_equal(count(HEALTH_SERVER_UNREACHABLE, "systemctl status"), 1);
	hosts[2].error       = TEXT("some new wording");
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_OWN_REVOKED;
	assert_int_equal(count(HEALTH_SERVER_UNREACHABLE, "the leader"), 1);
	facts.no_answer      = true;
	hosts[2].tls_failure = HEALTH__HOST__TLS_FAILURE__TLS_PEER_UNTRUSTED;
	assert_int_equal(count(HEALTH_SYSTEM_UNREACHABLE, "that this host does not trust"), 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(only_reported_cas_are_compared, setup, teardown),
	    cmocka_unit_test_setup_teardown(revoked_certificates_in_use_are_errors, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(the_fix_names_whose_certificate_is_revoked, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(a_host_without_a_route_may_have_a_firewall, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(servers_that_refuse_a_handshake_need_no_start, setup,
					    teardown),
	    cmocka_unit_test_setup_teardown(the_kind_of_a_failure_counts_and_not_its_words, setup,
					    teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
