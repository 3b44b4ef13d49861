/* Asks hosts what they trust, compares that with the replicas' list and a CA file, and folds it. */
#include "security/trust.h"

#include <daos_control/health.h>
#include <daos_control/trust.h>

#include "admin/revocation.pb-c.h"
#include "common/encoding.h"
#include "common/hostlist.h"
#include "common/ranks.h"
#include "common/user_file.h"
#include "control/control_private.h"
#include "control/hostlist_names.h"
#include "mgmt/system.pb-c.h"
#include "security/revocation.h"
#include "transport/unsupported.h"

#define REPLICA_MS 5000
#define TOO_OLD    "this release cannot report its certificates"
#define HOST_MS    20000

struct survey {
	const struct daosctl_trust_req *req;
	struct ctl_fold                *fold;
	struct sec_identities           expected_cas;
	bool                            has_digest;
	bool                            is_stale; /* that replica has no leader */
	uint64_t                        digest;   /* of a replica's list */
	struct rank_set                 ranks;    /* of the hosts that have answered */
	VEC(const char *) others;                 /* addresses of the other ranks */
	VEC(const char *) failed;                 /* hosts with an error, as they were asked */
	struct hostset *failed_addresses;
	const char     *unchecked;
};

/* One host's answer, while it is judged. */
struct judgement {
	struct ctl_arena *memory;
	VEC(char *) problems;
	int error;
};

static void
survey_fini(struct survey *s)
{
	(void)ctl_fold_free(s->fold); /* always NULL */
	vec_fini(&s->expected_cas.list);
	rank_set_fini(&s->ranks);
	vec_fini(&s->others);
	vec_fini(&s->failed);
	(void)hostset_free(s->failed_addresses);
}

/* ---- one host ---- */

static void
add_problem_take(struct judgement *j, char *text)
{
	if (vec_push_take(&j->problems, text) < 0)
		j->error = -ENOMEM;
}

static bool
has_ca(const Admin__GetTrustResp *m, const char *key_id)
{
	for (size_t i = 0; i < m->n_cas; i++)
		if (str_eq(m->cas[i]->ca_key_id, key_id))
			return true;
	return false;
}

static void
compare_cas(const struct survey *s, const Admin__GetTrustResp *m, struct judgement *j)
{
	for (size_t i = 0; s->req->ca_path != NULL && i < m->n_cas; i++)
		if (!sec_identities_have_key(&s->expected_cas, m->cas[i]->ca_key_id))
			add_problem_take(j, str_format("the CA %.8s is trusted, but is not in %s",
						       m->cas[i]->ca_key_id, s->req->ca_path));
	vec_foreach (&s->expected_cas.list, ca)
		if (!has_ca(m, ca->key_id))
			add_problem_take(j, str_format("the CA %.8s of %s is not loaded",
						       ca->key_id, s->req->ca_path));
}

static bool
has_only_revoked_agents(const Admin__GetTrustResp *m)
{
	bool found = false;

	for (size_t i = 0; i < m->n_signers; i++) {
		if (strstr(m->signers[i]->subject, "/CN=agent") == NULL)
			continue;
		if (!m->signers[i]->revoked)
			return false;
		found = true;
	}
	return found;
}

static void
find_problems(const struct survey *s, const Admin__GetTrustResp *m, struct judgement *j)
{
	compare_cas(s, m, j);
	if (m->certificate->revoked)
		add_problem_take(j, strdup("the server's own certificate is revoked"));
	if (has_only_revoked_agents(m))
		add_problem_take(j,
				 strdup("all agent certificates in client_cert_dir are revoked"));
	for (size_t i = 0; i < m->n_signers; i++)
		if (str_empty(m->signers[i]->ca_key_id) && !m->signers[i]->revoked)
			add_problem_take(
			    j, str_format("%s in client_cert_dir can sign credentials with the "
					  "certificate %s, which no loaded CA has issued",
					  m->signers[i]->file, m->signers[i]->serial));
	if (s->has_digest && m->revoked_digest != s->digest)
		add_problem_take(j,
				 strdup("the revoked certificates differ from a replica's; if "
					"that lasts, check that this host reaches the replicas"));
	for (size_t i = 0; i < m->n_errors; i++)
		add_problem_take(j, strdup(m->errors[i]));
}

static struct daosctl_trusted
copy_certificate(struct ctl_arena *a, const char *use, const Admin__TrustedCertificate *m)
{
	return (struct daosctl_trusted){.use       = use,
					.file      = ctl_arena_text(a, m->file),
					.subject   = ctl_arena_text(a, m->subject),
					.serial    = ctl_arena_text(a, m->serial),
					.not_after = ctl_arena_text(a, m->not_after),
					.ca_key_id = ctl_arena_text(a, m->ca_key_id),
					.revoked   = m->revoked};
}

