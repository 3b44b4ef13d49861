/*
 * It polls, because netlink does not report the state of an InfiniBand port. An interface that does not
 * exist may be misspelled, so that start fails at once, and the service manager repeats it.
 */
#include "server/daemon/network_wait.h"

#include <arpa/inet.h>
#include <string.h>

#include "common/log.h"
#include "common/service_notify.h"
#include "hw/net_address.h"
#include "server/daemon/stop_signals.h"
#include "server/host/preflight.h"

#define BOOT_WAIT_S 60

static bool
fabric_lacks_address(const struct srv_host *host)
{
	for (size_t i = 0; i < host->cfg->n_engines; i++) {
		const struct hw_netif *nif =
		    hw_netifs_find(&host->ifs, host->cfg->engines[i].fabric.fabric_iface ?: "");

		if (nif != NULL && nif->n_addrs == 0)
			return true;
	}
	return false;
}

/* An absent control_addr is a mistake, unless a fabric interface may still get it. */
static bool
is_control_addr_late(const struct srv_host *host, struct fault *why)
{
	struct sockaddr_in address = {.sin_family = AF_INET};

	if (!fabric_lacks_address(host) ||
	    inet_pton(AF_INET, host->cfg->control_addr, &address.sin_addr) != 1 ||
	    !hw_address_is_absent((const struct sockaddr *)&address))
		return false;
	(void)fault_plain(why, -EAGAIN, "no interface has control_addr %s",
			  host->cfg->control_addr);
	return true;
}

static bool
is_control_iface_late(const struct srv_host *host, struct fault *why)
{
	const struct hw_netif *nif = hw_netifs_find(&host->ifs, host->cfg->control_iface ?: "");

	if (nif == NULL || (nif->up && nif->n_addrs > 0))
		return false;
	(void)fault_plain(why, -EAGAIN, "control_iface %s %s", nif->name,
			  nif->up ? "has no IPv4 address" : "is down");
	return true;
}

static bool
must_wait(const struct srv_host *host, struct fault *why)
{
	int r = srv_check_fabric(host->cfg, &host->ifs, why);

	if (r < 0)
		return r == -EAGAIN || r == -ENETDOWN;
	return str_empty(host->cfg->control_addr) ? is_control_iface_late(host, why)
						  : is_control_addr_late(host, why);
}

/*
 * At first this keeps systemd from ending the start, whose rest still gets the default time. But the
 * boot waits for this unit, and so may a unit that brings the link up. So the start is declared done
 * after a while, and only the status shows the wait.
 */
static void
report_wait(const char *reason, uint64_t waited_s)
{
	_cleanup_(freep) char *state = str_format(
	    "STATUS=%s%s", reason, waited_s < BOOT_WAIT_S ? "\nEXTEND_TIMEOUT_USEC=90000000" : "");

	if (state != NULL)
		service_notify(marks_strip(state));
	if (waited_s == BOOT_WAIT_S)
		service_notify("READY=1");
}

static int
poll_interfaces(struct srv_host *host, const sigset_t *stop, struct fault *f)
{
	const struct timespec step   = {.tv_sec = 1};
	struct fault          logged = FAULT_INIT;

	for (uint64_t waited_s = 0;; waited_s++) {
		struct fault why = FAULT_INIT;
		int          r   = hw_netifs_read(NULL, &host->ifs);

		if (r < 0)
			return fault_plain(f, r, "cannot list network interfaces: %s",
					   strerror(-r));
		if (!must_wait(host, &why))
			break;
		if (!str_eq(logged.description, why.description))
			log_error("%s: the start waits for it", why.description);
		logged = why;
		report_wait(why.description, waited_s);
		hw_netifs_fini(&host->ifs);
		if (sigtimedwait(stop, NULL, &step) > 0)
			return -ECANCELED;
	}
	if (logged.set)
		service_notify("STATUS=");
	return 0;
}

int
srv_network_wait(struct srv_host *host, struct fault *f)
{
	sigset_t stop, before;
	int      r;

	srv_stop_signals(&stop);
	(void)pthread_sigmask(SIG_BLOCK, &stop, &before); /* the arguments are valid */
	r = poll_interfaces(host, &stop, f);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return r;
}
