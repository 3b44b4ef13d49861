/*
 * The exec itself. It must happen on the main thread: that thread forked the engines, and their
 * parent-death signal fires when it exits. An exec() by that thread does not end it.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "common/inherit.h"
#include "common/log.h"
#include "common/service_notify.h"
#include "drpc/server_socket.h"
#include "harness/handover.h"
#include "rpc/listener.h"
#include "server/daemon/crash.h"
#include "server/daemon/reexec_private.h"
#include "server/daemon/resume_private.h"

static int
execute(const struct srv_opts *opts)
{
	sigset_t mask;
	int      r;

	log_info("executing %s; the engines keep running", opts->program);
	service_notify("RELOADING=1");
	srv_resume_block_signals(&mask);
	srv_crash_ignore_signals(true);
	r = inherit_exec(opts->program, opts->argv);
	srv_crash_ignore_signals(false);
	(void)sigprocmask(SIG_SETMASK, &mask, NULL); /* the arguments are valid */
	service_notify("READY=1");
	return r;
}

static int
fd_or_errno(int fd)
{
	return fd < 0 ? -errno : fd;
}

int
srv_reexec_exec(struct srv_reexec *x, struct fault *f)
{
	const struct srv_reexec_deps *d       = &x->deps;
	const struct har_harness     *harness = srv_engines_harness(d->modules->engines);
	_cleanup_(closep) int         state =
	    srv_handover_write(d->opts, d->host, d->modules, &x->database);
	_cleanup_(closep) int previous = fd_or_errno(open("/proc/self/exe", O_PATH | O_CLOEXEC));
	_cleanup_(closep) int failure =
	    fd_or_errno(memfd_create("daos_server-failure", MFD_CLOEXEC));
	_cleanup_(closep) int grpc = rpc_listener_dup(d->rpc);
	const struct {
		const char *name;
		int         fd;
	} offers[] = {
	    {SRV_FD_STATE, state},
	    {SRV_FD_PREVIOUS, previous},
	    {SRV_FD_FAILURE, failure},
	    {SRV_FD_REQUESTER, x->requester_fd},
	    {SRV_FD_LOCK, d->lock_fd},
	    {SRV_FD_GRPC, grpc},
	    {SRV_FD_DRPC, drpc_server_listen_fd(d->drpc)},
	    {SRV_FD_REEXEC, x->listen_fd},
	};
	int r = har_harness_offer_pipes(harness);

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(offers); i++)
		r = offers[i].fd < 0 ? offers[i].fd : inherit_offer(offers[i].name, offers[i].fd);
	if (r == 0)
		r = execute(d->opts);
	for (size_t i = 0; i < ARRAY_SIZE(offers); i++)
		inherit_withdraw(offers[i].name);
	har_harness_withdraw_pipes(harness);
	return fault_plain(f, r, "%s cannot be executed: %s", d->opts->program, strerror(-r));
}
