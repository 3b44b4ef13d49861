/* The state is one protobuf message in a memfd, so it needs no disk space and leaves no file. */
#include "server/daemon/handover.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/crc.h"
#include "common/message_bytes.h"
#include "config/compare.h"
#include "server/db/handover.h"
#include "server/engines/handover.h"
#include "server/eventlog/handover.h"
#include "server/health/handover.h"

#define STATE_MAX_BYTES (16 * MIB) /* each engine can have a configuration of its own */

/* checksum may be NULL. */
static int
write_message(const Handover__State *state, uint32_t *checksum)
{
	size_t                    size;
	_cleanup_(freep) uint8_t *data = message_pack(&state->base, &size);
	_cleanup_(closep) int     fd   = -EBADF;

	if (data == NULL)
		return -ENOMEM;
	if (checksum != NULL) {
		uint32_t before = *checksum;

		*checksum = crc32c(0, data, size);
		if (before != 0 && before == *checksum)
			return -EALREADY;
	}
	fd = memfd_create("daos_server-state", MFD_CLOEXEC);
	if (fd < 0)
		return -errno;
	return write(fd, data, size) == (ssize_t)size ? TAKE_FD(fd) : -ENOSPC;
}

/* The oldest version that can hold the state, so that the way back stays open. */
static uint32_t
needed_version(const struct srv_engines_saved *saved)
{
	for (size_t i = 0; i < saved->n; i++)
		if (saved->list[i]->phase == HANDOVER__ENGINE__PHASE__JOINING)
			return 2;
	return 1;
}

/* The message and what it points to. */
struct draft {
	Handover__State          state;
	Handover__Identity       identity;
	Handover__Database       database;
	struct srv_engines_saved engines;
	char                   **aliases; /* the replicas, then the addresses */
};

static void
draft_fini(struct draft *d)
{
	srv_engines_saved_fini(&d->engines);
	free((void *)d->aliases);
}

static int
draft_addresses(struct draft *d, const struct srv_net *net)
{
	Handover__Identity *id = &d->identity;
	size_t              n  = net->aliases.n;

	d->aliases = (char **)calloc((2 * n) + 1, sizeof(*d->aliases));
	if (d->aliases == NULL)
		return -ENOMEM;
	id->control_address  = (char *)net->control_addr;
	id->replica_address  = (char *)net->replica_addr;
	id->bind_ip          = (char *)net->bind_ip;
	id->replicas         = net->configured.v;
	id->n_replicas       = net->configured.n;
	id->alias_replicas   = d->aliases;
	id->alias_ips        = d->aliases + n;
	id->n_alias_replicas = n;
	id->n_alias_ips      = n;
	for (size_t i = 0; i < n; i++) {
		id->alias_replicas[i] = net->aliases.v[i].replica;
		id->alias_ips[i]      = net->aliases.v[i].ip;
	}
	return 0;
}

static int
draft_init(struct draft *d, const struct srv_opts *opts, const struct srv_host *host,
	   const struct srv_modules *modules)
{
	Handover__State *state = &d->state;

	*d                       = (struct draft){.state    = HANDOVER__STATE__INIT,
						  .identity = HANDOVER__IDENTITY__INIT,
						  .database = HANDOVER__DATABASE__INIT};
	d->identity.fault_domain = host->fault_domain;
	state->program           = (char *)opts->program;
	state->executable        = (char *)opts->executable;
	state->config_path       = host->cfg->path;
	state->config_text.data  = (uint8_t *)cfg_server_text(host->cfg, &state->config_text.len);
	state->identity          = &d->identity;
	state->database          = &d->database;
	state->engines           = d->engines.list;
	state->n_engines         = har_harness_count(srv_engines_harness(modules->engines));
	srv_eventlog_save(modules->eventlog, state);
	srv_health_save(modules->health, state);
	return draft_addresses(d, &host->net) ?: srv_engines_save(modules->engines, &d->engines);
}

int
srv_handover_write(const struct srv_opts *opts, const struct srv_host *host,
		   const struct srv_modules *modules, const Handover__Database *database)
{
	struct draft d;
	int          r = draft_init(&d, opts, host, modules);

	d.database      = *database;
	d.state.version = needed_version(&d.engines);
	if (r == 0)
		r = write_message(&d.state, NULL);
	draft_fini(&d);
	return r;
}

/*
 * An interrupted format may leave the storage in any state. The engines that are down then examine
 * it as after a restart, and the database waits for engine 0.
 */
static void
adapt_to_crash(struct draft *d, const struct srv_modules *modules, bool again)
{
	const struct har_harness *harness    = srv_engines_harness(modules->engines);
	bool                      formatting = srv_ctl_is_formatting(modules->ctl);

	d->state.start_anew = again || !har_harness_is_started(harness);
	if (!d->state.start_anew)
		srv_db_save(modules->database, &d->database);
	d->database.applied_index = 0; /* it is not used, and changes often */
	if (again)
		d->state.n_events = 0;
	for (size_t i = 0; i < d->engines.n; i++) {
		Handover__Engine *e = d->engines.list[i];

		har_saved_for_crash(har_harness_get(harness, i), &d->engines.instances[i]);
		if (d->state.start_anew) {
			e->phase           = HANDOVER__ENGINE__PHASE__STOPPED;
			e->start_requested = false;
		} else if (formatting && e->phase == HANDOVER__ENGINE__PHASE__STOPPED) {
			e->start_requested = true;
			if (i == 0)
				d->database.mounted = d->database.serving = d->database.retired =
				    false;
		}
	}
}

