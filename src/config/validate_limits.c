/*
 * The limits of docs/limits.md that concern daos_server.yml. A limit that a running system may
 * already exceed is an error of the strict check, but only a notice at a start.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "config/config_private.h"

#define TARGETS_MAX     1024
#define SOCKET_PATH_MAX 107
#define SERVER_SOCKET   "/daos_server.sock"
#define ENGINE_SOCKET   "/daos_engine_4194304.sock" /* with the largest pid */

static void
report_tolerated(struct cfg_check *c, const char *key, const struct fault *f)
{
	if (c->strict)
		cfg_check_report(c, key, NULL, f);
	else
		cfg_check_notice(c, key, f);
}

static void
check_counts(struct cfg_check *c)
{
	const struct cfg_server *cfg = c->cfg;
	struct fault             f   = FAULT_INIT;

	if (cfg->n_engines > CFG_HOST_ENGINES_MAX) {
		(void)fault_plain(&f, -EINVAL,
				  "the configuration has %zu engines, at most %d are supported",
				  cfg->n_engines, CFG_HOST_ENGINES_MAX);
		cfg_check_report(c, "engines", NULL, &f);
	}
	if (cfg->mgmt_svc_replicas.n > CFG_REPLICAS_MAX) {
		(void)fault_plain(&f, -EINVAL,
				  "mgmt_svc_replicas names %zu hosts, but at most %d replicas are "
				  "supported; " MARK_FIX "use 3, 5 or 7",
				  cfg->mgmt_svc_replicas.n, CFG_REPLICAS_MAX);
		report_tolerated(c, "mgmt_svc_replicas", &f);
	}
}

static void
check_socket_dir(struct cfg_check *c)
{
	size_t       len = c->cfg->socket_dir != NULL ? strlen(c->cfg->socket_dir) : 0;
	size_t       max = SOCKET_PATH_MAX - strlen(ENGINE_SOCKET);
	struct fault f   = FAULT_INIT;

	if (len <= max)
		return;
	(void)fault_plain(
	    &f, -ENAMETOOLONG,
	    "socket_dir is too long: it has %zu bytes, and at most %zu fit into the %d "
	    "bytes of a socket path",
	    len, max, SOCKET_PATH_MAX);
	if (len + strlen(SERVER_SOCKET) > SOCKET_PATH_MAX)
		cfg_check_report(c, "socket_dir", NULL, &f);
	else
		report_tolerated(c, "socket_dir", &f);
}

static void
check_engine(struct cfg_check *c, size_t index)
{
	const struct cfg_engine *e = &c->cfg->engines[index];
	struct fault             f = FAULT_INIT;
	char                     key[64];

	if (e->targets > TARGETS_MAX) {
		(void)snprintf(key, sizeof(key), "engines[%zu].targets", index);
		(void)fault_plain(&f, -EINVAL, "targets is %" PRId64 ", at most %d are possible",
				  e->targets, TARGETS_MAX);
		cfg_check_report(c, key, NULL, &f);
	}
	if (e->fabric.fabric_iface_port > UINT16_MAX) {
		(void)snprintf(key, sizeof(key), "engines[%zu].fabric_iface_port", index);
		(void)fault_plain(&f, -EINVAL, "fabric_iface_port %" PRId64 " is above 65535",
				  e->fabric.fabric_iface_port);
		report_tolerated(c, key, &f);
	}
}

void
cfg_check_limits(struct cfg_check *c)
{
	check_counts(c);
	check_socket_dir(c);
	for (size_t i = 0; i < c->cfg->n_engines; i++)
		check_engine(c, i);
}
