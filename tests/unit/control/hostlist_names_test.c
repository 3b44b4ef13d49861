/* The lookup of the host list. getaddrinfo() is mocked: hostN is 10.0.0.N, and "hang" blocks. */
#include "control/hostlist_names.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <netdb.h>
#include <pthread.h>
#include <string.h>

#include "common/host_names.h"
#include "config/config.h"
#include "control/control_private.h"

#define TRIES 100 /* a loaded machine may miss the time for the lookups */

static pthread_rwlock_t resolver_lock = PTHREAD_RWLOCK_INITIALIZER;

int
getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
	    struct addrinfo **pai)
{
	struct {
		struct addrinfo    info;
		struct sockaddr_in to;
	}       *a;
	uint32_t n;

	if (!str_starts(name, "host") || str_to_u32(name + strlen("host"), 10, &n) != 0) {
		pthread_rwlock_rdlock(&resolver_lock);
		pthread_rwlock_unlock(&resolver_lock);
		return EAI_AGAIN;
	}
	a = calloc(1, sizeof(*a));
	if (a == NULL)
		return EAI_MEMORY;
	a->to.sin_addr.s_addr = htonl(0x0A000000 + n);
	a->info = (struct addrinfo){.ai_family = AF_INET, .ai_addr = (struct sockaddr *)&a->to};
	*pai    = &a->info;
	return 0;
}

void
freeaddrinfo(struct addrinfo *ai)
{
	free(ai);
}

static void
a_name_that_hangs_does_not_cost_the_others_theirs(void **state)
{
	static char        hang[] = "hang", hosts[] = "host[3-4]", address[] = "10.0.0.5";
	char              *list[]   = {hang, hosts, address};
	const char        *expected = "10.0.0.5:10001,host[3-4]";
	struct cfg_control cfg  = {.port = 10001, .hostlist = {.v = list, .n = ARRAY_SIZE(list)}};
	char              *text = NULL;

	pthread_rwlock_wrlock(&resolver_lock);
	for (int i = 0; i < TRIES && (text == NULL || !str_eq(text, expected)); i++) {
		ctl_use_host_names(&(struct daosctl){.cfg = &cfg});
		host_names_reported("10.0.0.5:10001", "host5");
		free(text);
		text = host_names_text("10.0.0.[3-5]:10001");
	}
	pthread_rwlock_unlock(&resolver_lock);
	assert_string_equal(text, expected);
	free(text);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_name_that_hangs_does_not_cost_the_others_theirs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
