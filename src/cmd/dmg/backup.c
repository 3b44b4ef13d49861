/* dmg system backup: saves the system database to a local file or a pipe. */
#include "backup.h"

#include <daos_control/backup.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/fd_io.h"
#include "common/user_file.h"

const struct cli_word dmg_backup_words[] = {
    {.name       = "file",
     .offset     = offsetof(struct dmg_backup_args, file),
     .required   = true,
     .help       = "The file to write, or - for standard output",
     .value_name = "FILE"},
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

/* A named pipe of this user. Another user may have planted any other. */
static bool
is_own_pipe(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISFIFO(st.st_mode) && st.st_uid == geteuid();
}

static int
save(struct cli_call *call, const char *path, struct daosctl_backup_info *info, struct cli_error *e)
{
	_cleanup_(closep) int fd        = -EBADF;
	int                   inherited = user_file_descriptor(path, STDOUT_FILENO);
	struct daosctl_error  error;
	int                   r;

	if (inherited >= 0) {
		if (fd_was_closed(inherited) || fcntl(inherited, F_GETFD) != 0)
			return cli_error_set(e, -EBADF, "descriptor %d is not open", inherited);
		if (call->json && inherited == STDOUT_FILENO)
			return cli_error_set(
			    e, -EINVAL, "--json needs standard output: name a file for the backup");
		if (isatty(inherited))
			return cli_error_set(e, -EINVAL,
					     "%s is a terminal: redirect it, or name a file",
					     inherited == STDOUT_FILENO ? "standard output" : path);
		r = daosctl_system_backup_fd(dmg_control(call), inherited, info, &error);
	} else if (is_own_pipe(path)) {
		fd = open(path, O_WRONLY | O_CLOEXEC);
		if (fd < 0)
			return cli_error_set(e, -errno, "cannot open %s: %s", path,
					     strerror(errno));
		r = daosctl_system_backup_fd(dmg_control(call), fd, info, &error);
	} else {
		r = daosctl_system_backup(dmg_control(call), path, info, &error);
	}
	if (r != 0)
		(void)dmg_error(e, r, &error); /* r says it */
	return r;
}

int
dmg_system_backup(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_backup_args        *a    = args;
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	struct daosctl_backup_info           info = {0};
	int                                  r    = save(call, a->file, &info, e);

	if (r != 0) {
		cli_error_wrap(e, "system backup failed");
		return r;
	}
	escape_addf(&out, "Saved the system database to %s (%" PRIu64 " bytes)\n",
		    user_file_is_stdout(a->file) ? "standard output" : a->file, info.size_bytes);
	strbuf_addf(&out, "  DB Version: %" PRIu64 "\n  Ranks: %u\n  Pools: %u\n",
		    info.data_version, info.n_ranks, info.n_pools);
	if (user_file_is_stdout(a->file)) {
		(void)marks_fputs(strbuf_str(&out), stderr); /* the backup is complete either way */
		return 0;
	}
	r = dmg_print_text(call, &out, e);
	cli_print_envelope(call, write_info, &info, NULL);
	return r;
}
