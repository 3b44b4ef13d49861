/*
 * Whether an engine may join, and as what.
 *
 * The order of checks is part of the behaviour: a peer sees the first that fails. A request is
 * judged by the record of its rank when it names one, else by that of its UUID; without a record it
 * becomes a new member.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/advice.h"
#include "common/error_cause.h"
#include "common/fault_domain.h"
#include "common/foreign_phrases.h"
#include "common/str.h"
#include "common/version.h"

#include "system/defect.h"
#include "system/membership.h"

#define MAX_PROVIDER 128
/* What most refusals begin with. */
#define PREFIX "failed to join system: "

/* A request taken apart. */
struct parsed {
	const struct sys_join_req *req;
	struct uuid                uuid;
	struct fault_domain       *domain;
	char                      *domain_text; /* that the member gets */
	const char                *former_name; /* the host's domain, if its new name replaces that */
};

const char *
sys_join_event_reason(const struct sys_join_outcome *o)
{
	const char *text = o->fault.description;

	switch (o->reason) {
	case SYS_JOIN_WRONG_PROVIDER:
	case SYS_JOIN_ADMIN_EXCLUDED:
	case SYS_JOIN_UUID_CHANGED:
	case SYS_JOIN_ADDR_CHANGED:
		return text + (strncmp(text, PREFIX, strlen(PREFIX)) == 0 ? strlen(PREFIX) : 0);
	default:
		return NULL;
	}
}

int
sys_join_addr(const char *named, const char *peer_ip, char ret[SYS_ADDR_SIZE])
{
	char            ip[INET6_ADDRSTRLEN];
	const char     *port = address_port_suffix(named), *use;
	struct in_addr  v4;
	struct in6_addr v6;

	if (address_port(named) == 0 || address_host_copy(named, ip, sizeof(ip)) < 0)
		return -EINVAL;
	use = strcmp(ip, "0.0.0.0") == 0 || strcmp(ip, "::") == 0 ? peer_ip : ip;
	if (inet_pton(AF_INET, use, &v4) == 1)
		(void)snprintf(ret, SYS_ADDR_SIZE, "%s%s", use, port);
	else if (inet_pton(AF_INET6, use, &v6) == 1)
		(void)snprintf(ret, SYS_ADDR_SIZE, "[%s]%s", use, port);
	else
		return -EINVAL;
	return 0;
}

int
sys_uri_provider(const char *uri, char *buf, size_t size)
{
	const char *end = strstr(uri, "://");

	if (end == NULL)
		return -EINVAL;
	if ((size_t)(end - uri) >= size)
		return -ENAMETOOLONG;
	memcpy(buf, uri, (size_t)(end - uri));
	buf[end - uri] = '\0';
	return 0;
}

/* ---- refusals ---- */

static int __attribute__((format(printf, 3, 4)))
refuse(struct sys_join_outcome *out, enum sys_join_reason reason, const char *fmt, ...)
{
	char    text[512];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	*out = (struct sys_join_outcome){
	    .result = SYS_JOIN_REFUSED, .reason = reason, .rank = DAOS_RANK_NIL};
	(void)fault_plain(&out->fault, -EINVAL, "%s", text);
	return -EINVAL;
}

static int __attribute__((format(printf, 4, 5)))
refuse_coded(struct sys_join_outcome *out, enum sys_join_reason reason, enum fault_code code,
	     const char *fmt, ...)
{
	char    text[1024];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	*out = (struct sys_join_outcome){
	    .result = SYS_JOIN_REFUSED, .reason = reason, .rank = DAOS_RANK_NIL};
	(void)fault_set(&out->fault, code, "%s", text);
	return -EINVAL;
}

/* ---- checks that need no record ---- */

