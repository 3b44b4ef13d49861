/*
 * Speed and width are compared in the same way, as numbers; what differs is how they are printed.
 */
#include "server/ctl/link_watch.h"

#include <stdio.h>
#include <string.h>

struct pair {
	double best, now;
};

/* news: it is not as it was, unless it has been at its best all the time. */
static bool
is_news(const struct pair *was, const struct pair *is)
{
	if (is->now == is->best)
		return was != NULL && was->now != was->best;
	return was == NULL || was->now != is->now || was->best != is->best;
}

static void
speed_text(double speed, char buf[16])
{
	(void)snprintf(buf, 16, speed >= 1e9 ? "%g GT/s" : "%g T/s",
		       speed >= 1e9 ? speed / 1e9 : speed);
}

static void
width_text(double width, char buf[16])
{
	(void)snprintf(buf, 16, "x%g", width);
}

static void
tell(const char *pci_addr, unsigned port, const struct pair *is, bool speed, srv_link_cb cb,
     void *arg)
{
	char             msg[SRV_EVENT_MSG_SIZE], now[16], best[16];
	struct srv_event e = {.id       = speed ? SRV_EVENT_LINK_SPEED_CHANGED
						: SRV_EVENT_LINK_WIDTH_CHANGED,
			      .type     = SRV_EVENT_INFO,
			      .severity = is->now == is->best ? SRV_SEV_NOTICE : SRV_SEV_WARNING,
			      .msg      = msg,
			      .rank     = DAOS_RANK_NIL};

	(speed ? speed_text : width_text)(is->now, now);
	(speed ? speed_text : width_text)(is->best, best);
	(void)snprintf(msg, sizeof(msg),
		       "NVMe PCIe device at \"%s\" port-%u: link %s changed to %s (max %s)",
		       pci_addr, port, speed ? "speed" : "width", now, best);
	cb(&e, arg);
}

static struct srv_link_seen *
find(struct srv_links *l, const char *pci_addr)
{
	vec_foreach (&l->seen, s)
		if (str_eq(s->pci_addr, pci_addr))
			return s;
	return NULL;
}

void
srv_links_see(struct srv_links *l, const char *pci_addr, const struct hw_pci_link *now,
	      srv_link_cb cb, void *arg)
{
	struct srv_link_seen  fresh = {.link = *now};
	struct srv_link_seen *known = find(l, pci_addr);
	const struct pair     is[]  = {{now->max_speed, now->speed}, {now->max_width, now->width}};

	for (int k = 0; k < 2; k++) {
		struct pair was = {0};

		if (known != NULL)
			was = k == 0 ? (struct pair){known->link.max_speed, known->link.speed}
				     : (struct pair){known->link.max_width, known->link.width};
		if (is_news(known == NULL ? NULL : &was, &is[k]))
			tell(pci_addr, now->port, &is[k], k == 0, cb, arg);
	}
	if (known != NULL) {
		known->link = *now;
		return;
	}
	(void)snprintf(fresh.pci_addr, sizeof(fresh.pci_addr), "%s", pci_addr);
	(void)vec_push(&l->seen, fresh); /* without memory it is told again next time */
}

void
srv_links_fini(struct srv_links *l)
{
	vec_fini(&l->seen);
}
