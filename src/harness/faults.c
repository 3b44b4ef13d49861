/*
 * An engine has the faults of its version, less those that the library in its process reports as
 * corrected. Both are read from the running process, so a reexec has nothing to hand over.
 */
#include "harness/faults.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/corrections_report.h"
#include "common/engine_faults.h"
#include "common/engine_program.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "harness/commits.h"
#include "harness/corrections.h"
#include "harness/harness_private.h"
#include "harness/launch.h"

enum report_state {
	REPORT_NONE,  /* the process was started without the library */
	REPORT_EMPTY, /* the library has not run */
	REPORT_VALID,
};

/* The library also announces a change on standard error, but the engine can redirect that. */
const struct har_faults *
har_instance_faults(struct har_instance *i)
{
	struct stat report;

	if (i->notify.drpc_path != NULL && i->sources.report >= 0 &&
	    fstat(i->sources.report, &report) == 0 && report.st_size != i->sources.report_size)
		har_faults_examine(i);
	return &i->faults;
}

static struct har_version
judge_version(const struct har_instance *i, const struct engine_program *program)
{
	struct har_version version = {
	    .is_unqualified = !i->h->opts.cfg->disable_engine_corrections &&
			      engine_release_is_unqualified(engine_release_find(program->version))};

	memcpy(version.text, program->version, sizeof(version.text));
	return version;
}

static bool
is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* As a start would find it now, because a link on the way can have changed. NULL if there is none. */
static char *
find_binary(const struct har_instance *i)
{
	const struct cfg_server *cfg    = i->h->opts.cfg;
	char                    *binary = NULL;

	return har_launch_find_binary(cfg, &cfg->engines[i->idx], i->h->server_path, getenv("PATH"),
				      &binary, NULL) == 0
		   ? binary
		   : NULL;
}

const struct har_version *
har_instance_next_version(struct har_instance *i)
{
	struct har_sources    *s      = &i->sources;
	_cleanup_(freep) char *binary = s->program == NULL ? find_binary(i) : NULL;
	const char            *path   = s->program != NULL ? s->program : binary;
	struct engine_program  program;
	struct stat            state;

	if (path == NULL || stat(path, &state) != 0 || is_same_file(&state, &s->program_state))
		return &s->next_version;
	program          = engine_program_read(path);
	s->program_state = state;
	s->next_version  = judge_version(i, &program);
	s->next_version.is_unqualified &= !program.is_script; /* its program is not known yet */
	return &s->next_version;
}

void
har_faults_init(struct har_instance *i)
{
	_cleanup_(freep) char *binary  = find_binary(i);
	struct engine_program  program = {0};

	if (binary != NULL)
		program = engine_program_read(binary);
	i->faults = (struct har_faults){.left = engine_release_find(program.version)->faults};
}

void
har_faults_fini(struct har_instance *i)
{
	closep(&i->sources.report);
	free(i->sources.program);
	i->sources = (struct har_sources){.report = -EBADF};
}

/* A wrapper script is expected to run the same path again, which an update may have replaced. */
static char *
find_wrapped_program(const struct har_instance *i, const char *exe)
{
	static const char deleted[]      = " (deleted)";
	char              path[PATH_MAX] = "";

	if (!engine_program_read(i->binary).is_script || readlink(exe, path, sizeof(path) - 1) <= 0)
		return NULL;
	if (str_ends(path, deleted))
		path[strlen(path) - strlen(deleted)] = '\0';
	return strdup(path);
}

static struct engine_program
read_running_program(struct har_instance *i)
{
	char                  exe[48];
	struct engine_program program;

	(void)snprintf(exe, sizeof(exe), "/proc/%d/exe", har_process_engine_pid(i));
	i->sources.program = find_wrapped_program(i, exe);
	program            = engine_program_read(exe);
	return str_empty(program.version) ? engine_program_read(i->binary) : program;
}

