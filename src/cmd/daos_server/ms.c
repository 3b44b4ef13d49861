/*
 * `daos_server ms status`: the local database of the management service, read while no server runs.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/table.h"
#include "common/advice.h"
#include "common/diagnostic.h"
#include "common/escape.h"
#include "common/hostlist.h"
#include "common/str.h"
#include "daos_server.h"
#include "server/host/preflight.h"
#include "ms.h"
#include "ms_storage.h"
#include "ms_upstream.h"
#include "storage/storage.h"

void
ds_ms_close(struct ds_ms *ms)
{
	(void)stor_host_free(ms->storage); /* always NULL */
	(void)cfg_server_free(ms->cfg);    /* always NULL */
	free(ms->dir);
	free(ms->local);
	free(ms->peers);
	*ms = (struct ds_ms){0};
}

static int
find_database(struct ds_ms *ms, struct cli_error *e)
{
	struct cfg_problems problems = {.file = strdup(ms->cfg->path)};
	struct fault        f        = FAULT_INIT;
	int                 r        = cfg_server_validate(ms->cfg, &problems);

	ds_tell_problems(&problems, r, e);
	cfg_problems_fini(&problems);
	if (r < 0)
		return r;
	r = srv_replica_addresses(ms->cfg, &ms->local, &ms->peers, &f);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	if (str_empty(ms->local))
		return cli_error_set(e, -EINVAL, "this node is not a DAOS Management Service replica");
	r = cfg_server_database_dir(ms->cfg, &ms->dir);
	if (r == -ENOENT)
		return cli_error_set(e, r,
				     "the configuration names no engine, so there is no database");
	if (r == 0)
		r = ds_open_storage(ms->cfg, &ms->storage, &f);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

static void
advise_running(struct fault *f)
{
	fault_advise(f, ADVICE(INSPECT),
		     "while the server runs, this shows the database of each replica: " CMD(
			 "dmg system replica list"));
	fault_advise(f, ADVICE(STOP_SERVER, .hosts = ADVICE_THIS_HOST),
		     "For a recovery, stop daos_server on this host, then repeat the command; that "
		     "kills its engines: see docs/recovery.md");
}

int
ds_ms_open(const struct ds_config_args *args, struct ds_ms *ret, struct cli_error *e)
{
	struct ds_ms ms = {0};
	struct fault f  = FAULT_INIT;
	int          r  = ds_load_config(args, &ms.cfg, e);

	if (r < 0)
		return r;
	r = srv_check_idle(ms.cfg->socket_dir, &f);
	if (r == -EADDRINUSE)
		advise_running(&f);
	r = r < 0 ? ds_error_from_fault(e, r, &f) : find_database(&ms, e);
	if (r < 0)
		ds_ms_close(&ms);
	else
		*ret = ms;
	return r;
}

void
ds_ms_add_paragraph(struct strbuf *out, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf lines = STRBUF_INIT;
	unsigned                             width = diag_width(STDOUT_FILENO);
	char    text[2048];
	va_list ap;

	va_start(ap, fmt);
	(void)marks_vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	diag_advice(&(struct diag_layout){.out = &lines, .width = width}, text);
	/* There is no verdict above it, so it moves out by one level. */
	for (const char *line = strbuf_str(&lines); *line != '\0';) {
		size_t indent = MIN(strspn(line, " "), (size_t)DIAG_INDENT);
		size_t len    = strcspn(line, "\n");

		strbuf_addf(out, "%.*s\n", (int)(len - indent), line + indent);
		line += len + (line[len] == '\n');
	}
}

int
ds_ms_confirm(const char *text, struct cli_error *e)
{
	int r;

	(void)marks_fputs(text, stdout);
	r = cli_confirm("Are you sure you want to continue?", e);
	if (r < 0)
		cli_error_wrap(e, "the database was not changed (answer yes, or use --force)");
	return r;
}

int
ds_ms_ask_others(const struct ds_ms *ms, const char *more, struct ds_ms_others *ret,
		 struct fault *f)
{
	struct sys_ms_status st = {0};
	const char          *lists[ARRAY_SIZE(st.servers) + 2];
	size_t               n = 0;
	int                  r;

	*ret = (struct ds_ms_others){0};
	if (!str_empty(ms->peers))
		lists[n++] = ms->peers;
	if (!str_empty(more))
		lists[n++] = more;
	if (sys_ms_status_read(ms->dir, &st, NULL) < 0) /* reported where it matters */
		st.n_servers = 0;
	for (size_t i = 0; i < st.n_servers; i++)
		if (!str_eq(st.servers[i].address, ms->local))
			lists[n++] = st.servers[i].address;
	r = n > 0 ? hostlist_with_port(lists, n, (unsigned)ms->cfg->port, &ret->hosts, &ret->n, f)
		  : 0;
	sys_ms_status_fini(&st);
	if (r < 0)
		return r;
	ret->answers = calloc(ret->n + 1, sizeof(*ret->answers));
	if (ret->answers == NULL)
		return -ENOMEM;
	return srv_ask_hosts(ms->cfg, (const char *const *)ret->hosts, ret->n, ret->answers, f);
}

void
ds_ms_others_fini(struct ds_ms_others *others)
{
	hostlist_free_hosts(others->hosts, others->n);
	free(others->answers);
}

/* `2025-05-01 10:11:12.13 +0000 UTC`, trailing zeros of the fraction left out. */
static void
add_time(struct strbuf *b, uint64_t ns)
{
	time_t    seconds = (time_t)(ns / 1000000000ULL);
	struct tm tm;
	char      text[48], fraction[16];
	size_t    n = 10;

	if (gmtime_r(&seconds, &tm) == NULL ||
	    strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &tm) == 0)
		return;
	(void)snprintf(fraction, sizeof(fraction), ".%09" PRIu64, (uint64_t)(ns % 1000000000ULL));
	while (n > 0 && (fraction[n - 1] == '0' || fraction[n - 1] == '.'))
		fraction[--n] = '\0';
	escape_addf(b, "    Time: %s%s +0000 UTC\n", text, fraction);
}