static void
copy_certificates(struct ctl_arena *a, const Admin__GetTrustResp *m, struct daosctl_host_trust *ret)
{
	struct daosctl_trusted *v = ctl_arena_alloc(a, m->n_cas + 1 + m->n_signers, sizeof(*v));

	if (v == NULL)
		return;
	ret->certificates = v;
	for (size_t i = 0; i < m->n_cas; i++)
		v[ret->n_certificates++] = copy_certificate(a, "ca", m->cas[i]);
	v[ret->n_certificates++] = copy_certificate(a, "server", m->certificate);
	for (size_t i = 0; i < m->n_signers; i++)
		v[ret->n_certificates++] = copy_certificate(a, "signer", m->signers[i]);
}

static void
fold_answer(struct survey *s, const char *host, const Admin__GetTrustResp *m)
{
	struct judgement          j   = {.memory = ctl_fold_memory(s->fold)};
	struct strbuf             key = STRBUF_INIT;
	struct daosctl_host_trust h   = {.n_revoked           = m->revoked,
					 .has_all_revocations = s->has_digest && !s->is_stale &&
								m->revoked_digest == s->digest};

	find_problems(s, m, &j);
	copy_certificates(j.memory, m, &h);
	h.problems   = ctl_arena_texts(j.memory, j.problems.v, j.problems.n);
	h.n_problems = h.problems != NULL ? j.problems.n : 0;
	strbuf_addf(&key, "%llx", (unsigned long long)m->revoked_digest);
	for (size_t i = 0; i < h.n_certificates; i++)
		strbuf_addf(&key, "\n%s %s %s %s %s", h.certificates[i].use, h.certificates[i].file,
			    h.certificates[i].serial, h.certificates[i].not_after,
			    h.certificates[i].ca_key_id);
	vec_foreach (&j.problems, text) {
		strbuf_addf(&key, "\n%s", *text);
		free(*text);
	}
	vec_fini(&j.problems);
	key.error = key.error ?: j.error;
	ctl_fold_value(s->fold, host, &key, &h, sizeof(h));
}

static void
take_host(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	  void *arg)
{
	char                       brief[256];
	const Admin__GetTrustResp *m = (const Admin__GetTrustResp *)message;
	struct survey             *s = arg;

	if (status->code == RPC_UNIMPLEMENTED ||
	    (status->code == RPC_OK && m->certificate == NULL)) {
		(void)marks_snprintf(brief, sizeof(brief), TOO_OLD "; " CTL_FIX_UNSUPPORTED);
		ctl_fold_error(s->fold, host, TOO_OLD, brief);
	} else if (status->code != RPC_OK) {
		ctl_fold_status(s->fold, host, status);
	} else {
		for (size_t i = 0; i < m->n_ranks; i++)
			(void)rank_set_add(&s->ranks, m->ranks[i]); /* it may be no rank */
		fold_answer(s, host, m);
		return;
	}
	/* Without memory, the host is asked again by its address. */
	if (status->fault.code != FAULT_CLIENT_CONNECTION_BAD_HOST)
		(void)vec_push(&s->failed, ctl_arena_text(ctl_fold_memory(s->fold), host));
}

/* ---- the replicas ---- */

static int
take_digest(const ProtobufCMessage *message, void *arg)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations list = {0};
	const Admin__ListRevokedResp *m = (const Admin__ListRevokedResp *)message;
	struct survey                *s = arg;
	int r = sec_revocations_parse((const char *)m->entries.data, m->entries.len, &list);

	s->digest     = sec_revocations_digest(&list);
	s->has_digest = r == 0;
	return r;
}

static bool
has_failed(const struct survey *s, const char *address)
{
	bool failed = false;

	return hostset_within(s->failed_addresses, address, &failed, NULL) == 0 && failed;
}

/* A retired host may be gone for good. */
static int
take_members(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemQueryResp *m = (const Mgmt__SystemQueryResp *)message;
	struct survey               *s = arg;
	int                          r = 0;

	for (size_t i = 0; r == 0 && i < m->n_members; i++)
		if (!rank_set_has(&s->ranks, m->members[i]->rank) &&
		    !has_failed(s, m->members[i]->addr) &&
		    !str_eq_nocase(m->members[i]->state, "adminexcluded"))
			r = vec_push(&s->others,
				     ctl_arena_text(ctl_fold_memory(s->fold), m->members[i]->addr));
	return r;
}

static void
on_stale(const char *text, void *arg)
{
	struct survey *s = arg;

	s->is_stale  = true;
	s->unchecked = ctl_arena_text(ctl_fold_memory(s->fold), text);
}

