/*
 * daos_kv: containers of a pool, and values below keys in them. A thin layer over libdaos_embedded.
 */
#include <stdio.h>
#include <string.h>

#include <daos_embedded/kv.h>

#include "cli/cli.h"
#include "cli/json.h"
#include "cli/warnings.h"
#include "client/slow_rank.h"
#include "common/escape.h"
#include "common/log.h"
#include "common/user_file.h"
#include "common/version.h"
#include "help.h"
#include "show/program.h"
#include "show/show.h"

#define CONFIG_VARIABLE "DAOS_KV_CONFIG"

struct globals {
	const char *config;
	const char *agent;
	bool        json;
};

static const struct cli_option globals[] = {
    {'o', "config-path", CLI_STRING, offsetof(struct globals, config), .value_name = "FILE",
     .help = "Ask the servers, with the agent's certificate that this file names (default "
	     "without -a: " CONFIG_VARIABLE ")"},
    {'a', "agent-dir", CLI_STRING, offsetof(struct globals, agent), .value_name = "DIR",
     .help = "Directory of the agent's socket (default: DAOS_AGENT_DRPC_DIR, or else "
	     "/var/run/daos_agent)"},
    {'j', "json", CLI_BOOL, offsetof(struct globals, json), .help = "Print results as JSON"},
    CLI_OPTIONS_END,
};

/* What any command takes. */
struct args {
	const char *pool;
	const char *cont;
	const char *key;
	const char *file;
	const char *value;
	bool        force;
};

/* What a command works with, opened as far as its words go. */
struct session {
	struct daos_kv_system *system;
	struct daos_kv_pool   *pool;
	struct daos_kv_cont   *cont;
};

static int
fail(struct cli_error *e, int r, const struct daos_kv_error *from)
{
	(void)cli_error_set(e, r, "%s", from->text);
	e->daos_status = from->status;
	return r;
}

static void
report_slow_rank(uint32_t rank)
{
	char text[96];

	(void)marks_snprintf(text, sizeof(text),
			     CLI_STILL_TRYING "rank %u does not answer; see " CMD("dmg system query"),
			     rank);
	cli_print_notice(text);
}

static int
open_session(const struct cli_call *call, const struct args *a, bool writes, bool cont,
	     struct session *s, struct cli_error *e)
{
	const struct globals        *g    = call->globals;
	const struct daos_kv_options opts = {.config_path = g->config, .agent_dir = g->agent};
	struct daos_kv_error         error;
	int                          r = daos_kv_system_open(&opts, &s->system, &error);

	if ((r == -ENOENT || r == -ECONNREFUSED) && g->config == NULL && g->agent == NULL) {
		(void)fail(e, r, &error);
		e->resolution = strdup("name a file with -o FILE or in " CONFIG_VARIABLE
				       ", or the agent's directory with -a DIR");
		return r;
	}
	if (r == 0) {
		dae_on_slow_rank(s->system, report_slow_rank);
		r = daos_kv_pool_connect(s->system, a->pool, writes, &s->pool, &error);
	}
	if (r == 0 && cont)
		r = daos_kv_cont_open(s->pool, a->cont, writes, &s->cont, &error);
	return r < 0 ? fail(e, r, &error) : 0;
}

static void
close_session(struct session *s)
{
	daos_kv_cont_close(s->cont);
	daos_kv_pool_disconnect(s->pool);
	daos_kv_system_close(s->system);
}

/* ---- containers ---- */

static void
write_cont(struct cli_json *j, const void *data)
{
	const struct daos_kv_cont_info *c = data;

	cli_json_object(j);
	cli_json_set_string(j, "uuid", c->uuid);
	cli_json_set_string(j, "label", c->label);
	cli_json_object_end(j);
}

static int
cont_create(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s = {0};
	const struct args                      *a = args;
	struct daos_kv_cont_info                info;
	struct daos_kv_error                    error;
	int                                     r = open_session(call, a, true, false, &s, e);

	if (r < 0)
		return r;
	r = daos_kv_cont_create(s.pool, a->cont, &info, &error);
	if (r < 0)
		return fail(e, r, &error);
	if (call->json)
		cli_print_envelope(call, write_cont, &info, NULL);
	else
		printf("%s%s%s\n", info.uuid, info.label[0] != '\0' ? " " : "", info.label);
	return 0;
}

struct conts {
	struct daos_kv_cont_info *v;
	size_t                    n;
};

static void
write_conts(struct cli_json *j, const void *data)
{
	const struct conts *list = data;

	cli_json_array(j);
	for (size_t i = 0; i < list->n; i++)
		write_cont(j, &list->v[i]);
	cli_json_array_end(j);
}

static int
cont_list(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s    = {0};
	struct conts                            list = {0};
	struct daos_kv_error                    error;
	int                                     r = open_session(call, args, false, false, &s, e);

	if (r < 0)
		return r;
	r = daos_kv_cont_list(s.pool, &list.v, &list.n, &error);
	if (r < 0)
		return fail(e, r, &error);
	if (call->json)
		cli_print_envelope(call, write_conts, &list, NULL);
	for (size_t i = 0; i < list.n && !call->json; i++)
		printf("%s%s%s\n", list.v[i].uuid, list.v[i].label[0] != '\0' ? " " : "",
		       list.v[i].label);
	free(list.v);
	return 0;
}

