/*
 * Names in place of addresses in texts for people.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <netdb.h>

#include "common/host_names.h"
#include "common/marks.h"

static void
resolve(const char *name, const char *ip)
{
	struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(ip)};

	host_names_resolved(name, &(struct addrinfo){.ai_family = AF_INET, .ai_addr = (void *)&to});
}

static void
expect(const char *text, const char *named)
{
	_cleanup_(freep) char *got = host_names_text(text);

	assert_string_equal(got, named != NULL ? named : text);
}

static int
three_hosts(void **state)
{
	host_names_enable(10001, NULL, NULL);
	resolve("host3.example.org", "10.0.0.3");
	resolve("host3", "10.0.0.3");
	resolve("host4", "10.0.0.4");
	resolve("host5", "10.0.0.5");
	return 0;
}

static int
disable(void **state)
{
	host_names_disable();
	return 0;
}

static void
addresses_and_sets_get_names(void **state)
{
	expect("", NULL);
	expect("10.0.0.3:10001", "host3");
	expect("start daos_server on 10.0.0.3:10001.", "start daos_server on host3.");
	expect("(hosts 10.0.0.[3-5]:10001): down", "(hosts host[3-5]): down");
	expect("10.0.0.3:10001,10.0.0.4:10001, 10.0.0.5:10001", "host[3-4], host5");
	expect("10.0.0.[3,5-6]:10001", "10.0.0.6:10001,host[3,5]");
	expect("10.0.0.3:10002", "host3:10002");
	expect("dmg: 10.0.0.3:10001 refused", "dmg: host3 refused");
}

static void
other_uses_of_an_address_stay(void **state)
{
	static const char *const texts[] = {
	    "10.0.0.30:10001",
	    "110.0.0.3:10001",
	    "1.10.0.0.3:10001",
	    "10.0.0.3",
	    "10.0.0.3:",
	    "10.0.0.[3",
	    "10.0.0.[5-3]:10001",
	    "ofi+tcp://10.0.0.3:10001",
	    "its control address " VERBATIM("10.0.0.3:10001") " differs",
	    "10.0.0.3:10001 is lost; run dmg system replica remove 10.0.0.3:10001",
	    "host3 (10.0.0.3:10001)",
	    "set mgmt_svc_replicas: [10.0.0.3:10001, 10.0.0.4:10001, 10.0.0.5:10001]; then",
	};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		expect(texts[i], NULL);
}

#define EXIT(hosts) CMD("dmg system maintenance exit " MARK_HOSTS hosts)

static void
commands_get_only_names_that_dmg_resolves(void **state)
{
	host_names_reported("10.0.0.6:10001", "host6");
	expect("10.0.0.6:10001 is down: " EXIT("10.0.0.6:10001"),
	       "host6 is down: " EXIT("10.0.0.6:10001"));
	expect(EXIT("10.0.0.3:10001") " frees 10.0.0.6:10001", EXIT("host3") " frees host6");
	expect(EXIT("10.0.0.[3-4]:10001"), EXIT("'host[3-4]'"));
	expect(EXIT("'10.0.0.[3-4]:10001'"), EXIT("'host[3-4]'"));
	expect(CMD("dmg system replica remove 10.0.0.3:10001"), NULL);
	expect(CMD("dmg -l " MARK_HOSTS "host3 system stop --rank-hosts 10.0.0.3:10001"), NULL);
	expect(CMD("dmg system set-address 10.0.0.3:10001 10.0.0.4:10001"), NULL);
	expect("dmg system query\n10.0.0.6:10001", "dmg system query\nhost6");
}

static void
a_name_must_mean_one_host(void **state)
{
	resolve("replicas", "10.0.1.1");
	resolve("replicas", "10.0.1.2");
	resolve("localhost", "10.0.1.3");
	host_names_reported("10.0.1.4:10001", "clone");
	host_names_reported("10.0.1.5:10001", "clone");
	host_names_reported("10.0.1.6:10001", "host3");
	host_names_reported("10.0.1.7:10001", "old");
	host_names_reported("10.0.1.7:10001", "new");
	host_names_reported("10.0.1.8:10001", "a;b\033");
	expect("10.0.1.[1-8]:10001", NULL);
	expect("10.0.0.3:10001", "host3");
}

static void
a_listed_address_is_what_the_administrator_uses(void **state)
{
	host_names_listed("10.0.0.6:10001");
	host_names_reported("10.0.0.6:10001", "host6");
	host_names_reported("127.0.0.1:10001", "laptop");
	expect("10.0.0.6:10001 and 127.0.0.1:10001", NULL);
}

static void
two_servers_of_a_host_keep_their_ports(void **state)
{
	host_names_reported("10.0.0.3:10002", NULL);
	expect("10.0.0.3:10001", "host3:10001");
}

static void
complete(void *arg)
{
	++*(int *)arg;
	resolve("host3", "10.0.0.3");
}

static void
lookups_wait_until_a_text_needs_them(void **state)
{
	int calls = 0;

	resolve("host4", "10.0.0.4");
	expect("10.0.0.4:10001", NULL);
	host_names_enable(10001, complete, &calls);
	expect("all is well", NULL);
	assert_int_equal(calls, 0);
	expect("10.0.0.3:10001 and 10.0.0.4:10001", "host3 and 10.0.0.4:10001");
	assert_int_equal(calls, 1);
}

#define WITH_HOSTS(test) cmocka_unit_test_setup_teardown(test, three_hosts, disable)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    WITH_HOSTS(addresses_and_sets_get_names),
	    WITH_HOSTS(other_uses_of_an_address_stay),
	    WITH_HOSTS(commands_get_only_names_that_dmg_resolves),
	    WITH_HOSTS(a_name_must_mean_one_host),
	    WITH_HOSTS(a_listed_address_is_what_the_administrator_uses),
	    WITH_HOSTS(two_servers_of_a_host_keep_their_ports),
	    cmocka_unit_test_teardown(lookups_wait_until_a_text_needs_them, disable),
	};

	marks_enable(true);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