static int
check_sizes(const struct sys_join_req *req, struct sys_join_outcome *out)
{
	if (strlen(req->uri) > SYS_MAX_URI)
		return refuse(out, SYS_JOIN_BAD_REQUEST, "fabric URI of %zu bytes is too long",
			      strlen(req->uri));
	if (req->n_secondary_uris > SYS_MAX_SECONDARY || req->n_secondary_nctxs > SYS_MAX_SECONDARY)
		return refuse(out, SYS_JOIN_BAD_REQUEST, "more than %d secondary fabric URIs",
			      SYS_MAX_SECONDARY);
	for (size_t i = 0; i < req->n_secondary_uris; i++) {
		if (strlen(req->secondary_uris[i]) > SYS_MAX_URI)
			return refuse(out, SYS_JOIN_BAD_REQUEST,
				      "secondary fabric URI %zu is too long", i);
	}
	if (str_empty(req->addr) || strlen(req->addr) >= SYS_ADDR_SIZE)
		return refuse(out, SYS_JOIN_BAD_REQUEST, "invalid control address \"%.64s\"",
			      req->addr);
	return 0;
}

/* A record of an earlier release does not say so, but only a path like `/name` can be one. */
static bool
may_be_host_name(const struct sys_member *m)
{
	return !m->has_configured_domain && strpbrk(m->fault_domain + 1, "/=") == NULL;
}

/* The engine's own record or else the newest of its host, if a host's name gave its domain. */
static const struct sys_member *
find_named(const struct sys_members *ms, const struct sys_join_req *req, const struct uuid *uuid)
{
	const struct sys_member *own = sys_members_by_uuid(ms, uuid);

	if (own != NULL && may_be_host_name(own))
		return own;
	for (size_t i = ms->n; i > 0; i--)
		if (str_eq(ms->v[i - 1]->addr, req->addr) && may_be_host_name(ms->v[i - 1]))
			return ms->v[i - 1];
	return NULL;
}

/* A name that would get the join refused is none. */
static bool
is_plain_name(const char *path)
{
	struct fault_domain *d        = NULL;
	bool                 is_plain = path != NULL && fault_domain_parse(path, &d, NULL) == 0 &&
			fault_domain_n_levels(d) == 1 && !fault_domain_has_labels(d) &&
			!fault_domain_has_control_characters(d);

	(void)fault_domain_free(d); /* always NULL */
	return is_plain;
}

/* A new name never merges domains: hosts that boot before they get their names all have the same. */
static bool
may_take_name(const struct sys_members *ms, const struct sys_join_req *req)
{
	if (!req->is_host_unused || req->replace || !is_plain_name(req->fault_domain))
		return false;
	for (size_t i = 0; i < ms->n; i++)
		if (str_eq(ms->v[i]->fault_domain, req->fault_domain) &&
		    !str_eq(ms->v[i]->addr, req->addr))
			return false;
	return true;
}

/*
 * Pools keep the domains that they were created with, so a host's domain follows its name only while
 * no pool uses the host. The engines of one host share it, whenever they first join.
 */
static const char *
choose_domain(const struct sys_members *ms, struct parsed *p)
{
	const struct sys_join_req *req = p->req;
	const struct sys_member   *named =
            req->domain_source == SYS_DOMAIN_HOST_NAME ? find_named(ms, req, &p->uuid) : NULL;

	if (named == NULL || str_eq(named->fault_domain, req->fault_domain))
		return req->fault_domain;
	if (!may_take_name(ms, req))
		return named->fault_domain;
	p->former_name = named->fault_domain;
	return req->fault_domain;
}

bool
sys_join_renames(const struct sys_join_req *req, const struct sys_member *m)
{
	return str_eq(m->addr, req->addr) && may_be_host_name(m) &&
	       !str_eq(m->fault_domain, req->fault_domain);
}

