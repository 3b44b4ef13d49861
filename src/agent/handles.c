/*
 * A list of holders: processes with at least one handle. A call belongs to a holder only if uid and
 * pid are equal and both processes are alive, so a reused pid inherits nothing.
 */
#include "agent/handles_private.h"

#include <sys/queue.h>

#include "agent/client_log_private.h"
#include "agent/process_private.h"
#include "common/str.h"
#include "common/vec.h"
#include "mgmt/svc.pb-c.h"

#define USER_HANDLES_MAX 16384

struct handle {
	struct uuid pool;
	struct uuid id;
};

struct holder {
	struct agent_handles *owner;
	struct agent_process  process;
	char                  name[AGENT_PROCESS_NAME_MAX];
	VEC(struct handle) handles;
	LIST_ENTRY(holder) link;
};

struct agent_handles {
	struct loop                *loop;
	struct agent_evictor       *evictor;
	const struct agent_records *records;
	LIST_HEAD(, holder) holders;
};

static void
holder_free(struct holder *holder)
{
	LIST_REMOVE(holder, link);
	agent_process_close(&holder->process);
	vec_fini(&holder->handles);
	free(holder);
}

static int
by_pool(const void *a, const void *b)
{
	return strcmp(((const struct handle *)a)->pool.s, ((const struct handle *)b)->pool.s);
}

static void
holder_evict(struct holder *holder)
{
	const struct handle *handles = holder->handles.v;
	size_t               n = holder->handles.n, first = 0;

	qsort(holder->handles.v, n, sizeof(*handles), by_pool);
	for (size_t i = 0; i < n; i++) {
		agent_evictor_add(holder->owner->evictor, holder->process.uid, &handles[i].pool,
				  &handles[i].id);
		if (i + 1 < n && by_pool(&handles[i], &handles[i + 1]) == 0)
			continue;
		agent_client_log(holder->process.uid, LOG_LEVEL_INFO,
				 "pool %s: cleaning up %zu leaked handles from pid:%d (%s)",
				 handles[i].pool.s, i + 1 - first, holder->process.pid,
				 holder->name);
		first = i + 1;
	}
	holder_free(holder);
}

static void
holder_ended(struct loop_fd *watch, int fd, int events, int error, void *arg)
{
	holder_evict(arg);
}

/* The holder of a living caller. Callers without a visible pid each get their own. */
static struct holder *
find_holder(struct agent_handles *h, const struct agent_process *caller)
{
	struct holder *holder;

	LIST_FOREACH(holder, &h->holders, link)
	if (caller->pid != 0 && holder->process.pid == caller->pid &&
	    holder->process.uid == caller->uid && !agent_process_has_ended(&holder->process))
		return holder;
	return NULL;
}

static struct holder *
find_handle(struct agent_handles *h, const struct uuid *id, size_t *ret_index)
{
	struct holder *holder;

	LIST_FOREACH(holder, &h->holders, link)
	{
		for (size_t i = 0; i < holder->handles.n; i++) {
			if (memcmp(holder->handles.v[i].id.s, id->s, UUID_TEXT_LEN) == 0) {
				*ret_index = i;
				return holder;
			}
		}
	}
	return NULL;
}

static bool
is_over_quota(struct agent_handles *h, uid_t uid)
{
	size_t         n_handles = agent_evictor_pending(h->evictor, uid), n_holders = 0;
	struct holder *holder;

	LIST_FOREACH(holder, &h->holders, link)
	{
		if (holder->process.uid == uid) {
			n_holders++;
			n_handles += holder->handles.n;
		}
	}
	return n_handles >= USER_HANDLES_MAX || n_holders >= agent_process_user_limit();
}

/* Takes the caller's pidfd if it has no holder yet. */
static int
track(struct agent_handles *h, struct agent_process *caller, const struct handle *handle)
{
	struct holder *holder = find_holder(h, caller);
	int            r;

	if (holder != NULL)
		return vec_push(&holder->handles, *handle);
	holder = calloc(1, sizeof(*holder));
	if (holder == NULL)
		return -ENOMEM;
	holder->owner   = h;
	holder->process = *caller;
	caller->pidfd   = -EBADF;
	agent_process_short_name(caller->pid, holder->name);
	LIST_INSERT_HEAD(&h->holders, holder, link);
	r = vec_push(&holder->handles, *handle);
	if (r == 0)
		r = agent_process_watch(&holder->process, h->loop, holder_ended, holder);
	if (r < 0)
		holder_free(holder);
	return r;
}

