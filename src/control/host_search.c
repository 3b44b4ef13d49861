/* A fan-out of connection checks that ends with the first success. */
#include "control/host_search.h"

#include "control/control_private.h"

#define CONNECT_MS 5000

struct ctl_host_search {
	struct ctl_fanout *fanout;
	ctl_host_search_cb cb;
	void              *arg;
};

struct ctl_host_search *
ctl_host_search_cancel(struct ctl_host_search *s)
{
	if (s != NULL)
		ctl_fanout_cancel(s->fanout);
	free(s);
	return NULL;
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct ctl_host_search *s = arg;

	if (status->code != RPC_OK)
		return;
	s->cb(host, s->arg);
	ctl_host_search_cancel(s);
}

static void
on_done(void *arg)
{
	struct ctl_host_search *s = arg;

	s->cb(NULL, s->arg);
	free(s);
}

int
ctl_host_search_start(struct ctl_client *c, ctl_host_search_cb cb, void *arg,
		      struct ctl_host_search **ret)
{
	struct ctl_host_search *s    = calloc(1, sizeof(*s));
	struct ctl_fanout_opts  opts = {
	     .connect_ms = CONNECT_MS, .on_result = on_result, .on_done = on_done, .arg = s};
	int r;

	if (s == NULL)
		return -ENOMEM;
	s->cb  = cb;
	s->arg = arg;

	r = ctl_fanout_start(c, &opts, &s->fanout, NULL);
	if (r < 0) {
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}