static int
parse_domain(const struct sys_members *ms, struct parsed *p, struct sys_join_outcome *out)
{
	struct fault f    = FAULT_INIT;
	const char  *text = choose_domain(ms, p) ?: "";
	int          r;

	if (strlen(text) > SYS_MAX_FAULT_DOMAIN)
		return refuse_coded(out, SYS_JOIN_BAD_FAULT_DOMAIN,
				    FAULT_SERVER_CONFIG_FAULT_DOMAIN_INVALID,
				    "invalid fault domain: it has %zu characters", strlen(text));
	r = fault_domain_parse(text, &p->domain, &f);
	if (r == -ENOMEM)
		return r;
	if (r < 0)
		return refuse_coded(out, SYS_JOIN_BAD_FAULT_DOMAIN,
				    FAULT_SERVER_CONFIG_FAULT_DOMAIN_INVALID,
				    "invalid fault domain: %s", f.description);
	if (fault_domain_n_levels(p->domain) == 0)
		return refuse(out, SYS_JOIN_BAD_FAULT_DOMAIN, "no fault domain in join request");
	p->domain_text = fault_domain_text(p->domain);
	return p->domain_text != NULL ? 0 : -ENOMEM;
}

/* The labels of a path, "=" between levels; empty ones for a path without. NULL on no memory. */
static char *
labels_of(const struct fault_domain *d, const char *separator)
{
	struct strbuf b = STRBUF_INIT;
	size_t        n = fault_domain_n_levels(d);

	for (size_t i = 0; i < n; i++) {
		const char *text = fault_domain_level_text(d, i);
		const char *eq   = fault_domain_has_labels(d) ? strchr(text, '=') : NULL;

		if (i > 0)
			strbuf_add(&b, separator);
		if (eq != NULL)
			strbuf_add_len(&b, text, (size_t)(eq - text));
	}
	strbuf_add(&b, "");
	return strbuf_error(&b) ? NULL : b.s != NULL ? strbuf_take(&b) : strdup("");
}

/* Stored labels as shown in an error: nothing for an unlabelled system. */
static char *
labels_to_show(const char *stored)
{
	struct strbuf b = STRBUF_INIT;

	if (stored[0] != '=' && stored[0] != '\0') {
		for (; *stored != '\0'; stored++) {
			if (*stored == '=')
				strbuf_add(&b, ", ");
			else
				strbuf_add_char(&b, *stored);
		}
	}
	return strbuf_error(&b) ? NULL : b.s != NULL ? strbuf_take(&b) : strdup("");
}

static size_t
path_levels(const char *path)
{
	size_t n = 0;

	for (; *path != '\0'; path++)
		n += *path == '/';
	return n;
}

/* Whether a path of one level has this label; "" stands for none. */
static bool
has_label(const char *path, const char *label)
{
	const char *eq  = strchr(path, '=');
	size_t      len = eq == NULL ? 0 : (size_t)(eq - path) - 1;

	return strlen(label) == len && strncmp(path + 1, label, len) == 0;
}

/* Whether a member of the host at addr (or else, of any other host) has this label. */
static bool
label_in_use(const struct sys_members *ms, const char *label, const char *addr, bool same_host)
{
	for (size_t i = 0; i < ms->n; i++)
		if (has_label(ms->v[i]->fault_domain, label) &&
		    str_eq(ms->v[i]->addr, addr) == same_host)
			return true;
	return false;
}

/*
 * The labels that a request must have; NULL when it may set them. The attribute cannot hold "one
 * level without a label", so the members decide that case. An earlier release let one host record
 * its label there: in such a database, every host keeps the label it was admitted with.
 */
static const char *
expected_labels(const struct sys_join_env *env, const struct parsed *p, const char *labels)
{
	const struct sys_members *ms = &env->members;

	if (ms->n == 0 || path_levels(ms->v[0]->fault_domain) != 1 ||
	    fault_domain_n_levels(p->domain) != 1 ||
	    (env->labels != NULL && strchr(env->labels, '=') != NULL))
		return env->labels;
	if (labels[0] == '\0' && env->labels == NULL)
		return NULL;
	if (label_in_use(ms, labels, p->req->addr, true))
		return labels;
	return label_in_use(ms, "", p->req->addr, false) ? "" : env->labels;
}

