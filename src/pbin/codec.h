/*
 * Messages of the privileged helper as tables: from one description of a struct come its JSON, its
 * reader and its release. The descriptions are in messages.h.
 *
 * Names are those of the protocol (storage.md §2). A reader ignores names it does not know and
 * leaves members that are absent or null at zero, so that either side may be of another release.
 */
#pragma once

#include "common/fault.h"
#include "common/util.h"

enum pbin_type {
	PBIN_BOOL,    /* bool */
	PBIN_INT,     /* int64_t; a cast to uint64_t restores a value of 2^63 or more */
	PBIN_REAL,    /* double */
	PBIN_TEXT,    /* char *; NULL is written as "" */
	PBIN_TEXTS,   /* VEC(char *); empty is written as null */
	PBIN_INTS,    /* VEC(int64_t) */
	PBIN_OPT_INT, /* struct pbin_opt_int; null when not set */
	PBIN_ROLES,   /* uint32_t of role bits; "data,meta,wal" or "NA" */
	PBIN_STRUCT,  /* the message's struct itself */
	PBIN_PTR,     /* pointer to one, owned; null when NULL */
	PBIN_LIST,    /* VEC(struct); empty is written as [] */
	PBIN_LIST_0,  /* VEC(struct); empty is written as null */
	PBIN_MAP,     /* VEC(struct) whose first member is `char *` and becomes the name */
};

struct pbin_opt_int {
	bool    set;
	int64_t value;
};

struct pbin_message;

struct pbin_field {
	const char                *name;
	enum pbin_type             type;
	size_t                     offset;
	const struct pbin_message *sub; /* STRUCT, PTR, LIST, MAP */
};

/* A single field without a name is the message itself: its JSON is that value, not an object. */
struct pbin_message {
	const char              *name; /* for error texts */
	size_t                   size;
	const struct pbin_field *fields;
	size_t                   n_fields;
};

/* The JSON text in fresh memory. -ENOMEM, or -EINVAL when a text is not UTF-8. */
int pbin_encode(const struct pbin_message *m, const void *data, char **ret);
/*
 * Fills *data, which is overwritten and then owns its memory. -EBADMSG with a plain fault naming
 * the member; *data is then empty.
 */
int pbin_decode(const struct pbin_message *m, const char *text, size_t len, void *data,
		struct fault *f);
/* Frees what a decoded struct holds (not the struct) and empties it. */
void pbin_fini(const struct pbin_message *m, void *data);
