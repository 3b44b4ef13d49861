/*
 * What a program is: release, and the commit of the sources it was built from where they came from a repository. The
 * time is that commit's, so that equal sources give equal programs.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/version.h"
#include "show/program.h"
#include "show_private.h"
#include "source.h"

#define IMPLEMENTATION "daos-control-plane"

static void
program_fields(struct cli_json *j, const char *name)
{
	char      commit[48] = "", when[32] = "0001-01-01T00:00:00Z";
	int64_t   seconds;
	time_t    t;
	struct tm utc;

	if (sscanf(SOURCE_COMMIT, "%47s %" SCNd64, commit, &seconds) == 2) {
		t = (time_t)seconds;
		if (gmtime_r(&t, &utc) != NULL)
			(void)strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", &utc);
	} else {
		commit[0] = '\0'; /* what meson puts there without git */
	}
	cli_json_set_string(j, "name", name);
	cli_json_set_string(j, "version", DAOS_VERSION);
	if (commit[0] != '\0')
		cli_json_set_string(j, "revision", commit);
	cli_json_set_bool(j, "release", true);
	cli_json_set_string(j, "build_time", when);
	cli_json_set_string(j, "build_info", DAOS_VERSION_TAG);
}

void
show_program_json(struct cli_json *j, const void *name)
{
	cli_json_object(j);
	program_fields(j, name);
	cli_json_object_end(j);
}

static void
build_json(struct cli_json *j, const void *name)
{
	cli_json_object(j);
	program_fields(j, name);
	cli_json_set_string(j, "project_version", PROJECT_VERSION);
	cli_json_object_end(j);
}

const struct cli_option show_version_options[] = {
    {.long_name = "build",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct show_version_args, build),
     .help      = "Print the implementation, its own version and its commit"},
    {.long_name = "version",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct show_version_args, as_flag),
     .hidden    = true},
    CLI_OPTIONS_END,
};

const char show_manual_version[] = DAOS_VERSION ", " IMPLEMENTATION " " PROJECT_VERSION;

void
show_release(const struct cli_call *call, const struct show_version_args *args)
{
	if (args->as_flag && !call->json && fflush(stdout) == 0)
		(void)fputs(IMPLEMENTATION " " PROJECT_VERSION "\n", stderr);
}

int
show_build(struct cli_call *call)
{
	char    commit[48], line[128];
	int64_t seconds;
	bool    known = sscanf(SOURCE_COMMIT, "%47s %" SCNd64, commit, &seconds) == 2;

	(void)snprintf(line, sizeof(line), IMPLEMENTATION " " PROJECT_VERSION " commit %s\n",
		       known ? commit : "unknown");
	cli_print(call, line);
	cli_print_envelope(call, build_json, IMPLEMENTATION, NULL);
	return 0;
}

int
show_manpage(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int r = cli_manual(call->app, 8, show_manual_version, &out);

	if (r < 0)
		return cli_error_set(e, r, "manual page: %s", strerror(-r));
	cli_print(call, strbuf_str(&out));
	return 0;
}
