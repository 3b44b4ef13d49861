/* dmg system backup: saves the system database to a local file. */
#include "backup.h"

#include <daos_control/backup.h>
#include <inttypes.h>

#include "common/escape.h"

const struct cli_word dmg_backup_words[] = {
    {.name = "file", .offset = offsetof(struct dmg_backup_args, file), .required = true},
    {0},
};

static void
write_info(struct cli_json *j, const void *data)
{
	const struct daosctl_backup_info *info = data;

	cli_json_object(j);
	cli_json_set_u64(j, "size_bytes", info->size_bytes);
	cli_json_set_u64(j, "data_version", info->data_version);
	cli_json_set_u64(j, "ranks", info->n_ranks);
	cli_json_set_u64(j, "pools", info->n_pools);
	cli_json_object_end(j);
}

int
dmg_system_backup(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_backup_args        *a   = args;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_backup_info           info;
	struct daosctl_error                 error;
	int r = daosctl_system_backup(dmg_control(call), a->file, &info, &error);

	if (r != 0) {
		(void)dmg_error(e, r, &error);
		cli_error_wrap(e, "system backup failed");
		return r;
	}
	escape_addf(&out, "Saved the system database to %s (%" PRIu64 " bytes)\n", a->file,
		    info.size_bytes);
	strbuf_addf(&out, "  DB Version: %" PRIu64 "\n  Ranks: %u\n  Pools: %u\n",
		    info.data_version, info.n_ranks, info.n_pools);
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_info, &info, NULL);
	return r;
}
