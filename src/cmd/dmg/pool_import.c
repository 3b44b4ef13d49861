/* dmg pool import: lists a pool again that only the engines know. */
#include "pool_import.h"

#include <daos_control/pool.h>

#include "common/escape.h"

const struct cli_option dmg_pool_import_options[] = {
    {0, "label", CLI_STRING, offsetof(struct dmg_pool_import_args, label),
     .help = "Rename the pool, for example because another one has its label"},
    CLI_OPTIONS_END,
};

const struct cli_word dmg_pool_import_words[] = {
    {.name       = "uuid",
     .offset     = offsetof(struct dmg_pool_import_args, uuid),
     .required   = true,
     .help       = "The pool's UUID, as dmg system health shows it",
     .value_name = "UUID"},
    {0},
};

static void
write_label(struct cli_json *j, const void *label)
{
	cli_json_object(j);
	cli_json_set_string(j, "label", label);
	cli_json_object_end(j);
}

int
dmg_pool_import(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_pool_import_args   *a   = args;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	char                                 label[DAOSCTL_POOL_LABEL_SIZE];
	struct daosctl_error                 error;
	int                                  r = cli_refuse_extra(call, e);

	if (r < 0)
		return r;
	r = daosctl_pool_import(dmg_control(call), a->uuid, a->label, label, &error);
	if (r != 0)
		return dmg_failed(e, r, &error, "pool import");
	escape_addf(&out, "Pool %s is listed as %s\n", a->uuid, label);
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_label, label, e);
	return r;
}
