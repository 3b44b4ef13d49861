/*
 * Options of `dmg support collect-log` and `daos_server support collect-log`, which are the same. Included by the file
 * of each program that has its command table.
 */
#pragma once

#include "cli/cli.h"
#include "support/support.h"

#define SUPPORT_OPTION(type_, member_, letter_, name_, kind_, field_, help_)                       \
	{                                                                                          \
		letter_, name_, kind_, offsetof(type_, member_.field_), .help = help_              \
	}
/* Those that daos_agent has too. */
#define SUPPORT_LOCAL_OPTIONS(type_, member_)                                                      \
	SUPPORT_OPTION(type_, member_, 's', "stop-on-error", CLI_BOOL, stop_on_error,              \
		       "Stop at the first error"),                                                 \
	    SUPPORT_OPTION(type_, member_, 't', "target-folder", CLI_STRING, folder,               \
			   "Directory for what is collected; a new one in /tmp when not given"),   \
	    SUPPORT_OPTION(type_, member_, 'z', "archive", CLI_BOOL, archive,                      \
			   "Pack it into one file"),                                               \
	    SUPPORT_OPTION(type_, member_, 'c', "extra-logs-dir", CLI_STRING, extra_dir,           \
			   "Take the files of this directory, too"),                               \
	    SUPPORT_OPTION(type_, member_, 'D', "start-date", CLI_STRING, period.start_date,       \
			   "First day of the logs, YYYY-MM-DD"),                                   \
	    SUPPORT_OPTION(type_, member_, 'F', "end-date", CLI_STRING, period.end_date,           \
			   "Last day of the logs, YYYY-MM-DD"),                                    \
	    SUPPORT_OPTION(type_, member_, 'S', "log-start-time", CLI_STRING, period.start_time,   \
			   "Time on the first day, HH:MM:SS"),                                     \
	    SUPPORT_OPTION(type_, member_, 'E', "log-end-time", CLI_STRING, period.end_time,       \
			   "Time on the last day, HH:MM:SS")
#define SUPPORT_OPTIONS(type_, member_)                                                            \
	SUPPORT_LOCAL_OPTIONS(type_, member_),                                                     \
	    SUPPORT_OPTION(type_, member_, 'T', "transfer-args", CLI_STRING, transfer_args,        \
			   "Run the file_transfer_exec of each server's configuration on what "    \
			   "is collected, with these arguments"),                                  \
	    SUPPORT_OPTION(type_, member_, 'e', "log-type", CLI_STRING, log_types,                 \
			   "Take these logs and nothing else: admin, control, server, "            \
			   "separated by commas")