/* False: the call has been answered with an error. */
static bool
read_handle(struct drpc_call *call, struct handle *ret)
{
	Mgmt__PoolMonitorReq *req =
	    (Mgmt__PoolMonitorReq *)drpc_call_unpack(call, &mgmt__pool_monitor_req__descriptor);
	bool valid;

	if (req == NULL)
		return false;
	valid = uuid_from_text(req->pooluuid, &ret->pool) == 0 &&
		uuid_from_text(req->poolhandleuuid, &ret->id) == 0;
	mgmt__pool_monitor_req__free_unpacked(req, NULL);
	if (!valid) {
		agent_client_log(drpc_call_peer(call)->uid, LOG_LEVEL_ERROR,
				 "pid:%d: a pool notification lacks a valid pool or handle UUID",
				 drpc_call_peer(call)->pid);
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
	}
	return valid;
}

/* `opened` is the result of opening the process. Returns whether the handle will be evicted. */
static bool
take_handle(struct agent_handles *h, struct agent_process *process, int opened,
	    const struct handle *handle)
{
	int r = is_over_quota(h, process->uid) ? -EDQUOT : opened;

	if (r == -ESRCH) {
		agent_evictor_add(h->evictor, process->uid, &handle->pool, &handle->id);
		return true;
	}
	if (r == 0)
		r = track(h, process, handle);
	if (r < 0)
		agent_client_log(
		    process->uid, LOG_LEVEL_ERROR,
		    "pid:%d uid:%u: handle of pool %s will not be evicted if the process dies: %s",
		    process->pid, process->uid, handle->pool.s,
		    r == -EDQUOT ? "this user has too many" : strerror(-r));
	return r == 0;
}

/* If another process has got the pid meanwhile, the eviction only comes later. */
void
agent_handles_adopt(const struct agent_record *record, void *handles)
{
	_cleanup_(agent_process_close) struct agent_process process = {.pidfd = -EBADF};
	struct agent_handles                               *h       = handles;
	int r = agent_process_open_pid(&process, record->pid, record->uid);

	if (r == -EINVAL || r == -ENOENT) /* the pid is now that of a thread */
		r = -ESRCH;
	if (!take_handle(h, &process, r, &(struct handle){record->pool, record->handle}))
		agent_records_remove(h->records, &record->handle);
}

void
agent_handles_serve_connect(struct agent_handles *h, struct drpc_call *call)
{
	_cleanup_(agent_process_close) struct agent_process caller = {.pidfd = -EBADF};
	struct handle                                       handle;
	size_t                                              index;
	int                                                 r;

	if (!read_handle(call, &handle))
		return;
	r = agent_process_open(&caller, call);
	/* A known handle stays with its holder: nobody can claim another's. */
	if (find_handle(h, &handle.id, &index) == NULL && take_handle(h, &caller, r, &handle))
		agent_records_add(h->records, &(struct agent_record){handle.pool, handle.id,
								     caller.uid, caller.pid});
	drpc_call_reply(call, NULL);
}

void
agent_handles_serve_disconnect(struct agent_handles *h, struct drpc_call *call)
{
	const struct ucred *peer = drpc_call_peer(call);
	struct holder      *holder;
	struct handle       handle;
	size_t              index;

	if (!read_handle(call, &handle))
		return;
	holder = find_handle(h, &handle.id, &index);
	if (holder != NULL && holder->process.uid == peer->uid &&
	    holder->process.pid == peer->pid) {
		vec_remove(&holder->handles, index);
		agent_records_remove(h->records, &handle.id);
		if (holder->handles.n == 0)
			holder_free(holder);
	}
	drpc_call_reply(call, NULL);
}

void
agent_handles_serve_exit(struct agent_handles *h, struct drpc_call *call)
{
	_cleanup_(agent_process_close) struct agent_process caller = {.pidfd = -EBADF};
	struct holder                                      *holder =
            agent_process_open(&caller, call) == 0 ? find_holder(h, &caller) : NULL;

	if (holder != NULL)
		holder_evict(holder);
	drpc_call_reply(call, NULL);
}

static void
each_holder(struct agent_handles *h, void (*dispose)(struct holder *holder))
{
	for (struct holder *holder = LIST_FIRST(&h->holders), *next; holder != NULL;
	     holder                = next) {
		next = LIST_NEXT(holder, link);
		dispose(holder);
	}
}

bool
agent_handles_is_empty(const struct agent_handles *h)
{
	return LIST_EMPTY(&h->holders);
}

void
agent_handles_evict_all(struct agent_handles *h)
{
	each_holder(h, holder_evict);
}

int
agent_handles_new(struct loop *loop, struct agent_evictor *evictor,
		  const struct agent_records *records, struct agent_handles **ret)
{
	struct agent_handles *h = calloc(1, sizeof(*h));

	if (h == NULL)
		return -ENOMEM;
	*h   = (struct agent_handles){.loop = loop, .evictor = evictor, .records = records};
	*ret = h;
	return 0;
}

struct agent_handles *
agent_handles_free(struct agent_handles *h)
{
	if (h != NULL)
		each_holder(h, holder_free);
	free(h);
	return NULL;
}
