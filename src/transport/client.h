/*
 * Who makes requests: loop, I/O, credentials, system name and the hosts to ask when a request names
 * none.
 *
 * Everything in the control room runs on the client's loop; callbacks never run from inside the
 * function that started the operation. A client must outlive its operations.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"
#include "rpc/rpc.h"
#include "security/security.h"

struct ctl_client;

struct ctl_client_opts {
	struct loop       *loop;      /* borrowed */
	struct rpc_io     *io;        /* borrowed */
	struct sec_tls    *tls;       /* borrowed; NULL: plaintext */
	enum sec_component component; /* sent with each call */
	const char        *system;    /* bare name; copied */
	const char *const *hosts;     /* `host:port` or `host`; copied */
	size_t             n_hosts;
	uint16_t           default_port; /* for hosts without one; 0: DAOS_DEFAULT_PORT */
	/*
	 * Connections to the management service stay open between requests, and the next request goes first to the host
	 * that answered the last one.
	 */
	bool keep_open;
	/*
	 * With keep_open, for a server: after the first answer, the client also keeps connections to the
	 * other default hosts, and restores lost ones. A new leader then needs no handshake.
	 */
	bool standby;
	/* A random number below `bound`; NULL uses the system's generator. */
	uint32_t (*draw)(uint32_t bound, void *arg);
	void *draw_arg;
};

int ctl_client_new(const struct ctl_client_opts *opts, struct ctl_client **ret, struct fault *f);
struct ctl_client *ctl_client_free(struct ctl_client *c);
/* Replaces the default hosts. On failure the old ones stay. */
int ctl_client_set_hosts(struct ctl_client *c, const char *const *hosts, size_t n, struct fault *f);
/*
 * Further `host:port` addresses at which the management service is looked for. They stay when the
 * default hosts change. Requests that are being retried use both kinds from their next try on.
 */
int ctl_client_set_learned_hosts(struct ctl_client *c, const char *const *hosts, size_t n);
/* Without keep_open: how long a connection to the management service stays open after a request. */
void ctl_client_set_linger(struct ctl_client *c, uint64_t ms);
/* See rpc_io_connections_lost(). */
unsigned    ctl_client_connections_lost(const struct ctl_client *c);
size_t      ctl_client_host_count(const struct ctl_client *c);
const char *ctl_client_host(const struct ctl_client *c, size_t i);
/* `<system name>-<version>`, what goes into `sys` fields. */
const char  *ctl_client_sys(const struct ctl_client *c);
const char  *ctl_client_system(const struct ctl_client *c); /* the system name alone */
struct loop *ctl_client_loop(const struct ctl_client *c);

/* Until the end, a request that may change something fails to start with -EPERM. They nest. */
void ctl_client_begin_dry_run(struct ctl_client *c);
void ctl_client_end_dry_run(struct ctl_client *c);
