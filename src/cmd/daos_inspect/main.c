/* daos_inspect: its options and commands, and its exit status. */
#include <signal.h>
#include <stdio.h>

#include "cli/json.h"
#include "common/log.h"
#include "common/time_parse.h"
#include "common/version.h"
#include "help.h"
#include "libdaos.h"
#include "report.h"
#include "show/program.h"
#include "show/show.h"

#define PROGRAM "daos_inspect"
/* libdaos repeats a lost request after crt_timeout, by default a minute. */
#define DEFAULT_TIMEOUT_MS 120000

struct globals {
	bool json;
};

/* For main(), because cli_main() knows only success and failure. */
static enum insp_verdict verdict;
static int               interruption;

static int
containers(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(insp_survey_fini) struct insp_survey survey  = {0};
	struct insp_request                           *request = args;
	int                                            r;

	request->timeout_ms = request->timeout_ms ?: DEFAULT_TIMEOUT_MS;
	r                   = insp_survey_take(request, &survey, e);
	interruption        = survey.signum;
	if (r < 0)
		return r;
	verdict = insp_report(call, &survey, e);
	return verdict == INSP_VERDICT_OK ? 0 : -EIO;
}

static int
version(struct cli_call *call, void *args, struct cli_error *e)
{
	if (((const struct show_version_args *)args)->build)
		return show_build(call);
	cli_print(call, PROGRAM " version " DAOS_VERSION);
	cli_print_envelope(call, show_program_json, PROGRAM, NULL);
	show_release(call, args);
	return 0;
}

static int
parse_timeout(const char *value, void *target, struct strbuf *why)
{
	if (time_parse_duration(value, target) == 0 && *(uint64_t *)target > 0)
		return 0;
	strbuf_add(why, "give a duration such as 30s or 5m");
	return -EINVAL;
}

static int
parse_rd_fac(const char *value, void *target, struct strbuf *why)
{
	struct insp_request *request = target;

	request->has_rd_fac =
	    str_to_u32(value, 10, &request->rd_fac) == 0 && request->rd_fac <= INSP_RD_FAC_MAX;
	if (request->has_rd_fac)
		return 0;
	strbuf_addf(why, "give a number from 0 to %d", INSP_RD_FAC_MAX);
	return -EINVAL;
}

static const struct cli_option globals[] = {
    {'j', "json", CLI_BOOL, offsetof(struct globals, json), .help = "Print JSON"},
    CLI_OPTIONS_END,
};

static const struct cli_option containers_options[] = {
    {0, "rd-fac", CLI_CUSTOM, 0, .parse = parse_rd_fac, .kind = "redundancy factor",
     .value_name = "N", .help = "Compare with this rd_fac (default: each pool's)"},
    {0, "timeout", CLI_CUSTOM, offsetof(struct insp_request, timeout_ms), .parse = parse_timeout,
     .kind = "duration", .value_name = "DURATION",
     .help = "How long to wait for each answer (default: 2m)"},
    CLI_OPTIONS_END,
};

static const struct cli_word containers_words[] = {
    {"pool", offsetof(struct insp_request, pools), .rest = true, .value_name = "POOL",
     .help = "Labels or UUIDs (default: all pools)"},
    {0},
};

static const struct cli_word libdaos_words[] = {
    {"library", offsetof(struct insp_libdaos_args, library), .required = true, .value_name = "FILE",
     .help = "The library"},
    {"pool", offsetof(struct insp_libdaos_args, pool), .value_name = "POOL",
     .help = "A label or UUID"},
    {"containers", offsetof(struct insp_libdaos_args, containers), .rest = true,
     .value_name = "CONTAINER", .help = "Labels or UUIDs"},
    {0},
};

static const struct cli_command commands[] = {
    {.path      = "containers",
     .help      = "Find containers that are closed, or less redundant than their pool",
     .options   = containers_options,
     .words     = containers_words,
     .args_size = sizeof(struct insp_request),
     .run       = containers},
    {.path      = "version",
     .help      = "Print the version of " PROGRAM,
     .options   = show_version_options,
     .args_size = sizeof(struct show_version_args),
     .run       = version},
    {.path      = "ask-libdaos",
     .help      = "Print the state of containers, a pool's rd_fac, or the number of pools",
     .words     = libdaos_words,
     .args_size = sizeof(struct insp_libdaos_args),
     .run       = insp_ask_libdaos,
     .hidden    = true},
    {.path = "manpage", .help = "Print the manual page", .run = show_manpage, .hidden = true},
};

static int
set_up(struct cli_call *call, void *args, struct cli_error *e)
{
	if (call->extra.n > 0)
		return cli_refuse_extra(call, e);
	return log_configure(&(struct log_opts){
	    .level = LOG_LEVEL_NOTICE, .terminal = true, .quiet_info = call->json});
}

static const struct cli_app app = {
    .name         = PROGRAM,
    .error_prefix = PROGRAM ": ",
    .summary      = PROGRAM " checks what only a client of a DAOS system can see.",
    .globals      = globals,
    .globals_size = sizeof(struct globals),
    .commands     = commands,
    .n_commands   = ARRAY_SIZE(commands),
    .pages        = insp_help,
    .json_offset  = offsetof(struct globals, json),
    .addition     = true,
    .setup        = set_up,
};

int
main(int argc, char **argv)
{
	int status;

	marks_start(argv);
	status = cli_main(&app, argc, argv);
	/* A shell leaves its loop only if the command has died of the signal. */
	if (interruption != 0 && signal(interruption, SIG_DFL) != SIG_ERR)
		(void)raise(interruption);
	return verdict != INSP_VERDICT_OK ? (int)verdict : status;
}
