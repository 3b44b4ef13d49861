/*
 * One replica's file of the event history. All functions block, and one thread at a time may call
 * them. No descriptor stays open between calls, so the storage can be unmounted.
 *
 * The file is an array of 1 KiB slots: a header, a ring of protected events, and a ring of the
 * others. A slot holds a CRC32C (4 bytes, little endian) of what follows, a length (likewise) and an
 * admin.EventFileHeader or admin.Event. The checksum of an event also covers the system identity. An event's
 * slot follows from its ordinal, so it is the same on all replicas. A damaged slot counts as empty.
 *
 * An archive for each ring follows. It keeps the newest lasting events (retention.h) that the ring has
 * evicted, in any order. Releases up to 0.8.0 ignore these slots, so the version is the same.
 *
 * Errors are negative errnos. -ESTALE: the file was removed or replaced; open it again.
 */
#pragma once

#include "server/eventlog/record.h"

#define SRV_STORE_SUFFIX    ".events" /* after the name of the database directory */
#define SRV_STORE_ASIDE     ".old"    /* after that, for a file that cannot be continued */
#define SRV_STORE_VERSION   1
#define SRV_SLOT_BYTES      1024
#define SRV_PROTECTED_SLOTS 2048
#define SRV_OTHER_SLOTS     4096
/* One batch may carry both archives, so they bound its size: 3 MiB. */
#define SRV_PROTECTED_ARCHIVE_SLOTS 2048
#define SRV_OTHER_ARCHIVE_SLOTS     1024

struct srv_store;

struct srv_position {
	uint64_t seq; /* 0: before the first event */
	uint64_t uid;
};

/* A period with one leader. Later ones compare greater. */
struct srv_epoch {
	uint64_t generation_ns;
	uint64_t term;
};

struct srv_store_state {
	struct srv_position last;
	struct srv_epoch    epoch; /* of the last event */
	uint64_t            commit;
	bool                has_holes; /* events are missing that were not evicted */
};

struct srv_beginning {
	uint64_t seq;
	uint64_t time_ms;
};

/* What srv_store_open() found. */
struct srv_store_report {
	unsigned damaged;   /* slots */
	bool     set_aside; /* the file had another system identity or version */
};

/* Creates the file if there is none. Damage is not an error. path must outlive the store. */
int                    srv_store_open(const char *path, uint64_t system_id, struct srv_store **ret,
				      struct srv_store_report *ret_report);
struct srv_store      *srv_store_free(struct srv_store *st);
struct srv_store_state srv_store_state(const struct srv_store *st);
/*
 * Negative, zero or positive: a has an older, the same or a newer history than b. That of the present
 * generation is newer than any other: an administrator may have chosen it over a later one.
 */
int srv_store_compare(const struct srv_store_state *a, const struct srv_store_state *b,
		      uint64_t generation_ns);

/* Numbers and stores new events. One whose uid is stored already is skipped. */
int srv_store_append(struct srv_store *st, const Admin__EventBatch *events, struct srv_epoch epoch);
/* Raises the commit point, at most to the last event. */
int srv_store_commit(struct srv_store *st, uint64_t seq);
int srv_store_sync(struct srv_store *st);
/* Checks that the file is still there, and derives the state from it again. */
int srv_store_refresh(struct srv_store *st);

/*
 * Whether the other history is a prefix of this one. Its last seq and uid do not show that: two
 * leaders can give an event that was reported again the same seq, behind different events.
 */
bool srv_store_extends(struct srv_store *st, const struct srv_store_state *other);
/* Fills an empty batch for a replica that has `after`; from the start if this one lacks that. */
int srv_store_export(struct srv_store *st, struct srv_position after, Admin__EventBatch *batch);
/* Adds the archived events before that batch, which a replica may have lost or never kept. */
int srv_store_export_earlier(struct srv_store *st, Admin__EventBatch *batch);
/*
 * Makes this history follow another replica's: stores the batch and drops what contradicts it.
 * leader is the sender's epoch, or zero. -ESRCH: the event before the batch is not here.
 */
int srv_store_merge(struct srv_store *st, const Admin__EventBatch *batch, struct srv_epoch leader);

/*
 * Fills an empty batch with at most limit events whose seq is in [first, last], starting with the
 * oldest if forward, else with the newest. `complete` is set if the range has no others.
 */
int srv_store_page(struct srv_store *st, uint64_t first, uint64_t last, bool forward, size_t limit,
		   Admin__EventBatch *batch);
/* The oldest event from which on none is missing up to the seq `last`. Zeros if there is none. */
struct srv_beginning srv_store_beginning(struct srv_store *st, uint64_t last);
/* Whether another event has that position's seq. */
bool srv_store_contradicts(const struct srv_store *st, struct srv_position p);
