/*
 * How src/corrections tells the server what it has corrected. The server creates an empty file and
 * names it in the environment. Before the engine reports ready, the library writes a line
 * "FAULT: active" or "FAULT: REASON" for each correction, with the names of engine_fault_name().
 * It then holds a POSIX lock on the file, so the report is void once that process has ended.
 * A later line with a reason revokes a correction; CORRECTIONS_CHANGED on standard error announces it,
 * unless the engine has redirected that.
 *
 * Engines outlive an upgrade of the server, so later releases must read this format.
 */
#pragma once

#define CORRECTIONS_LIBRARY         "daos_server_corrections.so"
#define CORRECTIONS_REPORT_VARIABLE "DAOS_CORRECTIONS_REPORT"
#define CORRECTIONS_ACTIVE          "active"
#define CORRECTIONS_REPORT_MAX      4096
#define CORRECTIONS_CHANGED         (CORRECTIONS_LIBRARY " no longer corrects ")
