/*
 * Upstream's engine reports a file that it refuses only in its log. So the size of the log is noted
 * before each launch, and what follows is read after an early exit.
 */
#include "harness/nvme_conf.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "common/engine_defects.h"
#include "common/io_queue.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "harness/harness_private.h"
#include "harness/launch.h"
#include "storage/storage.h"

#define LOG_TAIL_BYTES (256 << 10)
#define LOG_WAIT_MS    2000

/* In a line of the engine's log: the level, the source that reads the file, and its caller's error. */
#define LOG_ERROR     " ERR "
#define LOG_READER    "bio_config.c:"
#define LOG_BAD_RANGE "Failed to set hotplug filter"

enum stor_range_form
har_nvme_conf_form(const char *version)
{
	if (str_empty(version) || str_eq(version, ENGINE_VERSION_EMBEDDED))
		return STOR_RANGE_NONE;
	return engine_release_has(version, DEFECT_HOTPLUG_RANGE_OBJECT) ? STOR_RANGE_OBJECT
									: STOR_RANGE_LIST;
}

static enum stor_range_form
other_form(enum stor_range_form form)
{
	return form == STOR_RANGE_LIST ? STOR_RANGE_OBJECT : STOR_RANGE_LIST;
}

static const char *
form_name(enum stor_range_form form)
{
	return form == STOR_RANGE_LIST ? "a list" : "one object";
}

static void
advise_other_form(enum stor_range_form form, struct fault *f)
{
	fault_resolve(f,
		      "unset allow_spdk_conf_override, so that the server converts the entry, or "
		      "write its params as in %s",
		      form == STOR_RANGE_LIST ? "{\"begin\": 128, \"end\": 143}"
					      : "[{\"domain\": 0, \"begin\": 128, \"end\": 143}]");
}

static bool
is_wrong_form(enum stor_range_form form, const char *version)
{
	return form != STOR_RANGE_NONE && har_nvme_conf_form(version) == other_form(form);
}

int
har_nvme_conf_predict(const struct cfg_server *cfg, unsigned idx, const char *binary,
		      struct fault *f)
{
	const char           *path = cfg->engines[idx].nvme_conf;
	enum stor_range_form  form;
	struct engine_program program;

	if (!cfg->control_metadata.allow_spdk_conf_override)
		return 0;
	form    = stor_nvme_conf_form(path);
	program = engine_program_read(binary);
	if (!is_wrong_form(form, program.version))
		return 0;
	(void)fault_plain(f, -EINVAL,
			  "%s has hotplug_busid_range as %s, but DAOS %s starts only with %s", path,
			  form_name(form), program.version, form_name(other_form(form)));
	advise_other_form(form, f);
	return -EINVAL;
}

/* ---- before the launch ---- */

static const char *
log_path(const struct har_instance *i)
{
	const struct cfg_engine *e = &i->h->opts.cfg->engines[i->idx];

	return !str_empty(e->log_file) ? e->log_file : cfg_engine_env(e, "D_LOG_FILE") ?: "";
}

int
har_nvme_conf_plan(struct har_instance *i, struct har_work *w)
{
	const struct cfg_server *cfg     = i->h->opts.cfg;
	struct har_nvme_conf    *conf    = &i->nvme_conf;
	_cleanup_(freep) char   *binary  = NULL;
	struct engine_program    program = {0};

	/* The launch reports a missing program. */
	if (stor_has_bdevs(w->storage, i->idx) &&
	    har_launch_find_binary(cfg, &cfg->engines[i->idx], i->h->server_path, getenv("PATH"),
				   &binary, NULL) == 0)
		program = engine_program_read(binary);
	if (!str_eq(program.version, conf->version))
		conf->learned = STOR_RANGE_NONE;
	memcpy(conf->version, program.version, sizeof(conf->version));
	w->range_form = conf->learned ?: har_nvme_conf_form(conf->version);
	w->log_path   = strdup(log_path(i));
	return w->log_path != NULL ? 0 : -ENOMEM;
}

int
har_nvme_conf_prepare(struct har_work *w)
{
	const char         *path    = stor_nvme_conf_path(w->storage, w->idx);
	struct stor_hotplug hotplug = {0};
	bool                is_new;
	int                 r;

	if (path == NULL)
		return 0;
	r = stor_engine_check_nvme_conf(w->storage, w->idx, &is_new, &w->f);
	if (r == 0 && is_new)
		log_notice("engine %u: %s could not be parsed, and was written anew from bdev_list",
			   w->idx, path);
	r = r ?: stor_nvme_conf_fit_hotplug(w->storage, w->idx, w->range_form, &hotplug, &w->f);
	if (r < 0)
		return r;
	if (!str_empty(hotplug.change))
		log_notice("engine %u: converted %s: %s", w->idx, path, hotplug.change);
	if (!str_empty(hotplug.missed))
		log_notice("engine %u: its hotplug range lacks the bus of %s, so only a format can "
			   "replace that drive (docs/repair.md)",
			   w->idx, hotplug.missed);
	w->range_form = hotplug.form;
	if (stat(w->log_path, &w->log) != 0)
		w->log = (struct stat){0};
	return 0;
}

void
har_nvme_conf_prepared(struct har_instance *i, const struct har_work *w)
{
	i->nvme_conf.launched = w->range_form;
	i->nvme_conf.log      = w->log;
	i->nvme_conf.report   = (struct har_conf_report){0};
}

/* ---- after an early exit ---- */

