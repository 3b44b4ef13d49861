/*
 * The one rule for advice that can destroy data or stop healthy engines: it is given only when the
 * facts that make it safe are known. Otherwise the text names what to check.
 *
 * Every fix of a health report and every error of the management service passes through it, so their
 * authors need not test these facts. tests/lint/advice applies the same table to all texts in src.
 */
#pragma once

#include "common/util.h"

/* For the storage of one engine, after its condition. A forced format would destroy all of the host. */
#define ADVICE_DISCARD_ENGINE "follow \"Discard the data of one engine\" in docs/repair.md"

enum advice_need {
	/* Facts that a program can establish. */
	ADVICE_CURRENT_DATABASE = 1U << 0, /* a leader serves it, and no host contradicts it */
	ADVICE_ALL_RANKS = 1U << 1, /* every rank that is not retired runs, with its storage */
	ADVICE_NO_SYSTEM = 1U << 2, /* no host shows a trace of one */
	ADVICE_NO_COPY   = 1U << 3, /* every voter answers, and none has the database */
	ADVICE_A_COPY    = 1U << 4, /* a replica has the database open */
	/* Only the administrator knows that storage is lost and not just absent, or that data is no
	 * longer needed. The sentence must state that condition, with "if". */
	ADVICE_CONDITION = 1U << 5,
	ADVICE_NEVER     = 1U << 6,
};

/*
 * known has bits of enum advice_need. Returns NULL if all that text advises is safe. Otherwise it returns
 * what to check instead, and *ret_kept is the length of the sentences before the unsafe one.
 */
const char *advice_objection(const char *text, unsigned known, size_t *ret_kept);
