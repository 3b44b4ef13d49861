/*
 * Typed advice. A fix of a health report or of a refusal consists of steps: a text for the
 * administrator, and an action with its target for programs. The steps are alternatives, the
 * harmless one first.
 *
 * Health reports and errors of the management service withhold a step, and those after it, unless the
 * facts that its action needs are known. The text of a step states what only the administrator can
 * know ("if the host is lost for good"), and what is lost.
 */
#pragma once

#include "common/fault.h"
#include "common/str.h"

/* For the storage of one engine, after its condition. A forced format would destroy all of the host. */
#define ADVICE_FOLLOW_DISCARD "follow \"Discard the data of one engine\" in docs/repair.md"

/* As a target: the host that raises the fault. dmg puts that host's address in its place. */
#define ADVICE_THIS_HOST "localhost"

enum advice_need {
	ADVICE_QUORUM           = 1U << 0, /* the management service can make changes */
	ADVICE_CURRENT_DATABASE = 1U << 1, /* a leader serves it, and no host contradicts it */
	ADVICE_ALL_RANKS = 1U << 2, /* every rank that is not retired runs, with its storage */
	ADVICE_NO_SYSTEM = 1U << 3, /* no host shows a trace of one */
	ADVICE_NO_COPY   = 1U << 4, /* every voter answers, and none has the database */
	ADVICE_A_COPY    = 1U << 5, /* a replica has the database open */
};

enum advice_action {
	ADVICE_NONE,
#define ADVICE_ACTION(constant, name, needs, destroys) ADVICE_##constant,
#include "common/advice_actions.h"
#undef ADVICE_ACTION
	_ADVICE_ACTION_MAX
};

const char *advice_name(enum advice_action action);
/* "" if it destroys nothing. */
const char *advice_destroys(enum advice_action action);
/* known has bits of enum advice_need. NULL if the action may be advised; otherwise what to check. */
const char *advice_check_first(enum advice_action action, unsigned known);

/* A target that is NULL or empty does not restrict the action. */
struct advice_step {
	enum advice_action action;
	const char        *hosts, *ranks, *pool;
};

/* ADVICE(START_RANKS, .ranks = "1-3") */
#define ADVICE(constant, ...) ((struct advice_step){.action = ADVICE_##constant, __VA_ARGS__})

/*
 * A list of steps travels as text, one line for each: name, hosts, ranks and pool, separated by
 * tabs. In a list of limited size, a target that does not fit is "?".
 */
void advice_list_add(struct strbuf *list, struct advice_step step);
/* Returns false if the list has FAULT_MAX_STEPS already. */
bool advice_list_add_bounded(char list[FAULT_ADVICE_SIZE], struct advice_step step);
/* Splits the list in place and advances *cursor. Skips actions that this release does not know. */
bool advice_list_next(char **cursor, struct advice_step *ret);

/*
 * Adds a step to a raised fault. The text of the first step replaces the resolution. Later texts are
 * appended: as a sentence if they begin with a capital, otherwise after a semicolon; MARK_OR
 * precedes each.
 */
void fault_advise(struct fault *f, struct advice_step step, const char *fmt, ...) _printf_(3, 4);
/* Replaces the first step that needs more than is known, and the rest. Returns whether it did. */
bool fault_withhold_advice(struct fault *f, unsigned known);
/* Appends the text of a step in the same way. */
void advice_text_add(struct strbuf *text, const char *step);
