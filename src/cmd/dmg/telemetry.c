/*
 * dmg telemetry: metrics of a host, and the collector that gathers them.
 */
#include "telemetry.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/address.h"
#include "common/fs.h"
#include "common/hostlist.h"
#include "show/show.h"

/* ---- metrics ---- */

int
dmg_parse_host(const char *value, void *target, struct strbuf *why)
{
	struct hostset *set = NULL;
	struct fault    f   = FAULT_INIT;
	int             r   = hostset_parse(value, &set, &f);

	if (r != 0)
		strbuf_add(why, f.set ? f.description : strerror(-r));
	else if (hostset_count(set) != 1) {
		strbuf_addf(why, "\"%s\" must be a single host", value);
		r = -EINVAL;
	} else {
		*(const char **)target = value;
	}
	(void)hostset_free(set);
	return r;
}

int
dmg_parse_port(const char *value, void *target, struct strbuf *why)
{
	uint32_t port = 0;

	if (str_to_u32(value, 10, &port) != 0 || port == 0 || port > UINT16_MAX) {
		strbuf_addf(why, "\"%s\" is not a number from 1 to 65535", value);
		return -EINVAL;
	}
	*(uint32_t *)target = port;
	return 0;
}

/* Fetches and shows; a port behind the host's name is not the one of metrics. */
static int
metrics(struct cli_call *call, const struct dmg_metrics_args *a, bool list, struct cli_error *e)
{
	_cleanup_(freep) char               *host = address_host_dup(a->host);
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	uint32_t                             port = a->port != 0 ? a->port : DAOSCTL_METRICS_PORT;
	struct daosctl_metrics               m;
	struct daosctl_error                 error;
	int                                  r;

	if (host == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	strbuf_addf(&out, "connecting to %s:%u...\n", host, port);
	cli_print(call, strbuf_str(&out));
	strbuf_reset(&out);
	r = daosctl_metrics_get(host, (uint16_t)port, list ? NULL : a->names, &m, &error);
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		if (r != -ENOENT) /* nor for a name that there is not */
			cli_error_wrap(e, "unable to %s metrics", list ? "list" : "query");
		return r;
	}
	if (list && !call->json)
		show_metric_names(&m, &out);
	else if (!call->json)
		show_metrics(&m, &out);
	if (out.len > 0) /* a host may have none */
		r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, list ? show_metric_names_json : show_metrics_json, &m, NULL);
	daosctl_metrics_fini(&m);
	return r;
}

int
dmg_metrics_list(struct cli_call *call, void *args, struct cli_error *e)
{
	return metrics(call, args, true, e);
}

int
dmg_metrics_query(struct cli_call *call, void *args, struct cli_error *e)
{
	return metrics(call, args, false, e);
}

/* ---- the collector ---- */

/* Whether a directory of a list `a:b` has the program. */
static bool
has_program(const char *path, const char *name)
{
	_cleanup_(freep) char *copy = strdup(path);

	for (char *save = copy, *dir; (dir = strsep(&save, ":")) != NULL;) {
		_cleanup_(freep) char *file = str_format("%s/%s", dir, name);

		if (file != NULL && access(file, X_OK) == 0)
			return true;
	}
	return false;
}

static int
check_collector(const struct dmg_collector_args *a, struct cli_error *e)
{
	const char *path = getenv("PATH");

	if (a->system != NULL && !str_eq_nocase(a->system, "prometheus"))
		return cli_error_set(e, -EINVAL, "unsupported telemetry system: \"%s\"", a->system);
	if (access(a->directory, W_OK) != 0)
		return cli_error_set(e, -errno,
				     "Install folder %s does not have write permission: %s",
				     a->directory, strerror(errno));
	if (has_program(a->directory, "prometheus") ||
	    has_program(path != NULL ? path : "", "prometheus"))
		return 0;
	return cli_error_set(e, -ENOENT,
			     "the program `prometheus' is neither in PATH nor in %s: install your "
			     "distribution's package, or unpack a release of Prometheus there",
			     a->directory);
}

/* What the collector is to do: ask the metrics port of every host. */
static int
describe_hosts(struct daosctl *c, struct strbuf *out, struct cli_error *e)
{
	struct daosctl_error error;
	int                  r = daosctl_load_hosts(c, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	strbuf_add(out, "global:\n  scrape_interval: 15s\nscrape_configs:\n- job_name: daos\n"
			"  scrape_interval: 5s\n  static_configs:\n  - targets:\n");
	for (size_t i = 0; i < daosctl_host_count(c); i++) {
		const char *host = daosctl_host(c, i);

		strbuf_addf(out, "    - %.*s:%d\n", (int)address_host_len(host), host,
			    DAOSCTL_METRICS_PORT);
	}
	return strbuf_error(out) == 0 ? 0 : cli_error_set(e, -ENOMEM, "out of memory");
}

/* PATH.old, or PATH.old.N if an earlier run has taken that name. */
static char *
unused_name(const char *path)
{
	char *name = str_format("%s.old", path);

	for (unsigned n = 1; name != NULL && fs_exists(name); n++) {
		free(name);
		name = str_format("%s.old.%u", path, n);
	}
	return name;
}

/* A file that was there stays, with another name. */
static int
write_collector(const char *path, const struct strbuf *text, struct cli_error *e)
{
	_cleanup_(freep) char *old = unused_name(path), *present = NULL;
	int                    r   = old == NULL ? -ENOMEM : 0;

	if (fs_read_file(path, text->len, &present, NULL) == 0 && str_eq(present, text->s))
		return 0;
	if (r == 0 && rename(path, old) != 0 && errno != ENOENT)
		r = -errno;
	if (r == 0)
		r = fs_write_atomic(path, text->s, text->len, 0644);
	return r == 0 ? 0 : cli_error_set(e, r, "failed to write %s: %s", path, strerror(-r));
}

int
dmg_telemetry_config(struct cli_call *call, void *args, struct cli_error *e)
{
	const char                          *home = getenv("HOME");
	_cleanup_(freep) char               *path = NULL;
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;
	int                                  r    = check_collector(args, e);

	if (r == 0 && str_empty(home))
		r = cli_error_set(e, -ENOENT, "cannot write .prometheus.yml, because HOME is not set");
	if (r == 0)
		r = describe_hosts(dmg_control(call), &text, e);
	if (r != 0)
		return r;
	cli_print(call, "Configuring Prometheus for DAOS monitoring...\n");
	path = str_format("%s/.prometheus.yml", home);
	if (path == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	r = write_collector(path, &text, e);
	if (r != 0)
		return r;
	strbuf_addf(&line, "Wrote DAOS monitoring config to %s\n", path);
	return dmg_print_text(call, &line, e);
}
