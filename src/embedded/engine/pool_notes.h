/* The reason for a failed pool request, or the warnings about a successful one. */
#pragma once

#include "common/fault.h"
#include "common/vec.h"
#include "engine/ranks.h"
#include "mgmt/pool.pb-c.h"

/* A zeroed struct is empty. */
struct eng_notes {
	struct fault why;
	VEC(char *) warnings;
};

void eng_notes_fini(struct eng_notes *notes);
/* Running out of memory drops a note; it never fails a request that has taken effect. */
void eng_notes_warn(struct eng_notes *notes, const char *fmt, ...) _printf_(2, 3);
/* Warns about each property that has no effect on this engine. */
void eng_notes_warn_props(struct eng_notes *notes, Mgmt__PoolProperty *const *props, size_t n);
/* Sets the reason from the first rank that failed, and returns its status; 0 if none failed. */
int32_t eng_notes_from_answers(struct eng_notes *notes, const struct eng_answer *answers, size_t n);
/* Adds the notes, if any, to a response. Call pool_ext_clear() on it after it was sent. */
void eng_notes_attach(struct eng_notes *notes, ProtobufCMessage *resp);
