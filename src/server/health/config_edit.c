/* Compares the server's configuration file with the text that it has loaded, and rehearses a start. */
#include <sys/stat.h>

#include "common/fs.h"
#include "config/changed_keys.h"
#include "config/compare.h"
#include "harness/embedded.h"
#include "harness/write_times.h"
#include "server/health/health_private.h"
#include "server/host/failures.h"

struct comparison {
	struct srv_health        *owner;
	const struct cfg_server  *cfg; /* its path and text never change */
	struct srv_start_question question;
	unsigned                  stopped; /* a bit for each engine without a process */
	struct srv_config_edit    found;
};

void
srv_config_edit_fini(struct srv_config_edit *edit)
{
	strbuf_fini(&edit->reexec_keys);
	strbuf_fini(&edit->restart_keys);
	strbuf_fini(&edit->error);
}

static int
compare_texts(struct comparison *c, const char *text, size_t len)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct cfg_server  *before = NULL, *after = NULL;
	size_t              loaded_len;
	const char         *loaded = cfg_server_text(c->cfg, &loaded_len);
	int                 r;

	if (len == loaded_len && memcmp(text, loaded, len) == 0)
		return 0;
	r                       = cfg_server_load_text(c->cfg->path, text, len, &after, &problems);
	c->found.prevents_start = r == -EINVAL;
	r = r ?: cfg_server_load_text(c->cfg->path, loaded, loaded_len, &before, &problems)
		?: cfg_server_restart_keys(before, after, c->stopped, &c->found.restart_keys)
		?: cfg_server_reexec_keys(before, after, c->stopped, &c->found.reexec_keys);
	(void)cfg_server_free(before); /* always NULL */
	(void)cfg_server_free(after);  /* always NULL */
	cfg_problems_fini(&problems);
	return r;
}

/* The problems of a file can quote its values, which not every reader of health may see. */
static void
compare_file(void *arg)
{
	struct comparison     *c    = arg;
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	struct stat            st;
	int                    r = 0;

	/* A pipe cannot be read twice. */
	if (stat(c->cfg->path, &st) < 0 || S_ISREG(st.st_mode)) {
		r = fs_read_file(c->cfg->path, (size_t)CFG_MAX_BYTES, &text, &len);
		c->found.prevents_start = r == -ENOENT || r == -EACCES;
		r                       = r ?: compare_texts(c, text, len);
	}
	srv_next_start_check(c->owner->next_start, c->owner->deps.host, r == 0 ? text : NULL, len,
			     &c->question, &c->found.start);
	if (r < 0) {
		strbuf_add(&c->found.error, r == -EINVAL ? SRV_CONFIG_HAS_ERRORS : strerror(-r));
	} else if (!str_empty(c->found.start.server)) {
		strbuf_add(&c->found.error, c->found.start.server);
		c->found.prevents_start = true;
	}
}

static void
describe_present(const struct srv_health *s, struct srv_start_question *ret)
{
	ret->skips_certificates = !str_empty(srv_failure_text(SRV_FAILURE_CERTIFICATES));
	ret->n_engines          = har_harness_count(s->deps.harness);
	for (unsigned i = 0; i < ret->n_engines; i++) {
		const struct har_instance *engine = har_harness_get(s->deps.harness, i);

		ret->engines[i].idx             = i;
		ret->engines[i].has_write_times = har_instance_has_write_times(engine);
		if (har_instance_state(engine) != HAR_STATE_READY)
			continue;
		ret->engines[i].pid                 = har_instance_pid(engine);
		ret->engines[i].is_embedded_storage = har_embedded_owns_storage(engine);
	}
}

static void
compared(void *arg)
{
	struct comparison *c = arg;
	struct srv_health *s = c->owner;

	srv_config_edit_fini(&s->config_edit);
	s->config_edit  = c->found;
	s->reads_config = false;
	free(c);
	srv_local_progress(s);
}

void
srv_config_edit_find(struct srv_health *s)
{
	struct comparison *c;

	if (s->reads_config || str_empty(s->deps.host->cfg->path))
		return;
	c = calloc(1, sizeof(*c));
	if (c == NULL)
		return;
	describe_present(s, &c->question);
	for (unsigned i = 0; i < c->question.n_engines; i++)
		if (!har_state_has_process(har_instance_state(har_harness_get(s->deps.harness, i))))
			c->stopped |= 1U << i;
	c->owner        = s;
	c->cfg          = s->deps.host->cfg;
	s->reads_config = loop_work_submit(s->loop, compare_file, compared, c) == 0;
	if (!s->reads_config)
		free(c);
}

Health__ConfigEdit *
srv_config_edit_describe(const struct srv_health *s, Health__ConfigEdit *ret)
{
	const struct srv_config_edit *edit = &s->config_edit;

	health__config_edit__init(ret);
	ret->path           = TEXT(s->deps.host->cfg->path);
	ret->reexec_keys    = TEXT(strbuf_str(&edit->reexec_keys));
	ret->restart_keys   = TEXT(strbuf_str(&edit->restart_keys));
	ret->prevents_start = edit->prevents_start && !s->reads_config;
	ret->error = TEXT(s->reads_config ? "it was not read in time" : strbuf_str(&edit->error));
	return edit->reexec_keys.len + edit->restart_keys.len > 0 || !str_empty(ret->error) ? ret
											    : NULL;
}