void
har_nvme_conf_note_line(struct har_conf_report *report, const char *line)
{
	const char *source = strstr(line, LOG_READER);
	const char *text   = source != NULL ? strstr(source, "() ") : NULL;

	if (strstr(line, LOG_BAD_RANGE) != NULL)
		report->refuses_range = true;
	else if (strstr(line, LOG_ERROR) == NULL)
		return;
	else if (text == NULL)
		report->has_other_error |= strstr(line, ".c:") != NULL;
	else if (str_empty(report->refusal))
		(void)snprintf(report->refusal, sizeof(report->refusal), "%s",
			       text + strlen("() "));
}

struct log_copy {
	char        path[PATH_MAX];
	struct stat before;
	int         to; /* the task closes it */
};

static int
copy_new_lines(const void *data)
{
	const struct log_copy *c    = data;
	_cleanup_(closep) int  to   = c->to;
	_cleanup_(closep) int  fd   = open(c->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	_cleanup_(freep) char *text = malloc(LOG_TAIL_BYTES);
	struct stat            now;
	off_t                  from = 0;
	ssize_t                size;

	if (fd < 0 || text == NULL || fstat(fd, &now) != 0 || !S_ISREG(now.st_mode))
		return -EIO;
	if (now.st_ino == c->before.st_ino && now.st_size >= c->before.st_size)
		from = c->before.st_size;
	size = pread(fd, text, LOG_TAIL_BYTES, MAX(from, now.st_size - LOG_TAIL_BYTES));
	return size >= 0 && pwrite(to, text, (size_t)size, 0) == size ? 0 : -EIO;
}

/* The log's file system can hang, so another thread copies the lines into memory. */
static void
read_log(struct har_instance *i)
{
	_cleanup_(closep) int  memory = memfd_create("engine-log", MFD_CLOEXEC);
	_cleanup_(freep) char *text   = calloc(1, LOG_TAIL_BYTES + 1);
	struct log_copy        copy   = {.before = i->nvme_conf.log};
	int                    r;

	copy.to = memory >= 0 && text != NULL ? fcntl(memory, F_DUPFD_CLOEXEC, 0) : -EBADF;
	if (copy.to < 0)
		return;
	(void)snprintf(copy.path, sizeof(copy.path), "%s", log_path(i));
	r = io_queue_run_once(copy_new_lines, &copy, sizeof(copy), LOG_WAIT_MS);
	if (r != 0 && r != -EIO && r != -EINPROGRESS)
		closep(&copy.to); /* the task has not run */
	if (r != 0 || pread(memory, text, LOG_TAIL_BYTES, 0) < 0)
		return;
	for (char *rest = text; rest != NULL;)
		har_nvme_conf_note_line(&i->nvme_conf.report, strsep(&rest, "\n"));
}

bool
har_nvme_conf_try_other(struct har_instance *i)
{
	struct har_nvme_conf         *conf   = &i->nvme_conf;
	const struct har_conf_report *report = &conf->report;
	bool                          is_silent;

	if (!stor_has_bdevs(i->h->opts.storage, i->idx) ||
	    str_eq(conf->version, ENGINE_VERSION_EMBEDDED))
		return false;
	read_log(i);
	is_silent = !report->has_other_error && str_empty(report->refusal);
	if (conf->is_second_try && (report->refuses_range || is_silent))
		conf->learned = STOR_RANGE_NONE; /* nothing shows that this form is better */
	if (conf->is_second_try || conf->launched == STOR_RANGE_NONE ||
	    i->h->opts.cfg->control_metadata.allow_spdk_conf_override ||
	    !(report->refuses_range || is_silent))
		return false;
	conf->learned = other_form(conf->launched);
	log_notice("engine %u %s hotplug_busid_range as %s; starting it once more with %s", i->idx,
		   report->refuses_range ? "has refused" : "ended early, and may have refused",
		   form_name(conf->launched), form_name(conf->learned));
	return true;
}

bool
har_nvme_conf_explain(const struct har_instance *i, struct fault *f)
{
	const struct har_nvme_conf   *conf   = &i->nvme_conf;
	const struct har_conf_report *report = &conf->report;
	const char                   *path   = stor_nvme_conf_path(i->h->opts.storage, i->idx);
	bool is_kept  = i->h->opts.cfg->control_metadata.allow_spdk_conf_override;
	bool is_range = report->refuses_range || (is_kept && !report->has_other_error &&
						  is_wrong_form(conf->launched, conf->version));

	if (path == NULL || (!is_range && str_empty(report->refusal)))
		return false;
	if (is_range && conf->launched != STOR_RANGE_NONE)
		(void)fault_plain(
		    f, -EINVAL, "engine %u refuses %s: it cannot read hotplug_busid_range as %s",
		    i->idx, path,
		    conf->is_second_try ? "one object or as a list" : form_name(conf->launched));
	else
		(void)fault_plain(f, -EINVAL, "engine %u refuses %s: %s", i->idx, path,
				  str_empty(report->refusal) ? LOG_BAD_RANGE : report->refusal);
	if (is_range && conf->launched != STOR_RANGE_NONE && is_kept)
		advise_other_form(conf->launched, f);
	else if (is_kept)
		fault_resolve(f, "correct the file, which the server leaves alone because of "
				 "allow_spdk_conf_override");
	else if (is_range)
		fault_resolve(f, "set disable_hotplug: true, which removes the entry, and restart "
				 "daos_server");
	else
		fault_resolve(f, "correct the file. If bdev_list has all drives of the engine, you "
				 "can empty it instead: the next start fills it");
	return true;
}
