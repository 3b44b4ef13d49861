/* libfabric: fabric, domain, completion queue, address vector, endpoint, posted receives. */
#include "fabric/endpoint.h"

#include <arpa/inet.h>
#include <assert.h>
#include <dlfcn.h>
#include <rdma/fi_cm.h>
#include <rdma/fi_domain.h>
#include <rdma/fi_endpoint.h>
#include <rdma/fi_errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "common/str.h"

#define API_VERSION   FI_VERSION(1, 15)
#define RECEIVES      8           /* posted at a time */
#define KEPT_BYTES    (64 * 1024) /* of a receive's memory when large messages have become rare: */
#define QUIET_COUNT   64          /* so many small ones in a row */
#define QUEUE_ENTRIES 1024

/*
 * Scheme of a URI → name that libfabric has for the provider, and who moves its data. A scheme's first row that this machine has
 * counts. "net" is what libfabric 1.16 and 1.17 call the reliable datagrams that "tcp" has by itself since; there, "tcp" has them by
 * way of ofi_rxm, which loses receives and crashes when a peer dies in the middle of a message.
 * A new scheme also belongs in ENGINE_PROVIDERS, for `config check`.
 */
static const struct provider {
	const char      *scheme, *name;
	enum fi_progress progress; /* MANUAL: this room's polling; AUTO: a thread of the provider */
	bool has_idle_trywait; /* fi_trywait() does nothing, and the descriptor stays readable */
} providers[] = {
    {"ofi+tcp", "net", FI_PROGRESS_MANUAL, true},
    {"ofi+tcp", "tcp", FI_PROGRESS_MANUAL},
    {"ofi+tcp;ofi_rxm", "net", FI_PROGRESS_MANUAL, true},
    {"ofi+tcp;ofi_rxm", "tcp;ofi_rxm", FI_PROGRESS_MANUAL},
    {"ofi+sockets", "sockets", FI_PROGRESS_AUTO},
    {"ofi+verbs;ofi_rxm", "verbs;ofi_rxm", FI_PROGRESS_MANUAL},
    {"ofi+verbs", "verbs;ofi_rxm", FI_PROGRESS_MANUAL},
};

struct receive {
	struct fab_ep_context context;
	char                 *data; /* mapping of max_message bytes */
	bool                  posted;
	bool                  grown; /* holds more than KEPT_BYTES of memory */
};

struct fab_ep {
	const struct provider *provider;
	struct fi_info        *info;
	struct fid_fabric     *fabric;
	struct fid_domain     *domain;
	struct fid_wait       *wait; /* NULL: the queue has its own descriptor */
	struct fid_cq         *cq;
	struct fid_av         *av;
	struct fid_ep         *ep;
	int                    fd;
	uint16_t               port;
	size_t                 max_message;
	unsigned               small; /* messages since the last large one */
	struct receive         receives[RECEIVES];
};

static_assert(sizeof(struct fi_context2) <= sizeof(((struct fab_ep_context *)NULL)->provider) &&
		  sizeof(fi_addr_t) == sizeof(uint64_t),
	      "endpoint.h does without libfabric's types");

/* Only "net" needs wait sets. Releases without that provider still declare them, as deprecated. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

static int
open_wait_set(struct fab_ep *e)
{
	struct fi_wait_attr attr = {.wait_obj = FI_WAIT_FD};

	return fi_wait_open(e->fabric, &attr, &e->wait);
}

static bool
wait_set_is_idle(struct fab_ep *e)
{
	return fi_wait(e->wait, 0) == -FI_ETIMEDOUT;
}

#pragma GCC diagnostic pop

#ifdef __SANITIZE_ADDRESS__
/* libfabric 1.17 loses 600 bytes of description with each endpoint and each connection it accepts. */
const char *__lsan_default_suppressions(void);

const char *
__lsan_default_suppressions(void)
{
	return "leak:libfabric.so\n";
}
#endif

/* ---- opening ---- */

/*
 * libfabric's defaults are for a few large nodes: 70 MB of buffers, and up to 10 ms until it looks
 * after new connections. Who sets these variables knows better; peers need the same BUFFER_SIZE.
 */
