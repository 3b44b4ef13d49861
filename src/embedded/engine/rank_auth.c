/* The fabric does the signing. Lines of level CRIT also reach the server's log. */
#include "engine/rank_auth.h"

#include <string.h>

#include "engine/elog.h"
#include "engine/engine_private.h"

static void
log_rejection(enum fab_rejection why, const char *from, void *arg)
{
	if (why == FAB_REJECT_FOREIGN)
		eng_log(server, CRIT,
			"a client with another protocol, such as libdaos, reached the embedded "
			"engine, which serves only daos_kv and libdaos_embedded; for libdaos set "
			"engine_path to upstream's daos_engine");
	else if (why == FAB_REJECT_WRONG_KEY)
		eng_log(server, CRIT,
			"dropped a message from %s: its rank key is not this engine's; if it is a "
			"rank of this system, restart both ranks safely (docs/maintenance.md)",
			from);
	else
		eng_log(server, CRIT,
			"refused a request from %s: it is not signed with the rank key", from);
}

void
eng_auth_open(struct engine *e)
{
	fab_node_await_key(e->fabric);
	fab_node_on_rejection(e->fabric, log_rejection, NULL);
}

void
eng_auth_set_key(struct engine *e, const struct rank_key *key)
{
	int r = 0;

	if (key->s[0] == '\0')
		eng_log(server, ERROR,
			"the server supplied no rank key: messages between ranks are not "
			"authenticated");
	else
		r = rank_key_save(e->state_dir, key);
	if (r < 0)
		eng_log(server, WARN, "cannot keep a copy of the rank key in %s/daos_sys: %s",
			e->state_dir, strerror(-r));
	fab_node_set_key(e->fabric, key->s, strlen(key->s));
}
