/*
 * Connects to a name with several addresses, in the manner of RFC 8305: the next attempt starts
 * when one fails or after a short delay, and earlier attempts continue.
 *
 * The owner is a connection that never connects; it holds the calls and their deadlines. The first
 * attempt that receives the server's HTTP/2 settings takes them over, so no call is sent twice.
 */
#include <stdio.h>

#include "client_private.h"

#define ATTEMPT_DELAY_MS  250
#define NO_FILES_DELAY_MS 10

struct rpc_race {
	struct rpc_addresses   addresses;
	struct rpc_connection *attempts[RPC_ADDRESSES_MAX];
	size_t                 n_started, n_failed;
	uint64_t               next_ms;
	/* The most informative failure so far. */
	int              priority;
	enum rpc_failure failure;
	char             reason[RPC_REASON_MAX];

	enum rpc_tls_failure tls_failure;
};

static void
schedule(struct rpc_connection *owner, uint64_t delay_ms)
{
	owner->race->next_ms = rpc_now_ms() + delay_ms;
	rpc_wire_arm(&owner->wire, owner->race->next_ms);
}

void
rpc_race_start(struct rpc_connection *owner, const struct rpc_addresses *addresses)
{
	owner->race = calloc(1, sizeof(*owner->race));
	if (owner->race == NULL) {
		rpc_connection_fail(owner, RPC_FAILURE_OTHER, "out of memory");
		return;
	}
	owner->race->addresses = *addresses;
	rpc_race_advance(owner);
}

void
rpc_race_advance(struct rpc_connection *owner)
{
	struct rpc_race       *race  = owner->race;
	SSL                   *ssl   = owner->wire.ssl;
	size_t                 index = race->n_started;
	struct rpc_connection *attempt;

	if (index == race->addresses.n)
		return;
	if (rpc_now_ms() < race->next_ms) {
		rpc_wire_arm(&owner->wire, race->next_ms);
		return;
	}
	attempt = rpc_connection_new(owner->ch, ssl != NULL ? SSL_get_SSL_CTX(ssl) : NULL);
	if (attempt == NULL) {
		rpc_connection_fail(owner, RPC_FAILURE_OTHER, "out of memory");
		return;
	}
	attempt->race_owner     = owner;
	attempt->connect_due_ms = owner->connect_due_ms;
	rpc_wire_arm(&attempt->wire, attempt->connect_due_ms);
	race->attempts[race->n_started++] = attempt;
	schedule(owner, ATTEMPT_DELAY_MS);
	rpc_dial_connect(&attempt->dial, &race->addresses.v[index].any);
}

struct rpc_connection *
rpc_race_leave(struct rpc_connection *attempt)
{
	struct rpc_connection *owner = TAKE_PTR(attempt->race_owner);

	for (size_t i = 0; i < owner->race->n_started; i++)
		if (owner->race->attempts[i] == attempt)
			owner->race->attempts[i] = NULL;
	return owner;
}

/* The further an attempt got, the more its failure says about the host. */
static int
priority_of(const struct rpc_connection *attempt, enum rpc_failure failure)
{
	if (attempt->wire.state != RPC_WIRE_NEW)
		return 4;
	if (failure == RPC_FAILURE_REFUSED)
		return 3;
	return failure == RPC_FAILURE_TIMED_OUT ? 2 : 1;
}

void
rpc_race_attempt_failed(struct rpc_connection *attempt, enum rpc_failure failure,
			const char *reason)
{
	struct rpc_connection *owner    = rpc_race_leave(attempt);
	struct rpc_race       *race     = owner->race;
	int                    priority = priority_of(attempt, failure);

	/* socket() fails synchronously, so this is the latest attempt. */
	if (failure == RPC_FAILURE_NO_FILES && rpc_now_ms() < owner->connect_due_ms) {
		race->n_started--;
		schedule(owner, NO_FILES_DELAY_MS);
		return;
	}
	if (priority > race->priority) {
		race->priority = priority;
		race->failure  = failure;
		(void)snprintf(race->reason, sizeof(race->reason), "%s", reason);
		race->tls_failure = attempt->wire.tls_failure;
	}
	if (++race->n_failed < race->addresses.n) {
		schedule(owner, 0);
		return;
	}
	owner->wire.tls_failure = race->tls_failure;
	rpc_connection_fail(owner, race->failure, race->reason);
}

void
rpc_race_stop(struct rpc_connection *owner)
{
	struct rpc_race *race = TAKE_PTR(owner->race);

	for (size_t i = 0; race != NULL && i < race->n_started; i++) {
		if (race->attempts[i] == NULL)
			continue;
		race->attempts[i]->race_owner = NULL;
		rpc_wire_close(&race->attempts[i]->wire);
	}
	free(race);
}
