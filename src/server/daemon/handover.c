/* The state is one protobuf message in a memfd, so it needs no disk space and leaves no file. */
#include "server/daemon/handover.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/compare.h"
#include "server/engines/handover.h"
#include "server/eventlog/handover.h"

#define STATE_MAX_BYTES (8 * MIB)

static int
write_message(const Handover__State *state)
{
	size_t                    size = handover__state__get_packed_size(state);
	_cleanup_(freep) uint8_t *data = malloc(size);
	_cleanup_(closep) int     fd   = memfd_create("daos_server-state", MFD_CLOEXEC);

	if (fd < 0)
		return -errno;
	if (data == NULL)
		return -ENOMEM;
	(void)handover__state__pack(state, data); /* returns size */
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

int
srv_handover_write(const struct srv_opts *opts, const struct srv_host *host,
		   const struct srv_modules *modules, const Handover__Database *database)
{
	Handover__State          state    = HANDOVER__STATE__INIT;
	Handover__Identity       identity = HANDOVER__IDENTITY__INIT;
	struct srv_engines_saved saved    = {0};
	int                      r        = srv_engines_save(modules->engines, &saved);

	identity.control_address = (char *)host->net.control_addr;
	identity.replica_address = (char *)host->net.replica_addr;
	identity.fault_domain    = host->fault_domain;
	state.version            = needed_version(&saved);
	state.program            = (char *)opts->program;
	state.executable         = (char *)opts->executable;
	state.config_path        = host->cfg->path;
	state.config_text.data   = (uint8_t *)cfg_server_text(host->cfg, &state.config_text.len);
	state.identity           = &identity;
	state.engines            = saved.list;
	state.n_engines          = saved.n;
	state.database           = (Handover__Database *)database;
	srv_eventlog_save(modules->eventlog, &state);
	if (r == 0)
		r = write_message(&state);
	srv_engines_saved_fini(&saved);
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
		fault_resolve(f, "restart daos_server to go back to this release");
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
		fault_resolve(f,
			      "undo the change, or restart daos_server, which stops its engines");
		return -EINVAL;
	}
	return 0;
}
