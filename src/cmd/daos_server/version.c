/*
 * `daos_server version`.
 */
#include <stdio.h>

#include "common/version.h"
#include "daos_server.h"
#include "show/program.h"
#include "show/show.h"

#define NAME "DAOS Control Server"

int
ds_version(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct show_version_args *a = args;

	if (a->build)
		return show_build(call);
	if (!call->json) /* bare, whatever lines of the log look like */
		(void)fputs(NAME " version " DAOS_VERSION "\n", stdout);
	show_release(call, args);
	cli_print_envelope(call, show_program_json, NAME, NULL);
	return 0;
}
