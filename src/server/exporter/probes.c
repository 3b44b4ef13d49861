/*
 * Each probe is a list of named checks. Reasons are constants: the endpoint has no authentication,
 * so it does not repeat error messages.
 */
#include "server/exporter/probes.h"

#include <string.h>

/* Returns why the check fails, or NULL. */
typedef const char *(*check_fn)(const struct srv_export_status *s);

static const char *
check_not_failed(const struct srv_export_status *s)
{
	return s->db_failed ? "the system database stopped after an error" : NULL;
}

static const char *
check_running(const struct srv_export_status *s)
{
	return s->stopping ? "the server is shutting down" : NULL;
}

static const char *
check_database(const struct srv_export_status *s)
{
	if (!s->is_replica || s->db_failed)
		return check_not_failed(s);
	if (!s->db_open)
		return "the system database is not open (storage format required?)";
	return s->db_behind ? "this replica is behind the leader" : NULL;
}

static const char *
check_leader(const struct srv_export_status *s)
{
	return s->is_replica && !s->has_leader ? "this replica has no leader" : NULL;
}

static const char *
check_engines(const struct srv_export_status *s)
{
	return s->n_engines_ready < s->n_engines ? "not all engines of this host are ready" : NULL;
}

static const struct check {
	const char *probe;
	const char *name;
	check_fn    fn;
} checks[] = {
    {"healthz", "database", check_not_failed}, {"readyz", "running", check_running},
    {"readyz", "database", check_database},    {"readyz", "leader", check_leader},
    {"readyz", "engines", check_engines},
};

static bool
has_check(const char *probe, const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
		if (str_eq(checks[i].probe, probe) && str_eq(checks[i].name, name))
			return true;
	return false;
}

static unsigned
unknown_check(const char *probe, unsigned status, struct strbuf *body)
{
	strbuf_addf(body, "unknown check; /%s has:", probe);
	for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
		if (str_eq(checks[i].probe, probe))
			strbuf_addf(body, " %s", checks[i].name);
	strbuf_add_char(body, '\n');
	return status;
}

/* `only` names the one check to run, or is empty. */
static unsigned
run_probe(const char *probe, const char *only, const struct srv_probe_request *req,
	  const struct srv_export_status *status, struct strbuf *body)
{
	_cleanup_(strbuf_fini) struct strbuf lines  = STRBUF_INIT;
	bool                                 failed = false;

	if (!str_empty(only) && !has_check(probe, only))
		return unknown_check(probe, 404, body);
	for (size_t i = 0; i < req->n_exclude; i++)
		if (!has_check(probe, req->exclude[i]))
			return unknown_check(probe, 400, body);
	for (const struct check *c = checks; c < checks + ARRAY_SIZE(checks); c++) {
		const char *reason;

		if (!str_eq(c->probe, probe) ||
		    str_is_among(c->name, req->exclude, req->n_exclude) ||
		    (!str_empty(only) && !str_eq(c->name, only)))
			continue;
		reason = c->fn(status);
		failed |= reason != NULL;
		if (reason != NULL)
			strbuf_addf(&lines, "[-]%s failed: %s\n", c->name, reason);
		else
			strbuf_addf(&lines, "[+]%s ok\n", c->name);
	}
	if (failed || req->verbose)
		strbuf_add(body, strbuf_str(&lines));
	if (!failed)
		strbuf_add(body, "ok\n");
	return failed ? 503 : 200;
}

unsigned
srv_probe_answer(const struct srv_probe_request *req, const struct srv_export_status *status,
		 struct strbuf *body)
{
	static const char *const probes[] = {"healthz", "readyz"};

	for (size_t i = 0; req->path[0] == '/' && i < ARRAY_SIZE(probes); i++) {
		const char *rest;

		if (!str_starts(req->path + 1, probes[i]))
			continue;
		rest = req->path + 1 + strlen(probes[i]);
		if (*rest == '\0' || *rest == '/')
			return run_probe(probes[i], rest + (*rest == '/'), req, status, body);
	}
	return 0;
}

bool
srv_probe_is_ready(const struct srv_export_status *status)
{
	for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
		if (str_eq(checks[i].probe, "readyz") && checks[i].fn(status) != NULL)
			return false;
	return true;
}