static int
check_labels(const struct sys_join_env *env, const struct parsed *p, struct sys_join_outcome *out,
	     char **ret_labels)
{
	_cleanup_(freep) char *labels = labels_of(p->domain, "=");
	_cleanup_(freep) char *mine = NULL, *theirs = NULL;
	const char            *expected;

	if (labels == NULL)
		return -ENOMEM;
	expected = expected_labels(env, p, labels);
	if (expected == NULL) {
		*ret_labels = TAKE_PTR(labels);
		return 0;
	}
	if (strcmp(labels, expected) == 0)
		return 0;
	mine   = fault_domain_has_labels(p->domain) ? labels_of(p->domain, ", ") : strdup("");
	theirs = labels_to_show(expected);
	if (mine == NULL || theirs == NULL)
		return -ENOMEM;
	return refuse_coded(out, SYS_JOIN_BAD_LABELS, FAULT_SERVER_BAD_FAULT_DOMAIN_LABELS,
			    "labels in join request [%s] don't match system labels [%s] for server "
			    "%s (fault path: %s)",
			    mine, theirs, p->req->uri, p->req->fault_domain);
}

static int
check_provider(const struct sys_join_env *env, const struct sys_join_req *req,
	       struct sys_join_outcome *out)
{
	char   provider[MAX_PROVIDER];
	size_t first;

	if (sys_uri_provider(req->uri, provider, sizeof(provider)) < 0)
		return refuse(out, SYS_JOIN_BAD_REQUEST,
			      "unable to parse fabric provider from URI \"%.128s\"", req->uri);
	if (str_empty(env->providers))
		return refuse(out, SYS_JOIN_NO_PROVIDER, "leader step-up in progress (try again)");
	/* The primary one; a system with several has them in the same order on every server. */
	first = strcspn(env->providers, ",");
	if (strcmp(provider, env->providers) == 0 ||
	    (strlen(provider) == first && strncmp(provider, env->providers, first) == 0))
		return 0;
	return refuse(out, SYS_JOIN_WRONG_PROVIDER,
		      "rank %" PRIu32
		      " fabric provider \"%s\" does not match system provider \"%s\"",
		      req->rank, provider, env->providers);
}

/* ---- the record ---- */

/* All members have paths of one depth; rank is left out of the comparison. */
static int
check_depth(const struct sys_join_env *env, const struct parsed *p, uint32_t rank,
	    struct sys_join_outcome *out)
{
	for (size_t i = 0; i < env->members.n; i++) {
		size_t want;

		if (env->members.v[i]->rank == rank)
			continue;
		want = path_levels(env->members.v[i]->fault_domain);
		if (want == fault_domain_n_levels(p->domain))
			return 0;
		return refuse_coded(
		    out, SYS_JOIN_BAD_DEPTH, FAULT_SYSTEM_BAD_FAULT_DOMAIN_DEPTH,
		    "cannot join system with fault domain \"%s\", need layers = %zu",
		    p->domain_text, want);
	}
	return 0;
}

/* Earlier releases have accepted them, so only a domain that is new to the system is refused. */
static int
check_characters(const struct sys_join_env *env, const struct parsed *p,
		 const struct sys_member *cur, struct sys_join_outcome *out)
{
	bool is_forgotten = cur == NULL && p->req->had_rank && p->req->rank != DAOS_RANK_NIL;

	if (!fault_domain_has_control_characters(p->domain) || is_forgotten)
		return 0;
	for (size_t i = 0; i < env->members.n; i++)
		if (str_eq(env->members.v[i]->fault_domain, p->domain_text))
			return 0;
	return refuse_coded(out, SYS_JOIN_BAD_FAULT_DOMAIN, FAULT_SERVER_CONFIG_FAULT_DOMAIN_INVALID,
			    "invalid fault domain: it contains a control character");
}