static int
cont_destroy(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s = {0};
	const struct args                      *a = args;
	struct daos_kv_error                    error;
	int                                     r = open_session(call, a, true, false, &s, e);

	if (r < 0)
		return r;
	r = daos_kv_cont_destroy(s.pool, a->cont, a->force, &error);
	return r < 0 ? fail(e, r, &error) : 0;
}

/* ---- values ---- */

/* A file, or standard input for `-` and none. */
static int
read_value(const char *path, char **ret, size_t *ret_len, struct cli_error *e)
{
	int r = user_file_read(path != NULL ? path : "-", DAOS_KV_VALUE_MAX, ret, ret_len);

	return r < 0 ? cli_error_set(e, r, "%s: %s", path != NULL ? path : "standard input",
				     r == -EFBIG ? "larger than 1 GiB, the limit of a value"
						 : user_file_strerror(r))
		     : 0;
}

static int
put(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s    = {0};
	const struct args                      *a    = args;
	_cleanup_(freep) char                  *data = NULL;
	struct daos_kv_error                    error;
	size_t                                  len = 0;
	int                                     r   = 0;

	if (a->value != NULL && a->file != NULL)
		return cli_error_set(e, -EINVAL, "give either --value or a file, not both");
	if (a->value == NULL)
		r = read_value(a->file, &data, &len, e);
	else
		len = strlen(a->value);
	if (r == -ENOENT || r == -ENOTDIR || r == -ENAMETOOLONG)
		e->resolution = strdup("the last argument is a file; to store a text, use -v TEXT");
	if (r == 0)
		r = open_session(call, a, true, true, &s, e);
	if (r < 0)
		return r;
	r = daos_kv_put(s.cont, a->key, strlen(a->key), a->value != NULL ? a->value : data, len,
			&error);
	return r < 0 ? fail(e, r, &error) : 0;
}

static int
write_value(const char *path, const void *data, size_t len, struct cli_error *e)
{
	int r = user_file_write(path != NULL ? path : "-", data, len, false);

	return r < 0 ? cli_error_set(e, r, "%s: %s", path != NULL ? path : "standard output",
				     strerror(-r))
		     : 0;
}

static int
get(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s    = {0};
	const struct args                      *a    = args;
	_cleanup_(freep) void                  *data = NULL;
	struct daos_kv_error                    error;
	size_t                                  len;
	int                                     r;

	if (call->json && (a->file == NULL || user_file_is_stdout(a->file)))
		return cli_error_set(e, -EINVAL,
				     "--json needs standard output: name a file for the value");
	r = open_session(call, a, false, true, &s, e);
	if (r < 0)
		return r;
	r = daos_kv_get(s.cont, a->key, strlen(a->key), &data, &len, &error);
	return r < 0 ? fail(e, r, &error) : write_value(a->file, data, len, e);
}

static int delete (struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s = {0};
	const struct args                      *a = args;
	struct daos_kv_error                    error;
	int                                     r = open_session(call, a, true, true, &s, e);

	if (r < 0)
		return r;
	r = daos_kv_delete(s.cont, a->key, strlen(a->key), &error);
	return r < 0 ? fail(e, r, &error) : 0;
}

static int
print_key(const void *key, size_t key_len, uint64_t value_len, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf shown = STRBUF_INIT;

	escape_add_len(&shown, key, key_len);
	if (strbuf_error(&shown) != 0)
		return strbuf_error(&shown);
	printf("%s %llu\n", strbuf_str(&shown), (unsigned long long)value_len);
	return 0;
}

static int
add_key(const void *key, size_t key_len, uint64_t value_len, void *arg)
{
	struct cli_json       *j    = arg;
	_cleanup_(freep) char *text = strndup(key, key_len);

	cli_json_object(j);
	cli_json_set_string(j, "key", text);
	if (!escape_fits_json(key, key_len)) {
		char hex[2 * DAOS_KV_KEY_MAX + 1] = "";

		for (size_t i = 0; i < MIN(key_len, DAOS_KV_KEY_MAX); i++)
			(void)snprintf(hex + 2 * i, 3, "%02x", ((const unsigned char *)key)[i]);
		cli_json_set_string(j, "key_hex", hex);
	}
	cli_json_set_u64(j, "size", value_len);
	cli_json_object_end(j);
	return 0;
}

struct listing {
	struct daos_kv_cont *cont;
	struct cli_error    *error;
	int                 *ret;
};

/* The envelope reads its error after the response, so a listing that fails midway shows there. */
static void
write_keys(struct cli_json *j, const void *data)
{
	const struct listing *l = data;
	struct daos_kv_error  error;
	int                   r;

	cli_json_array(j);
	r = daos_kv_list(l->cont, add_key, j, &error);
	cli_json_array_end(j);
	*l->ret = r < 0 ? fail(l->error, r, &error) : 0;
}