static void
set_defaults(void)
{
	static const struct {
		const char *name, *value;
	} defaults[] = {
	    {"FI_OFI_RXM_BUFFER_SIZE", "2048"},
	    {"FI_OFI_RXM_MSG_RX_SIZE", "64"},
	    {"FI_OFI_RXM_MSG_TX_SIZE", "64"},
	    {"FI_OFI_RXM_CM_PROGRESS_INTERVAL", "0"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
		(void)setenv(defaults[i].name, defaults[i].value, 0); /* without it, it works too */
}

/* Whether the program has a handler from one of the libraries that libfabric brings along. */
static bool
is_foreign(const struct sigaction *a)
{
	Dl_info where;

	return a->sa_handler != SIG_DFL && a->sa_handler != SIG_IGN &&
	       dladdr((void *)a->sa_handler, &where) != 0 && where.dli_fname != NULL &&
	       (strstr(where.dli_fname, "libinfinipath") != NULL ||
		strstr(where.dli_fname, "libpsm2") != NULL);
}

/*
 * Libraries of providers take over signals of the whole process, when they are loaded or later: a crash then looks like an
 * orderly exit with status 1. What the program itself has set stays; otherwise the default is put back.
 * Requests to end wait until then: those handlers call exit(), which deadlocks inside fi_getinfo().
 */
static int
get_info(const struct fi_info *hints, const char *address, const char *port, struct fi_info **ret)
{
	static const int signals[] = {SIGSEGV, SIGBUS, SIGILL,  SIGABRT, SIGINT,
				      SIGTERM, SIGHUP, SIGCHLD, SIGPIPE};
	struct sigaction saved[ARRAY_SIZE(signals)];
	sigset_t         endings, mask;
	int              r;

	sigemptyset(&endings);
	sigaddset(&endings, SIGINT);
	sigaddset(&endings, SIGTERM);
	sigaddset(&endings, SIGHUP);
	(void)pthread_sigmask(SIG_BLOCK, &endings, &mask);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		(void)sigaction(signals[i], NULL, &saved[i]); /* cannot fail for these */
		if (is_foreign(&saved[i]))
			saved[i] = (struct sigaction){.sa_handler = SIG_DFL};
	}
	r = fi_getinfo(API_VERSION, address, port, FI_SOURCE | FI_NUMERICHOST, hints, ret);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		(void)sigaction(signals[i], &saved[i], NULL);
	(void)pthread_sigmask(SIG_SETMASK, &mask, NULL);
	return r;
}

/* -FI_ENODATA: not on this machine. */
static int
try_provider(struct fab_ep *e, const struct fab_ep_opts *o, const struct provider *p)
{
	struct fi_info *hints = fi_allocinfo();
	char            port[8];
	int             r;

	if (hints == NULL || (hints->fabric_attr->prov_name = strdup(p->name)) == NULL) {
		fi_freeinfo(hints);
		return -ENOMEM;
	}
	hints->caps                          = FI_MSG;
	hints->mode                          = FI_CONTEXT | FI_CONTEXT2;
	hints->addr_format                   = FI_SOCKADDR_IN;
	hints->ep_attr->type                 = FI_EP_RDM;
	hints->domain_attr->threading        = FI_THREAD_DOMAIN;
	hints->domain_attr->control_progress = p->progress;
	hints->domain_attr->data_progress    = p->progress;
	hints->domain_attr->resource_mgmt    = FI_RM_ENABLED;
	hints->domain_attr->mr_mode          = FI_MR_VIRT_ADDR | FI_MR_ALLOCATED | FI_MR_PROV_KEY;
	(void)snprintf(port, sizeof(port), "%u", o->port);
	r           = get_info(hints, o->address, port, &e->info);
	e->provider = p;
	fi_freeinfo(hints);
	return r;
}

static int
find_provider(struct fab_ep *e, const struct fab_ep_opts *o, struct fault *f)
{
	int r = -ENOTSUP;

	set_defaults();
	for (size_t i = 0; i < ARRAY_SIZE(providers) && (r == -ENOTSUP || r == -FI_ENODATA); i++)
		if (str_eq(providers[i].scheme, o->provider))
			r = try_provider(e, o, &providers[i]);
	if (r == -ENOTSUP)
		return fault_plain(f, r, "fabric provider %s is not known", o->provider);
	if (r == -FI_ENODATA)
		return fault_plain(
		    f, -ENODEV,
		    "fabric provider %s is not available for address %s on this machine",
		    o->provider, o->address);
	return r < 0 ? fault_plain(f, r, "fabric provider %s on %s: %s", o->provider, o->address,
				   fi_strerror(-r))
		     : 0;
}

static int
open_objects(struct fab_ep *e)
{
	struct fi_cq_attr cq_attr = {
	    .size = QUEUE_ENTRIES, .format = FI_CQ_FORMAT_MSG, .wait_obj = FI_WAIT_FD};
	struct fi_av_attr av_attr = {.type = FI_AV_TABLE};
	int               r;

	r = fi_fabric(e->info->fabric_attr, &e->fabric, NULL);
	if (r == 0)
		r = fi_domain(e->fabric, e->info, &e->domain, NULL);
	if (r == 0 && e->provider->has_idle_trywait) {
		r                = open_wait_set(e);
		cq_attr.wait_obj = FI_WAIT_SET;
		cq_attr.wait_set = e->wait;
	}
	if (r == 0)
		r = fi_cq_open(e->domain, &cq_attr, &e->cq, NULL);
	if (r == 0)
		r = fi_av_open(e->domain, &av_attr, &e->av, NULL);
	if (r == 0)
		r = fi_endpoint(e->domain, e->info, &e->ep, NULL);
	if (r == 0)
		r = fi_ep_bind(e->ep, &e->av->fid, 0);
	if (r == 0)
		r = fi_ep_bind(e->ep, &e->cq->fid, FI_TRANSMIT | FI_RECV);
	if (r == 0)
		r = fi_enable(e->ep);
	return r;
}

static int
find_port(struct fab_ep *e)
{
	struct sockaddr_in addr = {0};
	size_t             len  = sizeof(addr);
	int                r    = fi_getname(&e->ep->fid, &addr, &len);

	e->port = ntohs(addr.sin_port);
	return r;
}

static int
post(struct fab_ep *e, struct receive *rx)
{
	ssize_t r = fi_recv(e->ep, rx->data, e->max_message, NULL, FI_ADDR_UNSPEC, &rx->context);

	rx->posted = r == 0;
	return (int)r;
}

static int
post_receives(struct fab_ep *e)
{
	int r = 0;

	for (size_t i = 0; i < RECEIVES && r == 0; i++) {
		struct receive *rx = &e->receives[i];
		void           *p  = mmap(NULL, e->max_message, PROT_READ | PROT_WRITE,
					  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

		if (p == MAP_FAILED)
			return -errno;
		rx->data            = p;
		rx->context.receive = rx;
		r                   = post(e, rx);
	}
	return r;
}

int
fab_ep_open(const struct fab_ep_opts *o, struct fab_ep **ret, struct fault *f)
{
	struct fab_ep *e = calloc(1, sizeof(*e));
	int            r;

	if (e == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	e->max_message = o->max_message;
	r              = find_provider(e, o, f);
	if (r < 0) {
		fab_ep_close(e);
		return r;
	}
	r = open_objects(e);
	if (r == 0)
		r = fi_control(e->wait != NULL ? &e->wait->fid : &e->cq->fid, FI_GETWAIT, &e->fd);
	if (r == 0)
		r = find_port(e);
	if (r == 0)
		r = post_receives(e);
	if (r < 0) {
		fab_ep_close(e);
		return fault_plain(f, r, "fabric endpoint %s://%s:%u: %s", o->provider, o->address,
				   o->port, fi_strerror(-r));
	}
	*ret = e;
	return 0;
}

struct fab_ep *
fab_ep_close(struct fab_ep *e)
{
	if (e == NULL)
		return NULL;
	/* nothing can be done about an object that does not close */
	if (e->ep != NULL)
		(void)fi_close(&e->ep->fid);
	if (e->av != NULL)
		(void)fi_close(&e->av->fid);
	if (e->cq != NULL)
		(void)fi_close(&e->cq->fid);
	if (e->wait != NULL)
		(void)fi_close(&e->wait->fid);
	if (e->domain != NULL)
		(void)fi_close(&e->domain->fid);
	if (e->fabric != NULL)
		(void)fi_close(&e->fabric->fid);
	fi_freeinfo(e->info);
	for (size_t i = 0; i < RECEIVES; i++)
		if (e->receives[i].data != NULL)
			(void)munmap(e->receives[i].data, e->max_message);
	free(e);
	return NULL;
}

int
fab_ep_fd(const struct fab_ep *e)
{
	return e->fd;
}

uint16_t
fab_ep_port(const struct fab_ep *e)
{
	return e->port;
}

/* ---- peers ---- */

int
fab_ep_add_peer(struct fab_ep *e, const char *address, uint16_t port, uint64_t *ret)
{
	struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(port)};
	int                r;

	if (inet_pton(AF_INET, address, &addr.sin_addr) != 1)
		return -EINVAL;
	r = fi_av_insert(e->av, &addr, 1, ret, 0, NULL);
	return r == 1 ? 0 : r < 0 ? r : -ENOMEM;
}

void
fab_ep_remove_peer(struct fab_ep *e, uint64_t peer)
{
	(void)fi_av_remove(e->av, &peer, 1, 0); /* an entry that stays costs a little memory */
}

/* ---- data ---- */

int
fab_ep_send(struct fab_ep *e, uint64_t peer, const void *data, size_t len,
	    struct fab_ep_context *context)
{
	context->receive = NULL;
	return (int)fi_send(e->ep, data, len, NULL, peer, context);
}

/* Memory of large messages is kept while there are more of them. Only here no provider writes to it. */
static void
trim(struct fab_ep *e, struct receive *rx, size_t len)
{
	if (len > KEPT_BYTES) {
		rx->grown = true;
		e->small  = 0;
	} else if (++e->small > QUIET_COUNT && rx->grown) {
		rx->grown = false;
		/* can only fail for bad arguments */
		(void)madvise(rx->data + KEPT_BYTES, e->max_message - KEPT_BYTES, MADV_DONTNEED);
	}
}

static void
take_message(struct fab_ep *e, struct receive *rx, size_t len, const struct fab_ep_events *events)
{
	rx->posted = false;
	events->received(rx->data, len, events->arg);
	trim(e, rx, len);
	(void)post(e, rx); /* tried again by repost() */
}

static void
take_error(struct fab_ep *e, const struct fab_ep_events *events)
{
	struct fi_cq_err_entry entry = {0};
	struct fab_ep_context *context;

	if (fi_cq_readerr(e->cq, &entry, 0) != 1)
		return;
	context = entry.op_context;
	if (context == NULL)
		return;
	if (context->receive != NULL)
		(void)post(e, context->receive); /* tried again by repost() */
	else
		events->sent(context, entry.err != 0 ? -entry.err : -EIO, events->arg);
}

/* Receives that could not be posted again at once. */
static void
repost(struct fab_ep *e)
{
	for (size_t i = 0; i < RECEIVES; i++)
		if (!e->receives[i].posted)
			(void)post(e, &e->receives[i]);
}

/* Whether the descriptor will show what happens from now on. */
static bool
may_wait(struct fab_ep *e)
{
	struct fid *queue = &e->cq->fid;

	return e->wait != NULL ? wait_set_is_idle(e) : fi_trywait(e->fabric, &queue, 1) == 0;
}

unsigned
fab_ep_poll(struct fab_ep *e, const struct fab_ep_events *events, unsigned limit)
{
	struct fi_cq_msg_entry entry;
	unsigned               n = 0;
	ssize_t                r;

	repost(e);
	while (n < limit) {
		r = fi_cq_read(e->cq, &entry, 1);
		if (r == 1) {
			struct fab_ep_context *context = entry.op_context;

			if (context->receive != NULL)
				take_message(e, context->receive, entry.len, events);
			else
				events->sent(context, 0, events->arg);
			n++;
		} else if (r == -FI_EAVAIL) {
			take_error(e, events);
			n++;
		} else if (may_wait(e)) {
			break;
		} else {
			n++; /* something may have arrived since the reading */
		}
	}
	return n;
}