static int
fill_record(const struct parsed *p, uint32_t rank, enum sys_member_state state,
	    struct sys_member *ret)
{
	const struct sys_join_req *req    = p->req;
	struct sys_member          borrow = {.rank              = rank,
					     .uuid              = p->uuid,
					     .state             = state,
					     .info              = NULL,
					     .incarnation       = req->incarnation,
					     .uri               = (char *)req->uri,
					     .nctxs             = req->nctxs,
					     .secondary_uris    = (char **)req->secondary_uris,
					     .secondary_nctxs   = (uint32_t *)req->secondary_nctxs,
					     .n_secondary_uris  = req->n_secondary_uris,
					     .n_secondary_nctxs = req->n_secondary_nctxs,
					     .fault_domain      = p->domain_text};

	borrow.has_configured_domain = req->domain_source == SYS_DOMAIN_CONFIGURED;
	memcpy(borrow.addr, req->addr, strlen(req->addr) + 1); /* its size was checked */
	return sys_member_dup(&borrow, ret);
}

static void
admit(struct sys_join_outcome *out, enum sys_join_result result, const struct sys_member *m,
      enum sys_member_state prev)
{
	*out = (struct sys_join_outcome){.result     = result,
					 .reason     = SYS_JOIN_OK,
					 .rank       = m->rank,
					 .state      = m->state,
					 .prev_state = prev};
}

static int
refuse_other_uuid(const struct parsed *p, const struct sys_member *cur,
		  struct sys_join_outcome *out)
{
	char rank[16];

	(void)snprintf(rank, sizeof(rank), "%" PRIu32, cur->rank);
	(void)refuse(out, SYS_JOIN_UUID_CHANGED,
		     PREFIX "can't rejoin member with rank %s: uuid changed from %s -> %s", rank,
		     cur->uuid.s, p->uuid.s);
	if (str_eq(p->req->addr, cur->addr))
		fault_advise(&out->fault, ADVICE(SET_UUID, .ranks = rank),
			     "if the rank was replaced after a restored backup, run: " CMD(
				 "dmg system set-uuid " ARG " " ARG),
			     rank, p->uuid.s);
	return -EINVAL;
}

static int
refuse_other_address(const char *address, const struct sys_member *cur,
		     struct sys_join_outcome *out)
{
	(void)refuse(out, SYS_JOIN_ADDR_CHANGED,
		     PREFIX "can't rejoin member %s (rank %" PRIu32
			    "): control address changed from %s -> %s",
		     cur->uuid.s, cur->rank, cur->addr, address);
	fault_advise(&out->fault, ADVICE(SET_ADDRESS, .hosts = address),
		     "if the host has moved, run: " CMD("dmg system set-address " ARG " " ARG),
		     cur->addr, address);
	return -EINVAL;
}

static int
rejoin(const struct sys_join_env *env, const struct parsed *p, const struct sys_member *cur,
       struct sys_join_outcome *out, struct sys_member *ret)
{
	const struct sys_join_req *req = p->req;
	int r = env->members.n != 1 ? check_depth(env, p, cur->rank, out) : 0;

	if (r < 0)
		return r;
	if (cur->state == SYS_MEMBER_ADMIN_EXCLUDED)
		return refuse(out, SYS_JOIN_ADMIN_EXCLUDED,
			      PREFIX "member %s (rank %" PRIu32 ") " FOREIGN_ADMIN_EXCLUDED,
			      cur->uuid.s, cur->rank);
	if (strcmp(p->uuid.s, cur->uuid.s) != 0)
		return refuse_other_uuid(p, cur, out);
	if (strcmp(req->addr, cur->addr) != 0 && !SYS_HAS_DEFECT(UUID_TWICE))
		return refuse_other_address(req->addr, cur, out);
	r = fill_record(p, cur->rank,
			req->check_mode ? SYS_MEMBER_CHECKER_STARTED : SYS_MEMBER_JOINED, ret);
	if (r < 0)
		return r;
	admit(out, SYS_JOIN_REJOINED, ret, cur->state);
	if (!str_eq(cur->fault_domain, ret->fault_domain))
		(void)snprintf(out->former_domain, sizeof(out->former_domain), "%s",
			       cur->fault_domain);
	return 0;
}

