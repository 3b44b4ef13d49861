/*
 * Inside the support room.
 */
#pragma once

#include "support/support.h"

/* One of the known commands, its output in a file of dir named after it. */
int sup_run_command(const char *command, const char *dir, struct fault *f);
/* Runs a program with its output going to a file. -EREMOTEIO when it fails, with its last words; -ETIMEDOUT. */
int sup_run(char *const *argv, const char *file, struct fault *f);
/* The file of a command's output: `df -h` is df_h. Fresh memory. */
char *sup_file_name(const char *command);
/* Copies a log, or the lines of the period. A missing log is an error. */
int sup_copy_log(const char *from, const char *dir, const struct sup_period *period,
		 struct fault *f);

/* Descriptors for sup_run_with(); -EBADF where none is wanted. */
struct sup_run_fds {
	int out; /* standard output; the file then gets only standard error */
	int dir; /* working directory */
};
/* Without a file, the output only serves the error message. */
int sup_run_with(const char *program, char *const *argv, struct sup_run_fds fds, const char *file,
		 struct fault *f);

enum sup_dir_kind {
	SUP_DIR_FOLDER,          /* ours or root's; created when missing */
	SUP_DIR_EXISTING_FOLDER, /* the same, but not created */
	SUP_DIR_PRIVATE,         /* ours; created when missing; gets mode 0700 */
};
/* These return a descriptor or a negative errno. The directory must not be a link. */
int sup_open_dir(const char *path, enum sup_dir_kind kind, struct fault *f);
/* A new file of mode 0600. It replaces an existing file or link and never writes through it. */
int sup_create_file(const char *path, struct fault *f);

/* FOLDER/HOSTNAME/part, made when missing; fresh memory. */
int sup_make_part(const struct sup_request *req, const char *part, char **ret, struct fault *f);
/* Copies the configuration of the request into a part. */
int sup_write_config(const struct sup_request *req, const char *part, struct fault *f);
/* TMPDIR/daos_support_KIND_logs_NOW in fresh memory, or NULL. */
char *sup_default_folder(const char *kind);
