/*
 * dmg config: a server configuration out of what hosts have.
 */
#include <string.h>

#include "common/str.h"
#include "config.h"

static void
write_json(struct cli_json *j, const void *data)
{
	cli_json_raw(j, data);
}

/* Notes go to standard error, because standard output is the file. JSON gets only those that concern data. */
static void
print_notes(const char *notes, bool only_shared)
{
	_cleanup_(freep) char *copy = strdup(notes);

	for (char *save = copy, *line; copy != NULL && (line = strsep(&save, "\n")) != NULL;)
		if (line[0] != '\0' && (!only_shared || str_starts(line, "shared drive")))
			cli_print_notice(line);
}

int
dmg_config_generate(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_generate_args *a   = args;
	struct daosctl_generate_req     req = generate_request(&a->generate);
	struct daosctl_host_errors      errors;
	struct daosctl_generated        g;
	struct daosctl_error            error;
	uint32_t flags = a->generate.numa_imbalance ? DAOSCTL_GENERATE_NUMA_IMBALANCE : 0;
	int r = daosctl_config_generate_flags(dmg_control(call), &req, flags, &g, &errors, &error);

	if (r != 0) {
		(void)dmg_error(e, r, &error);
		if (!call->json)
			dmg_print_host_errors(&errors);
	} else if (call->json) {
		print_notes(g.notes, true);
		cli_print_envelope(call, write_json, g.json, NULL);
	} else {
		print_notes(g.notes, false);
		cli_print(call, g.yaml);
	}
	daosctl_generated_fini(&g);
	return r;
}