static unsigned
count_mismatches(const struct sys_member *m, const struct sys_join_req *req, const char *domain)
{
	bool secondary = m->n_secondary_uris == req->n_secondary_uris;
	bool contexts  = m->n_secondary_nctxs == req->n_secondary_nctxs;

	for (size_t i = 0; secondary && i < req->n_secondary_uris; i++)
		secondary = strcmp(m->secondary_uris[i], req->secondary_uris[i]) == 0;
	for (size_t i = 0; contexts && i < req->n_secondary_nctxs; i++)
		contexts = m->secondary_nctxs[i] == req->secondary_nctxs[i];
	return (unsigned)(strcmp(m->addr, req->addr) != 0) +
	       (unsigned)(strcmp(m->uri, req->uri) != 0) + (unsigned)!secondary +
	       (unsigned)(m->nctxs != req->nctxs) + (unsigned)!contexts +
	       (unsigned)(strcmp(m->fault_domain, domain) != 0);
}

/* A host that has got new ranks matches its former ones too. The one that started last counts. */
static const struct sys_member *
find_alike(const struct sys_members *ms, const struct parsed *p)
{
	const struct sys_member *newest = NULL;

	for (size_t i = 0; i < ms->n; i++)
		if (str_eq(ms->v[i]->addr, p->req->addr) &&
		    count_mismatches(ms->v[i], p->req, p->domain_text) == 0 &&
		    (newest == NULL || ms->v[i]->incarnation >= newest->incarnation))
			newest = ms->v[i];
	return newest;
}

/* Storage that has a rank is never refused: a restored database may have forgotten that one. */
static int
check_not_reformatted(const struct sys_members *ms, const struct parsed *p,
		      struct sys_join_outcome *out)
{
	const struct sys_join_req *req = p->req;
	const struct sys_member   *m;

	if (req->wants_new_rank || (req->rank != DAOS_RANK_NIL && !req->is_preference))
		return 0;
	m = find_alike(ms, p);
	if (m == NULL)
		return 0;
	(void)refuse_coded(out, SYS_JOIN_REFORMATTED, FAULT_SYSTEM_JOIN_MEMBER_EXISTS,
			   "rank %" PRIu32 " already exists at this address" CAUSE_TEXT_REFORMATTED,
			   m->rank);
	fault_advise(&out->fault, ADVICE(MOUNT_STORAGE, .hosts = req->addr),
		     "check that the rank's storage is mounted");
	fault_advise(&out->fault, ADVICE(REPLACE_RANKS, .hosts = req->addr),
		     "Only if it is lost for good, run " CMD_HARM(
			 REPLACE_RANKS, "dmg storage format --replace -l " HOST_ARG) " to keep the rank",
		     req->addr);
	fault_advise(&out->fault, ADVICE(RENUMBER_RANKS, .hosts = req->addr),
		     "Or give it up for a new one: " CMD_HARM(
			 RENUMBER_RANKS, "dmg storage format --new-rank -l " HOST_ARG),
		     req->addr);
	return -EINVAL;
}

/* The counter, moved past numbers that members asked for. */
static uint32_t
free_rank(const struct sys_join_env *env)
{
	uint32_t rank = env->next_rank;

	if (SYS_HAS_DEFECT(RANK_TWICE) && rank % 4 == 0)
		return rank - 1;
	while (rank < DAOS_RANK_NIL && sys_members_by_rank(&env->members, rank) != NULL)
		rank++;
	return rank;
}

static int
join_new(const struct sys_join_env *env, const struct parsed *p, struct sys_join_outcome *out,
	 struct sys_member *ret, uint32_t *ret_next)
{
	uint32_t rank = p->req->rank;
	int      r    = check_depth(env, p, DAOS_RANK_NIL, out);

