/* dmg system health and dmg system ok-to-stop. */
#pragma once

#include <daos_control/system_health.h>

#include "common/diagnostic.h"
#include "common/timestamp.h"
#include "dmg.h"

struct dmg_health_args {
	bool        watch, refresh, verbose, for_maintenance;
	const char *ignore, *without;
};

struct dmg_ok_to_stop_args {
	const char *hosts;
	bool        strict, verbose;
};

struct dmg_acknowledge_args {
	struct cli_words pools;
	bool             all;
};

extern const struct cli_option dmg_health_options[];
extern const struct cli_option dmg_ok_to_stop_options[];
extern const struct cli_word   dmg_ok_to_stop_words[];
extern const struct cli_option dmg_acknowledge_options[];
extern const struct cli_word   dmg_acknowledge_words[];

int dmg_system_health(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_ok_to_stop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_acknowledge(struct cli_call *call, void *args, struct cli_error *e);
/* `{"status": …, "problems": […]}` of a struct daosctl_health_report. */
void dmg_json_health(struct cli_json *j, const void *data);
/* The problems as an array under `key`. */
void dmg_json_problems(struct cli_json *j, const char *key,
		       const struct daosctl_health_report *report);

/* ---- health_text.c ---- */

/* is_verdict: the reasons of ok-to-stop. verbose: every problem in full. */
void dmg_add_problems(const struct diag_layout *layout, const struct daosctl_health_report *report,
		      bool is_verdict, bool verbose);
void dmg_add_notes(const struct diag_layout *layout, const struct daosctl_health_report *report,
		   bool verbose);
/* `2 problems, 1 muted`, without results and without the repeats for further pools; or nothing. */
void dmg_add_problem_count(struct strbuf *out, const struct daosctl_health_report *report);
/* Whether a condition of a stop is about ramdisks. It has the same id as one about containers. */
bool dmg_is_ramdisk_warning(const struct daosctl_health_problem *p);
/* `ID (pool tank, ranks 1-2)`; empty subjects are left out. It does not escape. */
void dmg_add_subject(struct strbuf *out, const char *id, const char *pool, const char *ranks,
		     const char *hosts);
/* RFC 3339 in whole seconds; empty for 0. Returns buf. */
const char *dmg_mute_end(uint64_t ms, char buf[TIMESTAMP_SIZE]);
/* Colours the heading of a problem that has been added from this offset on. */
void dmg_paint_problem(struct strbuf *out, size_t from, const struct daosctl_health_problem *p);