int
srv_handover_write_checkpoint(const struct srv_opts *opts, const struct srv_host *host,
			      const struct srv_modules *modules, bool again, uint32_t *checksum)
{
	struct draft d;
	int          r = draft_init(&d, opts, host, modules);

	d.state.version = SRV_HANDOVER_VERSION;
	if (r == 0) {
		adapt_to_crash(&d, modules, again);
		r = write_message(&d.state, checksum);
	}
	draft_fini(&d);
	return r;
}

static bool
is_complete(const Handover__State *state)
{
	for (size_t i = 0; i < state->n_engines; i++) {
		const Handover__Engine *e = state->engines[i];

		if (e->restart == NULL || (unsigned)e->phase > HANDOVER__ENGINE__PHASE__JOINING)
			return false;
		if (e->phase >= HANDOVER__ENGINE__PHASE__READY &&
		    (e->process == NULL || e->process->ready == NULL || e->process->pid <= 0))
			return false;
	}
	return state->version > 0 && state->identity != NULL && state->database != NULL &&
	       !str_empty(state->program);
}

static Handover__State *
read_message(int fd)
{
	_cleanup_(freep) uint8_t *data = NULL;
	struct stat               st;

	if (fstat(fd, &st) != 0 || st.st_size <= 0 || (size_t)st.st_size > STATE_MAX_BYTES)
		return NULL;
	data = malloc((size_t)st.st_size);
	if (data == NULL || pread(fd, data, (size_t)st.st_size, 0) != st.st_size)
		return NULL;
	return handover__state__unpack(NULL, (size_t)st.st_size, data);
}

int
srv_handover_read(int fd, Handover__State **ret, struct fault *f)
{
	Handover__State *state = read_message(fd);
	int              r     = 0;

	if (state != NULL && state->version > SRV_HANDOVER_VERSION) {
		r = fault_plain(f, -EPROTO,
				"the running server hands over its state in version %u, but this "
				"program reads only up to version %d",
				state->version, SRV_HANDOVER_VERSION);
		fault_resolve(f, "to go back to this release, restart daos_server in maintenance "
				 "(docs/maintenance.md)");
	} else if (state == NULL || !is_complete(state)) {
		r = fault_plain(f, -EBADMSG, "the state of the running server cannot be read");
	}
	if (r == 0)
		*ret = state;
	else if (state != NULL)
		handover__state__free_unpacked(state, NULL);
	return r;
}

int
srv_handover_restore_net(const Handover__State *state, struct srv_net *net)
{
	const Handover__Identity *id = state->identity;

	(void)snprintf(net->bind_ip, sizeof(net->bind_ip), "%s", id->bind_ip);
	(void)snprintf(net->control_addr, sizeof(net->control_addr), "%s", id->control_address);
	(void)snprintf(net->replica_addr, sizeof(net->replica_addr), "%s", id->replica_address);
	net->is_replica   = !str_empty(net->replica_addr);
	net->is_bootstrap = id->n_replicas > 0 && str_eq(id->replicas[0], net->replica_addr);
	for (size_t i = 0; i < id->n_replicas; i++) {
		char *copy = strdup(id->replicas[i]);

		if (vec_push_take(&net->configured, copy) < 0)
			return -ENOMEM;
	}
	for (size_t i = 0; i < MIN(id->n_alias_replicas, id->n_alias_ips); i++) {
		struct srv_alias alias;

		(void)snprintf(alias.replica, sizeof(alias.replica), "%s", id->alias_replicas[i]);
		(void)snprintf(alias.ip, sizeof(alias.ip), "%s", id->alias_ips[i]);
		if (vec_push(&net->aliases, alias) < 0)
			return -ENOMEM;
	}
	return srv_net_learn_replicas(net, NULL, 0);
}

int
srv_handover_check_identity(const Handover__State *state, const struct srv_host *host,
			    struct fault *f)
{
	const struct {
		const char *what, *before, *now;
	} facts[] = {
	    {"replica address", state->identity->replica_address, host->net.replica_addr},
	    {"address", state->identity->control_address, host->net.control_addr},
	    {"fault domain", state->identity->fault_domain, host->fault_domain},
	};

	for (size_t i = 0; i < ARRAY_SIZE(facts); i++) {
		if (str_eq(facts[i].before, facts[i].now))
			continue;
		(void)fault_plain(f, -EINVAL,
				  "the %s of this host would change from \"%s\" to \"%s\"",
				  facts[i].what, facts[i].before, facts[i].now);
		fault_resolve(
		    f,
		    "undo the change, or restart daos_server in maintenance (docs/maintenance.md)");
		return -EINVAL;
	}
	return 0;
}
