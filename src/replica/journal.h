/*
 * A replica's journal: one file, `<dir>/journal`, of records with checksums, in the order they were stored. What comes
 * later counts: of two votes the second, and an entry of the log makes void those from its index on.
 *
 * A journal begins with JRN_BEGIN, then a snapshot when there is one. It is written behind its end, into zeros that are there
 * already, or replaced as a whole. The functions on files block.
 */
#pragma once

#include "common/fault.h"
#include "common/vec.h"

enum jrn_kind { JRN_BEGIN = 1, JRN_VOTE, JRN_SNAPSHOT, JRN_ENTRY, _JRN_KIND_MAX };

struct jrn_record {
	enum jrn_kind kind;
	uint8_t       type;  /* of an entry, for whom the log is */
	uint16_t      batch; /* number of the write it is part of */
	uint64_t      index; /* of a vote: for whom */
	uint64_t      term;
	const void   *data;
	size_t        len;
};

struct jrn_bytes { /* for vec.h */
	uint8_t *v;
	size_t   n, cap;
};

/* 0 or -ENOMEM, and then b is as it was. */
int jrn_add(struct jrn_bytes *b, const struct jrn_record *r);

struct jrn_content {
	uint64_t          term, vote;
	struct jrn_record snapshot; /* kind 0: none. Index and term are of the last entry in it. */
	uint64_t          first;    /* index of entries.v[0] */
	VEC(struct jrn_record) entries;
	size_t   end;   /* offset behind the last record */
	uint16_t batch; /* of that record */
	bool     torn;  /* a write that a crash cut off follows: nothing may be written behind it */
};

/*
 * Reads a journal's bytes; data of records point into them. -EPROTO: damaged, f says how. A write that never reached the
 * storage whole is left out: nobody was told of it.
 */
int  jrn_read(const uint8_t *buf, size_t len, struct jrn_content *ret, struct fault *f);
void jrn_content_fini(struct jrn_content *c);

/* ---- files ---- */

struct jrn_file {
	char  *dir;
	int    fd;      /* -EBADF: there is none yet */
	size_t end;     /* of the records */
	size_t size;    /* with the zeros behind them */
	size_t reserved; /* allocated for this file and for the one that will replace it */
	bool   is_full; /* the last write fitted, but no zeros for the next ones could be added */
};

/*
 * Opens what is in dir. *ret_buf is malloc'ed and holds what c points to; both are empty when dir is empty or missing.
 * Errors name the file. Neither the buffer nor the file are left on failure.
 */
int  jrn_open(const char *dir, struct jrn_file *ret, struct jrn_content *c, void **ret_buf,
	      struct fault *f);
void jrn_close(struct jrn_file *j);
/*
 * Writes records behind the end; jrn_sync() makes them last, and only then they count. Writing again after a failure is
 * fine. Between the two, others may write: flushes that come together cost little more than one.
 */
int jrn_write(struct jrn_file *j, const struct jrn_bytes *records);
int jrn_sync(struct jrn_file *j, const struct jrn_bytes *records);
/*
 * Replaces the journal, durably, by one with `head` (a snapshot, or nothing: the present one stays), the last vote, the
 * entries from index `keep` on, and `tail`; all of it counts as written by `batch`. Makes dir when it is missing.
 */
int jrn_replace(struct jrn_file *j, uint16_t batch, const struct jrn_bytes *head, uint64_t keep,
		const struct jrn_bytes *tail);