/* A valid report stays open, so that its size can be checked without a path that could hang. */
static enum report_state
read_report(struct har_instance *i, char text[CORRECTIONS_REPORT_MAX])
{
	_cleanup_(freep) char *path = har_corrections_report_path(i);
	_cleanup_(closep) int  fd   = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -EBADF;
	struct flock           lock = {.l_type = F_RDLCK};
	ssize_t                size = fd >= 0 ? read(fd, text, CORRECTIONS_REPORT_MAX - 1) : -1;

	if (size == 0)
		return REPORT_EMPTY;
	if (size < 0 || fcntl(fd, F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
		return REPORT_NONE;
	text[size]             = '\0';
	i->sources.report      = TAKE_FD(fd);
	i->sources.report_size = size;
	return REPORT_VALID;
}

/* 0 for a name of a later release. */
static uint32_t
fault_named(const char *name)
{
	for (uint32_t fault = 1; fault <= ENGINE_FAULTS_ALL; fault <<= 1)
		if (str_eq(engine_fault_name(fault), name))
			return fault;
	return 0;
}

/* Returns the faults that the report has a line for. */
static uint32_t
apply_report(struct har_instance *i, char *text, struct strbuf *failure)
{
	_cleanup_(strbuf_fini) struct strbuf active = STRBUF_INIT;
	uint32_t                             named = 0, failed = 0;

	for (char *name; (name = strsep(&text, "\n")) != NULL;) {
		char *result = strstr(name, ": ");

		if (result == NULL)
			continue;
		*result = '\0';
		result += 2;
		named |= fault_named(name);
		if (str_eq(result, CORRECTIONS_ACTIVE))
			continue;
		failed |= fault_named(name);
		strbuf_addf(failure, "%s%s: %s", failure->len > 0 ? "; " : "", name, result);
	}
	i->faults.left &= ~named | failed;
	for (uint32_t fault = 1; fault <= ENGINE_FAULTS_ALL; fault <<= 1)
		if ((fault & named & ~failed) != 0)
			strbuf_addf(&active, "%s%s", active.len > 0 ? ", " : "",
				    engine_fault_name(fault));
	if (active.len > 0)
		log_info("engine %u runs with corrections for %s", i->idx, strbuf_str(&active));
	return named;
}

/* Removes the faults that the library has corrected, and explains the others. */
static void
examine_corrections(struct har_instance *i, const struct engine_release *release)
{
	_cleanup_(strbuf_fini) struct strbuf failure = STRBUF_INIT;
	_cleanup_(freep) char               *library = NULL;
	uint32_t                             untried = release->correctable;
	struct fault                         f       = FAULT_INIT;
	char                                 text[CORRECTIONS_REPORT_MAX];
	enum report_state                    report = read_report(i, text);

	if (report == REPORT_VALID) { /* perhaps by the library of a later release */
		untried &= ~apply_report(i, text, &failure);
		i->faults.version.is_unqualified = false;
	}
	if (i->h->opts.cfg->disable_engine_corrections || release->faults == 0)
		return;
	if (i->faults.version.is_unqualified)
		log_notice(
		    "engine %u runs without corrections: this server knows none for its version",
		    i->idx);
	else if (report == REPORT_EMPTY)
		strbuf_add(&failure, CORRECTIONS_LIBRARY
			   " has not run in the engine: a wrapper script must pass on LD_PRELOAD "
			   "and " CORRECTIONS_REPORT_VARIABLE
			   ", and the engine must have no file capabilities");
	else if (untried != 0 && har_corrections_find_library(&library, &f) < 0)
		strbuf_add(&failure, f.description);
	else
		i->faults.restart_ends = untried;
	(void)snprintf(i->faults.failure, sizeof(i->faults.failure), "%s", strbuf_str(&failure));
	if (failure.len > 0)
		log_error("engine %u lacks corrections: %s", i->idx, i->faults.failure);
}

void
har_faults_examine(struct har_instance *i)
{
	const struct cfg_engine     *engine = &i->h->opts.cfg->engines[i->idx];
	const struct engine_release *release;
	struct engine_program        program;

	har_faults_fini(i);
	program = read_running_program(i);
	release = engine_release_find(program.version);
	i->faults =
	    (struct har_faults){.left = release->faults, .version = judge_version(i, &program)};
	if ((release->faults & ENGINE_FAULT_STALE_READS) != 0)
		i->faults.has_default_commits =
		    !har_commits_are_chosen(har_process_engine_pid(i), engine);
	examine_corrections(i, release);
}