	if (r < 0)
		return r;
	if (sys_members_by_uuid(&env->members, &p->uuid) != NULL)
		return refuse(out, SYS_JOIN_UUID_EXISTS,
			      PREFIX "failed to add new member: member with uuid %s already exists",
			      p->uuid.s);
	r = check_not_reformatted(&env->members, p, out);
	if (r < 0)
		return r;
	*ret_next = env->next_rank;
	if (rank == DAOS_RANK_NIL) {
		rank = free_rank(env);
		if (rank >= DAOS_RANK_NIL - 1)
			return refuse(out, SYS_JOIN_NO_RANKS_LEFT,
				      PREFIX "all rank numbers have been given out");
		*ret_next = rank + 1;
	}
	/* Also with check_mode: the checker meets a new member as a joined one. */
	r = fill_record(p, rank, SYS_MEMBER_JOINED, ret);
	if (r == 0)
		admit(out, SYS_JOIN_ADDED, ret, SYS_MEMBER_UNKNOWN);
	return r;
}

/* ---- replacing ---- */

static void
advise_plain_format(const struct parsed *p, struct fault *f)
{
	fault_advise(f, ADVICE(FORMAT_HOSTS, .hosts = p->req->addr),
		     "only if the host never had a rank, format it without --replace: " CMD(
			 "dmg storage format -l " HOST_ARG),
		     p->req->addr);
}

static const struct sys_member *
find_replaced(const struct sys_members *ms, const struct parsed *p, struct sys_join_outcome *out)
{
	const struct sys_member *newest = find_alike(ms, p);
	unsigned                 fewest = UINT32_MAX;

	if (p->req->rank != DAOS_RANK_NIL) {
		(void)refuse(out, SYS_JOIN_BAD_REQUEST, "unexpected rank in replace-rank request");
		return NULL;
	}
	if (ms->n == 0) {
		(void)refuse(out, SYS_JOIN_NOTHING_TO_REPLACE, "empty system membership");
		fault_advise(&out->fault, ADVICE(INSPECT), "see " CMD("dmg system query -v"));
		advise_plain_format(p, &out->fault);
		return NULL;
	}
	if (newest != NULL) {
		if (strcmp(newest->uuid.s, p->uuid.s) != 0)
			return newest;
		(void)refuse(out, SYS_JOIN_UUID_EXISTS, "member with uuid %s already exists",
			     p->uuid.s);
		return NULL;
	}
	(void)refuse_coded(out, SYS_JOIN_NOTHING_TO_REPLACE,
			   FAULT_SYSTEM_JOIN_REPLACE_RANK_NOT_FOUND,
			   "system member could not be found from join request fields");
	for (size_t i = 0; i < ms->n; i++)
		fewest = MIN(fewest, count_mismatches(ms->v[i], p->req, p->domain_text));
	if (fewest > 1) {
		fault_advise(&out->fault, ADVICE(INSPECT),
			     "no member record resembles the engines of %s: compare its "
			     "configuration with " CMD("dmg system query -v"),
			     p->req->addr);
		advise_plain_format(p, &out->fault);
	} else {
		fault_resolve(
		    &out->fault,
		    "check that %s is the host whose engine was excluded; its addresses, fault "
		    "domain, targets and helpers must be as before",
		    p->req->addr);
	}
	return NULL;
}

static int
replace(const struct sys_join_env *env, const struct parsed *p, struct sys_join_outcome *out,
	struct sys_member *ret)
{
	const struct sys_member *cur = find_replaced(&env->members, p, out);
	int                      r;

	if (cur == NULL)
		return -EINVAL;
	if (cur->state == SYS_MEMBER_ADMIN_EXCLUDED) {
		r = refuse(out, SYS_JOIN_ADMIN_EXCLUDED,
			   PREFIX "member %s (rank %" PRIu32 ") " FOREIGN_ADMIN_EXCLUDED,
			   cur->uuid.s, cur->rank);
		fault_resolve(&out->fault,
			      "end the host's maintenance, if it has one, and clear the exclusion: " CMD(
				  "dmg system clear-exclude --ranks %" PRIu32) "; then repeat the format",
			      cur->rank);
		return r;
	}
	if (sys_members_by_uuid(&env->members, &p->uuid) != NULL)
		return refuse(out, SYS_JOIN_UUID_EXISTS,
			      PREFIX "adding new member in replace-rank join request: member with "
				     "uuid %s already exists",
			      p->uuid.s);
	r = sys_member_dup(cur, ret);
	if (r < 0)
		return r;
	ret->uuid        = p->uuid;
	ret->incarnation = p->req->incarnation;
	ret->state       = SYS_MEMBER_JOINED;
	ret->info[0]     = '\0';
	admit(out, SYS_JOIN_REPLACED, ret, cur->state);
	return 0;
}

