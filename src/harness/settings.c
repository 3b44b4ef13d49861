/*
 * The configuration changes only with an exec, so an engine's settings are compared once, when it is
 * taken over. While they differ, the instance keeps the older configuration and hands its text on.
 */
#include "harness/settings.h"

#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "config/changed_keys.h"
#include "config/compare.h"
#include "harness/harness_private.h"

const struct cfg_server *
har_instance_launch_config(const struct har_instance *i)
{
	return i->launch_config ?: i->h->opts.cfg;
}

const char *
har_instance_outdated_keys(const struct har_instance *i)
{
	return i->child != NULL && i->outdated_keys != NULL ? i->outdated_keys : "";
}

static ProtobufCBinaryData
text_of(const struct cfg_server *cfg)
{
	ProtobufCBinaryData text;

	text.data = (uint8_t *)cfg_server_text(cfg, &text.len);
	return text;
}

ProtobufCBinaryData
har_settings_save(const struct har_instance *i)
{
	return i->launch_config != NULL ? text_of(i->launch_config) : (ProtobufCBinaryData){0};
}

void
har_settings_fini(struct har_instance *i)
{
	i->launch_config = cfg_server_free(i->launch_config);
	free(TAKE_PTR(i->outdated_keys));
}

void
har_settings_forget(struct har_instance *i)
{
	_cleanup_(freep) char *path = cfg_launched_path(i->h->opts.cfg, i->idx);

	har_settings_fini(i);
	if (path != NULL)
		(void)unlink(path); /* it rarely exists */
}

/* For daos_server support, which also runs without the server. */
static void
publish(const struct har_instance *i)
{
	_cleanup_(freep) char *path = cfg_launched_path(i->h->opts.cfg, i->idx);
	_cleanup_(freep) char *text = NULL;
	int r = path != NULL ? cfg_server_print(i->launch_config, &text) : -ENOMEM;

	if (r == 0)
		r = fs_write_atomic(path, text, strlen(text), 0644);
	if (r < 0)
		log_notice("the settings of engine %u cannot be saved in socket_dir: %s", i->idx,
			   strerror(-r));
}

static int
load(const struct har_instance *i, ProtobufCBinaryData text, struct cfg_server **ret)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	int r = cfg_server_load_text("configuration", text.len > 0 ? (const char *)text.data : "",
				     text.len, ret, &problems);

	cfg_problems_fini(&problems);
	return r == 0 && (*ret)->n_engines <= i->idx ? -EINVAL : r;
}

/* The server's own configuration has derived values, so its text is loaded again. */
static int
compare(const struct har_instance *i, ProtobufCBinaryData text, struct cfg_server **ret_older,
	struct strbuf *keys)
{
	ProtobufCBinaryData now     = text_of(i->h->opts.cfg);
	struct cfg_server  *current = NULL;
	int                 r;

	if (text.len == 0 || (text.len == now.len && memcmp(text.data, now.data, now.len) == 0))
		return 0;
	r = load(i, text, ret_older) ?: load(i, now, &current);
	if (r == 0)
		r = cfg_engine_launch_keys(*ret_older, current, i->idx, keys);
	(void)cfg_server_free(current); /* always NULL */
	return r;
}

int
har_instance_restore_settings(struct har_instance *i, const Handover__Engine *saved,
			      ProtobufCBinaryData previous, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf keys    = STRBUF_INIT;
	const Handover__Process             *process = saved->process;
	struct cfg_server                   *older   = NULL;
	int                                  r;

	if (process == NULL && !saved->start_failed)
		return 0;
	if (process != NULL && process->config_text.len > 0)
		previous = process->config_text;
	r = compare(i, previous, &older, &keys);
	if (r == 0 && process != NULL && keys.len > 0) {
		log_notice("engine %u gets these changes at its next start: %s", i->idx,
			   strbuf_str(&keys));
		i->launch_config = TAKE_PTR(older);
		i->outdated_keys = strbuf_take(&keys);
		publish(i);
	} else if (r == 0 && process != NULL) {
		har_settings_forget(i); /* an edit may have been undone */
	}
	(void)cfg_server_free(older); /* always NULL */
	if (r < 0)
		return fault_plain(f, r, "the settings of engine %u cannot be taken over: %s",
				   i->idx, strerror(-r));
	return process == NULL && keys.len > 0;
}