void
ds_ms_add_snapshot(const struct sys_ms_snapshot *s, const char *dir, unsigned indent, struct strbuf *b)
{
	struct strbuf lines = STRBUF_INIT;

	escape_addf(&lines,
		    "Path: %s/%s\nIndex: %" PRIu64 "\nTerm: %" PRIu64 "\nDB Version: %" PRIu64 "\n", dir,
		    s->file, s->index, s->term, s->data_version);
	escape_addf(&lines, "System Ranks: %s\nSystem Pools: %s\n", s->ranks, s->pools);
	cli_indent(strbuf_str(&lines), indent, b);
	strbuf_fini(&lines);
}

static void
format_status(const struct sys_ms_status *st, const struct mig_db *upstream, const struct ds_ms *ms,
	      struct strbuf *b)
{
	char generation[SYS_GENERATION_TEXT_SIZE];
	char identity[SYS_IDENTITY_TEXT_SIZE];

	strbuf_add(b, "DAOS Management Service DB status:\n  Control configuration:\n");
	escape_addf(b, "    Local replica address: %s\n", ms->local);
	if (!str_empty(ms->peers))
		escape_addf(b, "    Peer replica addresses: %s\n", ms->peers);
	strbuf_add(b, "  Raft configuration (servers):\n");
	for (size_t i = 0; i < st->n_servers; i++)
		escape_addf(b, "    %s: %s\n", st->servers[i].address,
			    str_eq(st->servers[i].address, ms->local) ? "local" : "peer");
	if (upstream != NULL)
		ds_ms_add_upstream(upstream, b);
	else
		escape_addf(b, "  Database:\n    Generation: %s\n    DB Version: %" PRIu64
			    "\n    Generation Number: %" PRIu32 "\n    System: %s\n",
			    sys_generation_text(&st->generation, generation), st->data_version,
			    st->generation.number,
			    st->generation.system_id != 0 ? sys_identity_text(st->generation.system_id, identity) : "none yet");
	if (st->last_entry.index == 0) {
		strbuf_add(b, "  No log entries found\n");
	} else {
		strbuf_addf(b,
			    "  Latest committed log entry:\n    Index: %" PRIu64
			    "\n    Term: %" PRIu64 "\n",
			    st->last_entry.index, st->last_entry.term);
		if (st->last_entry.time_ns != 0)
			add_time(b, st->last_entry.time_ns);
		escape_addf(b, "    Op: %s\n", st->last_entry.op);
		if (st->last_entry.data != NULL)
			escape_addf(b, "    Data: %s\n", st->last_entry.data);
	}
	if (st->snapshot.index == 0) {
		strbuf_add(b, "  No snapshot info found\n");
		return;
	}
	strbuf_add(b, "  Snapshot info:\n");
	ds_ms_add_snapshot(&st->snapshot, ms->dir, 4, b);
}

int
ds_ms_status(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_status_args *a  = args;
	struct sys_ms_status            st = {0};
	struct strbuf                   b  = STRBUF_INIT;
	struct fault                    f  = FAULT_INIT;
	struct ds_ms                    ms;
	struct mig_db                  *upstream = NULL;
	int                             r = ds_ms_open(&a->config, &ms, e);

	if (r < 0)
		return r;
	r = mig_dir_kind(ms.dir) == MIG_DIR_UPSTREAM ? mig_db_read(ms.dir, &upstream, &f)
						     : sys_ms_status_read(ms.dir, &st, &f);
	if (r < 0) {
		if (!f.set)
			fault_plain(&f, r, "%s: %s", ms.dir, strerror(-r));
		(void)ds_error_from_fault(e, r, &f);
		cli_error_wrap(e, "failed to get raft configuration");
	} else {
		format_status(upstream != NULL ? &upstream->status : &st, upstream, &ms, &b);
		(void)marks_fputs(strbuf_str(&b), stdout);
	}
	strbuf_fini(&b);
	sys_ms_status_fini(&st);
	mig_db_freep(&upstream);
	ds_ms_close(&ms);
	return r;
}
