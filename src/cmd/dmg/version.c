/*
 * What dmg says about itself and about the servers: versions, the manual page.
 */
#include <daos_control/system.h>
#include <stdio.h>
#include <string.h>

#include "common/user_file.h"
#include "common/version.h"
#include "dmg.h"
#include "show/program.h"
#include "show/show.h"

#define TOOL_NAME   "DAOS Admin Tool"
#define SERVER_NAME "DAOS Control Server"

struct server_info {
	const char *version, *tag;
};

static void
write_server(struct cli_json *j, const void *data)
{
	const struct server_info *s = data;

	cli_json_object(j);
	cli_json_set_string(j, "name", SERVER_NAME);
	cli_json_set_string(j, "version", s->version);
	if (!str_empty(s->tag))
		cli_json_set_string(j, "build_info", s->tag);
	cli_json_object_end(j);
}

int
dmg_version(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct show_version_args *a = args;

	if (a->build)
		return show_build(call);
	cli_print(call, TOOL_NAME " version " DAOS_VERSION "\n");
	show_release(call, args);
	cli_print_envelope(call, show_program_json, TOOL_NAME, NULL);
	return 0;
}

int
dmg_server_version(struct cli_call *call, void *args, struct cli_error *e)
{
	struct daosctl_server_version server;
	struct daosctl_error          error;
	char                          version[48], line[96];
	int                           r;

	r = daosctl_server_version(dmg_control(call), &server, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, "GetAttachInfo");
	(void)snprintf(version, sizeof(version), "%u.%u.%u", server.major, server.minor,
		       server.patch);
	(void)snprintf(line, sizeof(line), SERVER_NAME " version %s\n", version);
	cli_print(call, line);
	cli_print_envelope(call, write_server, &(struct server_info){version, server.tag}, NULL);
	daosctl_server_version_fini(&server);
	return 0;
}

int
dmg_manpage(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_manpage_args       *a   = args;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int r = cli_manual(call->app, 8, show_manual_version, &out);

	if (r == 0 && a->output == NULL)
		cli_print(call, strbuf_str(&out));
	else if (r == 0)
		r = user_file_write(a->output, out.s, out.len, false);
	return r != 0 ? cli_error_set(e, r, "%s: %s", a->output ? a->output : "manual page",
				      strerror(-r))
		      : 0;
}
