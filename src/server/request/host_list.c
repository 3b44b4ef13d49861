/* Each host of the list is searched among the sorted addresses of the members. */
#include "server/request/host_list.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/hostlist.h"
#include "common/str.h"
#include "common/version.h"

#define SHORT_BYTES 4096
#define SHORT_HOSTS 1024

/* Several ranges in a name, or a step: then even the parsing of a short text can take long. */
static bool
multiplies(const char *text)
{
	for (const char *s = strchr(text, ']'); s != NULL; s = strchr(s + 1, ']'))
		if (s[strcspn(s, "[, ")] == '[')
			return true;
	return strchr(text, '/') != NULL;
}

bool
srv_host_list_is_long(const char *text)
{
	struct hostset *set = NULL;
	bool            is_long;

	if (strnlen(text, SHORT_BYTES + 1) > SHORT_BYTES || multiplies(text))
		return true;
	is_long = hostset_parse(text, &set, NULL) == 0 && hostset_count(set) > SHORT_HOSTS;
	hostset_free(set);
	return is_long;
}

void
srv_host_list_fini(struct srv_host_list *l)
{
	hostlist_free_hosts(l->names, l->names != NULL ? l->n : 0);
	hostlist_free_hosts(l->hosts, l->n);
	hostset_free(l->named);
	*l = (struct srv_host_list){0};
}

int
srv_host_list_parse(const char *text, struct srv_host_list *ret, struct fault *f)
{
	struct srv_host_list l = {0};
	struct in_addr       ip;
	int                  r = hostlist_with_port(&text, 1, DAOS_DEFAULT_PORT, &l.hosts, &l.n, f);

	if (r == 0) {
		l.names = calloc(l.n + 1, sizeof(*l.names));
		r       = l.names == NULL ? -ENOMEM : hostset_parse(text, &l.named, f);
	}
	for (size_t i = 0; r == 0 && i < l.n; i++) {
		l.names[i] = address_host_dup(l.hosts[i]);
		if (l.names[i] == NULL)
			r = -ENOMEM;
		else if (inet_pton(AF_INET, l.names[i], &ip) == 1)
			free(TAKE_PTR(l.names[i]));
	}
	if (r < 0)
		srv_host_list_fini(&l);
	else
		*ret = l;
	return r;
}

/* Of several addresses of a name, the lowest that a member has counts. NULL: none has any. */
static const char *const *
find_member(const char *host, const struct loop_ip *ips, const char *const *members, size_t n)
{
	const char *const *found  = NULL;
	uint32_t           lowest = UINT32_MAX;

	if (ips == NULL || ips->n_all == 0)
		return bsearch(&host, members, n, sizeof(*members), str_order);
	for (size_t i = 0; i <= ips->n_all; i++) {
		char               ip[INET_ADDRSTRLEN], text[INET_ADDRSTRLEN + 24];
		const char        *addr = text;
		const char *const *member;
		struct in_addr     a = {0};

		if (i < ips->n_all)
			a.s_addr = ips->all[i];
		else /* the lowest of all, which may not be among the first */
			(void)inet_pton(AF_INET, ips->s, &a);
		(void)inet_ntop(AF_INET, &a, ip, sizeof(ip)); /* it fits */
		(void)snprintf(text, sizeof(text), "%s%s", ip, address_port_suffix(host));
		member = bsearch(&addr, members, n, sizeof(*members), str_order);
		if (member != NULL && ntohl(a.s_addr) < lowest) {
			found  = member;
			lowest = ntohl(a.s_addr);
		}
	}
	return found;
}

/* As the request wrote it: without the port, if that was added. */
static int
add_absent(struct hostset *absent, const struct hostset *named, const char *host)
{
	_cleanup_(freep) char *bare  = address_host_dup(host);
	bool                   added = false;
	int                    r     = bare == NULL ? -ENOMEM : 0;

	if (r == 0 && address_port(host) == DAOS_DEFAULT_PORT)
		r = hostset_within(named, bare, &added, NULL);
	return r < 0 ? r : hostset_insert(absent, added ? bare : host, NULL);
}

int
srv_host_list_match(const struct srv_host_list *l, const struct loop_ip *const *ips,
		    const char *const *members, size_t n_members, struct srv_host_match *ret)
{
	struct srv_host_match m      = {.addrs = calloc(n_members + 1, sizeof(*m.addrs))};
	struct hostset       *absent = NULL;
	int                   r      = m.addrs == NULL ? -ENOMEM : hostset_new(&absent);

	for (size_t i = 0; r == 0 && i < l->n; i++) {
		const char *const *member = find_member(l->hosts[i], ips[i], members, n_members);

		if (member != NULL)
			m.addrs[member - members] = *member;
		else
			r = add_absent(absent, l->named, l->hosts[i]);
	}
	for (size_t i = 0; r == 0 && i < n_members; i++)
		if (m.addrs[i] != NULL)
			m.addrs[m.n++] = m.addrs[i];
	if (r == 0) {
		m.absent = hostset_text(absent);
		r        = m.absent == NULL ? -ENOMEM : 0;
	}
	hostset_free(absent);
	if (r < 0)
		srv_host_match_fini(&m);
	else
		*ret = m;
	return r;
}

void
srv_host_match_fini(struct srv_host_match *m)
{
	free(m->addrs);
	free(m->absent);
	*m = (struct srv_host_match){0};
}