static int
parse(const struct sys_members *ms, const struct sys_join_req *req, struct parsed *p,
      struct sys_join_outcome *out)
{
	*p = (struct parsed){.req = req};
	if (uuid_from_text(req->uuid != NULL ? req->uuid : "", &p->uuid) < 0)
		return refuse(out, SYS_JOIN_BAD_REQUEST, "invalid uuid \"%.64s\"",
			      req->uuid != NULL ? req->uuid : "");
	return parse_domain(ms, p, out);
}

static void
parsed_fini(struct parsed *p)
{
	(void)fault_domain_free(p->domain); /* always NULL */
	free(p->domain_text);
}

static int
decide(const struct sys_join_env *env, const struct parsed *p, struct sys_join_outcome *out,
       struct sys_member *ret, uint32_t *ret_next, char **ret_labels)
{
	const struct sys_member *cur;
	int                      r = check_labels(env, p, out, ret_labels);

	if (r == 0)
		r = check_provider(env, p->req, out);
	if (r == 0)
		r = check_sizes(p->req, out);
	if (r < 0)
		return r;
	*ret_next = env->next_rank;
	if (p->req->replace)
		return replace(env, p, out, ret);
	cur = p->req->rank != DAOS_RANK_NIL ? sys_members_by_rank(&env->members, p->req->rank)
					    : sys_members_by_uuid(&env->members, &p->uuid);
	r = check_characters(env, p, cur, out);
	if (r < 0)
		return r;
	return cur != NULL ? rejoin(env, p, cur, out, ret) : join_new(env, p, out, ret, ret_next);
}

int
sys_join_decide(const struct sys_join_env *env, const struct sys_join_req *req,
		struct sys_join_outcome *out, struct sys_member *ret, uint32_t *ret_next,
		char **ret_labels)
{
	_cleanup_(freep) char *labels = NULL;
	struct parsed          p;
	struct sys_member      m    = SYS_MEMBER_INIT;
	uint32_t               next = env->next_rank;
	int                    r;

	*out = (struct sys_join_outcome){.result = SYS_JOIN_REFUSED, .rank = DAOS_RANK_NIL};
	r    = parse(&env->members, req, &p, out);
	if (r == 0)
		r = decide(env, &p, out, &m, &next, &labels);
	parsed_fini(&p);
	if (r == -ENOMEM)
		return r;
	if (r < 0)
		return 0; /* refused, out says why */
	if (p.former_name != NULL) {
		out->renames_host = true;
		(void)snprintf(out->former_domain, sizeof(out->former_domain), "%s", p.former_name);
	}
	*ret        = m;
	*ret_next   = next;
	*ret_labels = TAKE_PTR(labels);
	return 0;
}

int
sys_join_find_replaced(const struct sys_members *ms, const struct sys_join_req *req,
		       uint32_t *ret_rank, struct fault *f)
{
	struct sys_join_outcome  out = {0};
	struct parsed            p;
	const struct sys_member *m = NULL;
	int                      r = parse(ms, req, &p, &out);

	if (r == 0)
		m = find_replaced(ms, &p, &out);
	parsed_fini(&p);
	if (r == -ENOMEM)
		return r;
	if (m == NULL) {
		if (f != NULL)
			*f = out.fault;
		return out.reason == SYS_JOIN_NOTHING_TO_REPLACE ? -ENOENT : -EINVAL;
	}
	*ret_rank = m->rank;
	return 0;
}
