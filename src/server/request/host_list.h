/* Compares the host list of a request with the addresses of the members. No I/O; any thread. */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"

struct srv_host_list {
	struct hostset *named; /* as the request has them */
	char          **hosts; /* each with its port */
	char          **names; /* the same without it; NULL for a numeric address */
	size_t          n;
};

struct srv_host_match {
	const char **addrs; /* of members that the list names; sorted, the texts borrowed */
	size_t       n;
	char        *absent; /* the other hosts of the list, folded */
};

/* Whether the work for this text is too much for the state loop. It is quick to tell. */
bool srv_host_list_is_long(const char *text);
int  srv_host_list_parse(const char *text, struct srv_host_list *ret, struct fault *f);
void srv_host_list_fini(struct srv_host_list *l);
/* ips has an entry for each host, NULL if there is nothing to add. members is sorted and unique. */
int  srv_host_list_match(const struct srv_host_list *l, const struct loop_ip *const *ips,
			 const char *const *members, size_t n_members, struct srv_host_match *ret);
void srv_host_match_fini(struct srv_host_match *m);
