/* Lists the ranks of a system, then stores a value in pool tank and reads it back. */
#include <daos_control/system.h>
#include <daos_embedded/kv.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static int
list_ranks(const char *config)
{
	const struct daosctl_options          options   = {.config_path = config};
	const struct daosctl_system_query_req all_ranks = {0};
	struct daosctl_system_query_resp      resp;
	struct daosctl_error                  error;
	struct daosctl                       *control = NULL;
	int                                   r       = daosctl_new(&options, &control, &error);

	if (r == 0)
		r = daosctl_system_query(control, &all_ranks, &resp, &error);
	if (r == 0) {
		for (size_t i = 0; i < resp.n_members; i++)
			printf("rank %u: %s\n", resp.members[i].rank,
			       daosctl_member_state_name(resp.members[i].state));
		daosctl_system_query_resp_fini(&resp);
	} else {
		(void)fprintf(stderr, "%s\n", error.text);
	}
	daosctl_free(control);
	return r;
}

static int
put_and_get(const char *config)
{
	const struct daos_kv_options options = {.config_path = config};
	struct daos_kv_system       *sys     = NULL;
	struct daos_kv_pool         *pool    = NULL;
	struct daos_kv_cont         *cont    = NULL;
	struct daos_kv_error         error;
	void                        *value = NULL;
	size_t                       len   = 0;
	int                          r     = daos_kv_system_open(&options, &sys, &error);

	if (r == 0)
		r = daos_kv_pool_connect(sys, "tank", true, &pool, &error);
	if (r == 0)
		r = daos_kv_cont_open(pool, "box", true, &cont, &error);
	if (r == 0)
		r = daos_kv_put(cont, "greeting", 8, "hello", 5, &error);
	if (r == 0)
		r = daos_kv_get(cont, "greeting", 8, &value, &len, &error);
	if (r == 0)
		printf("greeting: %.*s\n", (int)len, (const char *)value);
	else
		(void)fprintf(stderr, "%s\n", error.text);
	free(value);
	daos_kv_cont_close(cont);
	daos_kv_pool_disconnect(pool);
	daos_kv_system_close(sys);
	return r;
}

/* usage: example [ADMIN_CONFIG [AGENT_CONFIG]] */
int
main(int argc, char **argv)
{
	(void)signal(SIGPIPE, SIG_IGN);
	if (list_ranks(argc > 1 ? argv[1] : NULL) != 0)
		return EXIT_FAILURE;
	return put_and_get(argc > 2 ? argv[2] : NULL) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
