/*
 * A process that has ended keeps its pid and its directory in /proc until its parent reaps it. In a
 * container whose first process reaps no orphans, that never happens.
 */
#pragma once

#include <stdbool.h>

/*
 * Whether all threads of the process with this directory ("/proc/1234") have ended. False if the
 * directory is missing or unreadable. Thread-safe.
 */
bool process_is_zombie(const char *proc_dir);
