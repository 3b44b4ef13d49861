/*
 * A server without its replica's address cannot know that it is one, and every module depends on that
 * role. So it starts over when the address arrives, unless that could kill an engine that serves.
 */
#include "server/daemon/address_watch.h"

#include <string.h>

#include "common/log.h"
#include "hw/net_address.h"

struct srv_address_watch {
	struct srv_address_watch_deps deps;
	int                           fd;
	struct loop_fd               *changes;
	struct loop_timer            *check;
	bool                          knows_role;
};

static bool
has_become_replica(const struct srv_host *host)
{
	_cleanup_(hw_netifs_fini) struct hw_netifs ifs = {0};

	return hw_netifs_read(NULL, &ifs) == 0 && srv_net_finds_itself(&host->net, host->cfg, &ifs);
}

static void
check_addresses(struct loop_timer *timer, void *arg)
{
	struct srv_address_watch *w = arg;

	if (w->deps.host->stopping)
		return;
	if (!w->knows_role && has_become_replica(w->deps.host)) {
		w->knows_role = true;
		if (!srv_engines_any_was_ready(w->deps.engines)) {
			log_notice("this host now has an address of mgmt_svc_replicas, so the "
				   "server starts over as a replica");
			w->deps.start_over(w->deps.arg);
			return;
		}
		log_error("this host now has an address of mgmt_svc_replicas; to start its "
			  "replica, restart daos_server in maintenance (docs/maintenance.md)");
	}
	srv_engines_addresses_changed(w->deps.engines);
}

static void
on_change(struct loop_fd *changes, int fd, int events, int error, void *arg)
{
	struct srv_address_watch *w = arg;

	hw_address_watch_drain(fd);
	if (error != 0) { /* an overrun of the socket has stopped the watch */
		(void)loop_fd_want(changes, 0);
		(void)loop_fd_want(changes, LOOP_READABLE);
	}
	loop_timer_start(w->check, 0, 0);
}

int
srv_address_watch_new(const struct srv_address_watch_deps *deps, struct srv_address_watch **ret)
{
	struct srv_address_watch *w = calloc(1, sizeof(*w));
	int                       r;

	if (w == NULL)
		return -ENOMEM;
	w->deps       = *deps;
	w->knows_role = deps->host->net.is_replica;
	w->fd         = hw_address_watch_open();
	r             = loop_timer_new(deps->host->loop, check_addresses, w, &w->check);
	if (w->fd < 0) /* a sandbox may forbid it */
		log_notice("a late network address will not be noticed: %s", strerror(-w->fd));
	else if (r == 0)
		r = loop_fd_new(deps->host->loop, w->fd, on_change, w, &w->changes)
			?: loop_fd_want(w->changes, LOOP_READABLE);
	if (r < 0) {
		(void)srv_address_watch_free(w);
		return r;
	}
	loop_timer_start(w->check, 0, 0);
	*ret = w;
	return 0;
}

struct srv_address_watch *
srv_address_watch_free(struct srv_address_watch *w)
{
	if (w == NULL)
		return NULL;
	(void)loop_timer_free(w->check);
	(void)loop_fd_free(w->changes);
	closep(&w->fd);
	free(w);
	return NULL;
}
