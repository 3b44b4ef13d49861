/*
 * A whole collection: what is asked for, in which order, and how far it is.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "support/target.h"
#include "support_private.h"

#define BAR        100 /* as in DAOS 2.8 */

char *
sup_default_folder(const char *kind)
{
	const char *tmp = getenv("TMPDIR");
	time_t      now = time(NULL);
	struct tm   tm;
	char        text[40], zone[8];

	if (localtime_r(&now, &tm) == NULL ||
	    strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm) == 0 ||
	    strftime(zone, sizeof(zone), "%z", &tm) == 0)
		return NULL;
	if (str_eq(zone, "+0000"))
		return str_format("%s/daos_support_%s_logs_%sZ", str_empty(tmp) ? "/tmp" : tmp,
				  kind, text);
	return str_format("%s/daos_support_%s_logs_%s%.3s:%s", str_empty(tmp) ? "/tmp" : tmp,
			  kind, text, zone, zone + 3);
}

static void
add(struct sup_plan *p, enum sup_step step, const char *command)
{
	if (p->n == ARRAY_SIZE(p->items))
		return; /* there are fewer */
	if (p->n == 0 || p->items[p->n - 1].step != step)
		p->n_steps++;
	p->items[p->n++] = (struct sup_item){step, command};
}

static void
add_all(struct sup_plan *p, enum sup_step step, const char *const *commands)
{
	for (; *commands != NULL; commands++)
		add(p, step, *commands);
}

/* Logs by the names of --log-type. */
static int
add_log_types(struct sup_plan *p, const char *text, struct fault *f)
{
	static const char *const names[] = {"server", "control", "admin"}; /* as sup_server_logs */
	bool                     wanted[ARRAY_SIZE(names)] = {false};

	for (size_t len; *text != '\0'; text += len + (text[len] == ',')) {
		size_t i = 0;

		len = strcspn(text, ",");
		while (i < ARRAY_SIZE(names) &&
		       (strlen(names[i]) != len || strncmp(names[i], text, len) != 0))
			i++;
		if (i == ARRAY_SIZE(names))
			return fault_plain(
			    f, -EINVAL,
			    "Invalid log-type, please use admin,control,server log-type only");
		wanted[i] = true;
	}
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (wanted[i])
			add(p, SUP_SERVER_LOG, sup_server_logs[i]);
	return 0;
}

int
sup_plan(const struct sup_options *o, struct sup_plan *ret, struct fault *f)
{
	struct sup_plan p = {0};
	int             r = sup_period_check(&o->period, f);

	if (r == 0 && !str_empty(o->log_types)) {
		r = add_log_types(&p, o->log_types, f);
	} else if (r == 0) {
		add_all(&p, SUP_SYSTEM_COMMAND, sup_system_commands);
		add_all(&p, SUP_SERVER_COMMAND, sup_server_commands);
		add(&p, SUP_SERVER_CONFIG, "");
		add_all(&p, SUP_SERVER_LOG, sup_server_logs);
	}
	if (r < 0)
		return r;
	if (!str_empty(o->extra_dir))
		add(&p, SUP_EXTRA_LOGS, "");
	if (!str_empty(o->transfer_args))
		add(&p, SUP_TRANSFER, "");
	r = sup_target_path(o, "server", &p.folder, f);
	if (r < 0)
		return r;
	*ret = p;
	return 0;
}

void
sup_plan_fini(struct sup_plan *p)
{
	free(p->folder);
	*p = (struct sup_plan){0};
}

struct sup_request
sup_request(const struct sup_options *o, const struct sup_plan *p, size_t item)
{
	return (struct sup_request){.step          = p->items[item].step,
				    .command       = p->items[item].command,
				    .folder        = p->folder,
				    .extra_dir     = o->extra_dir,
				    .transfer_args = o->transfer_args,
				    .period        = o->period};
}

bool
sup_step_ends(const struct sup_plan *p, size_t item)
{
	return item + 1 == p->n || p->items[item + 1].step != p->items[item].step;
}

void
sup_progress(struct sup_progress *p)
{
	bool                                 end  = p->done == p->total;
	unsigned                             bars = end ? BAR : BAR / p->total * ++p->done;
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;

	strbuf_add(&out, "\r[");
	strbuf_pad(&out, '=', bars);
	strbuf_pad(&out, ' ', BAR - bars);
	strbuf_addf(&out, "] %8u/%u%s", p->done, p->total, end ? "\n" : "");
	(void)fputs(strbuf_str(&out), stdout); /* a result that cannot be shown is noticed later */
	(void)fflush(stdout);
}
