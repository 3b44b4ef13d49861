/*
 * A host whose engine was refused may be neither a replica nor a member's. The leader keeps its
 * address for as long as it checks in, so that health asks it too.
 */
#include <stdio.h>

#include "server/discovery/discovery_private.h"

#define REFUSED_HOSTS_MAX 256
#define KEEP_MS           (3 * SRV_REFUSED_CHECK_IN_MS)

static void
drop_expired(struct srv_discovery *s)
{
	for (size_t i = s->refused.n; i-- > 0;)
		if (s->refused.v[i].until_ms <= loop_now_ms(s->loop))
			vec_remove(&s->refused, i);
}

void
srv_refused_note(struct srv_discovery *s, const char *address)
{
	struct srv_refused_host fresh = {.until_ms = loop_now_ms(s->loop) + KEEP_MS};

	drop_expired(s);
	vec_foreach (&s->refused, host) {
		if (str_eq(host->address, address)) {
			host->until_ms = fresh.until_ms;
			return;
		}
	}
	(void)snprintf(fresh.address, sizeof(fresh.address), "%s", address);
	if (s->refused.n < REFUSED_HOSTS_MAX)
		(void)vec_push(&s->refused, fresh); /* the host checks in again */
}

const char *
srv_discovery_refused_host(struct srv_discovery *s, size_t idx)
{
	if (idx == 0)
		drop_expired(s);
	return idx < s->refused.n ? s->refused.v[idx].address : NULL;
}
