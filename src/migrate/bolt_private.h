/* Reads a bbolt file of format 2, little endian, from memory. Errors are -EPROTO with a fault. */
#pragma once

#include "common/fault.h"

struct mig_bytes {
	const uint8_t *p;
	size_t         len;
};

struct mig_bolt {
	struct mig_bytes file;
	size_t           page_bytes;
	uint64_t         n_pages; /* allocated and present in the file */
	uint64_t         root;
	bool             lost_meta; /* one of the two meta pages is invalid */
};

typedef int (*mig_bolt_fn)(struct mig_bytes key, struct mig_bytes value, void *arg,
			   struct fault *f);

/* The file is borrowed. */
int mig_bolt_open(struct mig_bytes file, struct mig_bolt *ret, struct fault *f);
/* Calls fn for each pair of a top-level bucket in the order of keys, until it fails. */
int  mig_bolt_walk(const struct mig_bolt *db, const char *bucket, mig_bolt_fn fn, void *arg,
		   struct fault *f);
bool mig_bytes_equal(struct mig_bytes bytes, const char *text);

#define MIG_BOLT_EMPTY_BYTES 16384
/* Builds a raft log that has a current term and no entries. */
void mig_bolt_empty_log(uint64_t term, uint8_t file[MIG_BOLT_EMPTY_BYTES]);