static int
list(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(close_session) struct session s = {0};
	struct daos_kv_error                    error;
	int                                     r = open_session(call, args, false, true, &s, e);

	if (r < 0)
		return r;
	if (call->json) {
		cli_print_envelope(call, write_keys,
				   &(struct listing){.cont = s.cont, .error = e, .ret = &r}, e);
		return r;
	}
	r = daos_kv_list(s.cont, print_key, NULL, &error);
	return r < 0 ? fail(e, r, &error) : 0;
}

static int
version(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct show_version_args *a = args;

	if (a->build)
		return show_build(call);
	if (call->json)
		cli_print_envelope(call, show_program_json, "daos_kv", NULL);
	else
		printf("daos_kv version " DAOS_VERSION "\n");
	show_release(call, args);
	return 0;
}

/* ---- the table ---- */

#define POOL                                                                                       \
	{                                                                                          \
		"pool label or UUID", offsetof(struct args, pool), .required = true,               \
		    .help = "The pool's label or UUID", .value_name = "POOL"                       \
	}
#define CONT                                                                                       \
	{                                                                                          \
		"container label or UUID", offsetof(struct args, cont), .required = true,          \
		    .help = "The container's label or UUID", .value_name = "CONTAINER"             \
	}
#define KEY                                                                                        \
	{                                                                                          \
		"key", offsetof(struct args, key), .required = true,                               \
		    .help = "The key of the value", .value_name = "KEY"                            \
	}
#define FILE_WORD                                                                                  \
	{                                                                                          \
		"file", offsetof(struct args, file),                                               \
		    .help = "The file (default: standard input or output)", .value_name = "FILE"   \
	}
#define WORDS(...) ((const struct cli_word[]){__VA_ARGS__, {0}})

static const struct cli_option force_option[] = {
    {'f', "force", CLI_BOOL, offsetof(struct args, force), .help = "Also if a program has it open"},
    CLI_OPTIONS_END,
};

static const struct cli_option value_option[] = {
    {'v', "value", CLI_STRING, offsetof(struct args, value), .value_name = "TEXT",
     .help = "The value itself, instead of a file"},
    CLI_OPTIONS_END,
};

static const struct cli_command commands[] = {
    {"cont", .help = "Create, list and destroy containers"},
    {"cont create", .help = "Create a container", .run = cont_create,
     .args_size = sizeof(struct args),
     .words     = WORDS(POOL, {"label", offsetof(struct args, cont),
			       .help = "The name of the new container", .value_name = "LABEL"})},
    {"cont list", "ls", .help = "List containers", .run = cont_list,
     .args_size = sizeof(struct args), .words = WORDS(POOL)},
    {"cont destroy", .help = "Destroy a container with all its values", .run = cont_destroy,
     .args_size = sizeof(struct args), .options = force_option, .words = WORDS(POOL, CONT)},
    {"put", .help = "Store a value", .run = put,
     .args_size = sizeof(struct args), .options = value_option,
     .words = WORDS(POOL, CONT, KEY, FILE_WORD)},
    {"get", .help = "Write a value to a file, or to standard output", .run = get,
     .args_size = sizeof(struct args), .words = WORDS(POOL, CONT, KEY, FILE_WORD)},
    {"list", "ls", .help = "List keys with the sizes of their values", .run = list,
     .args_size = sizeof(struct args), .words = WORDS(POOL, CONT)},
    {"delete", "rm", .help = "Remove a value", .run = delete, .args_size = sizeof(struct args),
     .words = WORDS(POOL, CONT, KEY)},
    {"version", .help = "Print the version of daos_kv", .run = version,
     .args_size = sizeof(struct show_version_args), .options = show_version_options},
    {"manpage", .help = "Print the manual page", .run = show_manpage, .hidden = true},
};

static int
set_up(struct cli_call *call, void *args, struct cli_error *e)
{
	struct globals *g = call->globals;

	if (g->config == NULL && g->agent == NULL && !str_empty(getenv(CONFIG_VARIABLE)))
		g->config = getenv(CONFIG_VARIABLE);
	if (call->extra.n > 0)
		return cli_refuse_extra(call, e);
	if (g->config != NULL && g->agent != NULL)
		cli_print_notice("--agent-dir has no effect with --config-path");
	return log_configure(
	    &(struct log_opts){.level = LOG_LEVEL_NOTICE, .terminal = true, .quiet_info = g->json});
}

static const struct cli_app app = {
    .name         = "daos_kv",
    .error_prefix = "daos_kv: ",
    .summary      = "daos_kv stores and reads values in a DAOS system that runs the embedded "
		    "engine.",
    .globals      = globals,
    .globals_size = sizeof(struct globals),
    .commands     = commands,
    .n_commands   = ARRAY_SIZE(commands),
    .pages        = kv_help,
    .json_offset  = offsetof(struct globals, json),
    .addition     = true,
    .setup        = set_up,
};

#ifdef __SANITIZE_ADDRESS__
/* Naming the frames of libfabric's suppressed leak would double the time of each run. */
const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "symbolize=0";
}
#endif

int
main(int argc, char **argv)
{
	return cli_main(&app, argc, argv);
}