static void
ask_replica(struct daosctl *c, struct survey *s, struct ctl_sync_opts opts, const char *subject)
{
	daosctl_stale_fn     own_fn  = c->on_stale;
	void                *own_arg = c->on_stale_arg;
	struct daosctl_error e       = {0};

	if (!str_empty(s->unchecked) && !s->is_stale)
		return;
	opts.total_ms = REPLICA_MS;
	opts.arg      = s;
	daosctl_on_stale_answer(c, on_stale, s);
	if (ctl_ms_sync(c, &opts, &e) != 0)
		s->unchecked =
		    ctl_arena_take(ctl_fold_memory(s->fold),
				   str_format("no replica has listed %s: %s", subject, e.text));
	daosctl_on_stale_answer(c, own_fn, own_arg);
}

/* ---- all hosts ---- */

static int
read_expected_cas(struct survey *s, struct daosctl_error *e)
{
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	struct fault           f    = FAULT_INIT;
	int                    r    = user_file_read(s->req->ca_path, MIB, &text, &len);

	r = r ?: sec_identities_of_text(text, len, &s->expected_cas);
	if (r < 0)
		return ctl_error_set(e, r, "cannot read %s: %s", s->req->ca_path,
				     user_file_strerror(r));
	if (s->expected_cas.list.n > 0)
		return 0;
	if (encoding_refuse_wide(text, len, &f) < 0)
		return ctl_error_set(e, -EINVAL, "%s holds no certificate: %s", s->req->ca_path,
				     f.description);
	return ctl_error_set(e, -EINVAL, "%s holds no certificate", s->req->ca_path);
}

static int
ask_hosts(struct daosctl *c, struct survey *s, struct daosctl_error *e)
{
	Admin__GetTrustReq m = ADMIN__GET_TRUST_REQ__INIT;

	return ctl_hosts_sync_within(c, HOST_MS, "GetTrust", &admin__revocation_svc__descriptor,
				     &m.base, s->others.v, s->others.n, take_host, s, e);
}

static void
fill_entry(void *entry, const struct ctl_group *g)
{
	struct daosctl_host_trust *h = entry;

	*h         = *(const struct daosctl_host_trust *)g->value;
	h->hosts   = g->hosts;
	h->n_hosts = g->n_hosts;
}

static int
finish(struct survey *s, struct daosctl_trust_resp *ret)
{
	struct ctl_folded all;
	int               r = ctl_fold_take_entries(s->fold, sizeof(*ret->hosts), fill_entry, &all);

	if (r == 0)
		*ret = (struct daosctl_trust_resp){.errors    = all.errors,
						   .hosts     = all.entries,
						   .n_hosts   = all.n,
						   .memory    = all.memory,
						   .unchecked = s->unchecked};
	return r;
}

int
daosctl_system_trust(struct daosctl *c, const struct daosctl_trust_req *req,
		     struct daosctl_trust_resp *ret, struct daosctl_error *e)
{
	_cleanup_(survey_fini) struct survey s     = {.req = req, .unchecked = ""};
	Admin__ListRevokedReq                list  = ADMIN__LIST_REVOKED_REQ__INIT;
	Mgmt__SystemQueryReq                 query = MGMT__SYSTEM_QUERY_REQ__INIT;
	int r = req->ca_path != NULL ? read_expected_cas(&s, e) : 0;

	if (r < 0)
		return r;
	if (ctl_fold_new(&s.fold) < 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	ask_replica(c, &s,
		    (struct ctl_sync_opts){.service = &admin__revocation_svc__descriptor,
					   .method  = "ListRevoked",
					   .req     = &list.base,
					   .take    = take_digest},
		    "the revoked certificates");
	r                = ask_hosts(c, &s, e);
	query.state_mask = DAOSCTL_STATE_ALL;
	/* A host that has failed under its name has not told its ranks, but must count once. */
	if (r == 0 && req->all_members &&
	    (hostset_new(&s.failed_addresses)
		 ?: ctl_add_host_addresses(s.failed.v, s.failed.n, s.failed_addresses)) < 0)
		r = ctl_error_set(e, -ENOMEM, "out of memory");
	if (r == 0 && req->all_members)
		ask_replica(c, &s,
			    (struct ctl_sync_opts){
				.method = "SystemQuery", .req = &query.base, .take = take_members},
			    "the members");
	if (r == 0 && s.others.n > 0)
		r = ask_hosts(c, &s, e);
	if (r == 0 && finish(&s, ret) != 0)
		r = ctl_error_set(e, -ENOMEM, "out of memory");
	return r;
}

void
daosctl_trust_resp_fini(struct daosctl_trust_resp *resp)
{
	if (resp == NULL)
		return;
	(void)ctl_arena_free(resp->memory);
	*resp = (struct daosctl_trust_resp){0};
}
