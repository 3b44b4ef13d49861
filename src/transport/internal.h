/* Shared by the files of this module and by control: the client's state, kept connections, errors. */
#pragma once

#include <daos_control/control.h>

#include "common/advice.h"
#include "common/hostlist.h"
#include "common/str.h"
#include "common/uuid.h"
#include "rpc/rpc.h"
#include "shared/ranks.pb-c.h"
#include "transport/arena.h"
#include "transport/client.h"
#include "transport/fanout.h"
#include "transport/ms.h"
#include "transport/retry.h"

/* protobuf-c messages hold char * also for what is only read. */
static inline char *
ctl_readonly(const char *s)
{
	return TEXT(s ? s : "");
}

/* ---- client ---- */
struct rpc_io *ctl_client_io(const struct ctl_client *c);
/* TLS, component and limits of new channels. */
struct rpc_channel_opts ctl_client_channel(const struct ctl_client *c);
uint32_t                ctl_client_random(struct ctl_client *c, uint32_t bound);
/* The default hosts, then the other learned ones; NULL after the last. */
const char *ctl_client_candidate(const struct ctl_client *c, size_t i);
/* Changes whenever the candidates may have changed. */
unsigned ctl_client_candidates_version(const struct ctl_client *c);
/* How many of the candidates a request starts with. */
size_t                ctl_client_candidates_max(const struct ctl_client *c);
struct ctl_kept_list *ctl_client_kept(struct ctl_client *c);
/* Every request passes this before it starts. -EPERM: see ctl_client_begin_dry_run(). */
int ctl_client_check_method(const struct ctl_client *c, const char *method, struct fault *f);
/* How long connections to the management service stay open. */
uint64_t ctl_client_keep_ms(const struct ctl_client *c);
/* The host that answered the last request to the service, or NULL; with keep_open alone. */
const char *ctl_client_preferred(const struct ctl_client *c);
void        ctl_client_prefer(struct ctl_client *c, const char *host);
/* Prefers a host that answered. With `remember`, later runs with the same session file do too. */
void ctl_client_answered(struct ctl_client *c, const char *host, bool remember);
/* `host:port` in two; the client's port when there is none. -EINVAL for a port that is no number
 * in 1..65535. */
int ctl_client_split(const struct ctl_client *c, const char *address, char **ret_host,
		     uint16_t *ret_port);
/* Fault CLIENT_RPC_TIMEOUT as a status. */
void ctl_status_timeout(struct rpc_status *s, const char *what, const char *hosts,
			uint64_t limit_ms, const char *last);
/* Fault CLIENT_CONNECTION_TIMED_OUT for a change whose host hangs and has been replaced. */
void ctl_status_abandoned(struct rpc_status *s, const char *host, const char *leader);
/* For a change that is not repeated, and whose host has lost the leadership during it. */
void ctl_status_interrupted(struct rpc_status *s, const char *host);
/* "5m0s" */
char *ctl_duration(uint64_t ms, char *buf, size_t size);

/* ---- connections that stay open for the next request to the same host, kept.c ---- */
struct ctl_kept;
struct ctl_kept_list;
/* One that is there or a new one, in use until it is returned. NULL: the request opens one for itself. */
struct ctl_kept    *ctl_kept_take(struct ctl_client *c, const char *host, uint16_t port);
struct rpc_channel *ctl_kept_channel(const struct ctl_kept *k);
/* It stays open for keep_ms more. NULL is allowed. */
void ctl_kept_return(struct ctl_client *c, struct ctl_kept *k, uint64_t keep_ms);
/* A client's. Freeing closes them all. */
struct ctl_kept_list *ctl_kept_list_new(void);
struct ctl_kept_list *ctl_kept_list_free(struct ctl_kept_list *l);

void ctl_error_from_fault(struct daosctl_error *e, const struct fault *f);
void ctl_error_from_status(struct daosctl_error *e, const struct rpc_status *s);
void ctl_error_append(struct daosctl_error *e, const char *cause);
/* Types the advice in the text of an error that is set. A fault has fault_advise() for that. */
void ctl_error_advise(struct daosctl_error *e, struct advice_step step);
/* The same for each step of a list. */
void ctl_error_advise_all(struct daosctl_error *e, const char *list);
/* A plain error; returns err. */
int ctl_error_set(struct daosctl_error *e, int err, const char *fmt, ...) _printf_(3, 4);
