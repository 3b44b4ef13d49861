/* The limit on open files of this process (RLIMIT_NOFILE). All functions are thread-safe. */
#pragma once

#include <stdint.h>

/* Child processes inherit the limit, and some programs close every descriptor below it. */
#define OPEN_FILES_MAX 1048576

/* Raises the soft limit to the hard limit, at most to OPEN_FILES_MAX. Never lowers it. */
void open_files_raise_limit(void);
/* The current soft limit. */
uint64_t open_files_limit(void);
/*
 * Logs that a listener ("control port") cannot accept connections. err is a positive errno; EMFILE
 * and ENFILE are explained. The process writes at most one such line a minute.
 */
void open_files_log_accept_error(const char *listener, int err);
