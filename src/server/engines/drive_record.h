/*
 * The file `superblock.drives`: what upstream's engine does not report about its drives once they have
 * failed. A missing or damaged file counts as empty.
 */
#pragma once

#include "common/ranks.h"
#include "common/uuid.h"
#include "common/vec.h"

enum srv_drive_use {
	SRV_DRIVE_UNUSED, /* it is new, or has been replaced */
	SRV_DRIVE_POOLS,
	SRV_DRIVE_SYSTEM, /* it also holds the engine's own metadata */
};

struct srv_drive_slot {
	struct uuid        uuid;
	enum srv_drive_use use;
	char              *slot; /* a PCI address or a path; empty: not known */
};

/* All zeroes is an empty record. */
struct srv_drive_record {
	uint64_t        incarnation; /* of the start that `unopened` is about */
	struct rank_set unopened;    /* targets that open only at the next start */
	bool            is_adopted; /* that start was not observed, so they may have failed later */
	VEC(struct srv_drive_slot) drives;
};

void srv_drive_record_fini(struct srv_drive_record *r);
/* NULL: there is none. */
const struct srv_drive_slot *srv_drive_record_find(const struct srv_drive_record *r,
						   const char                    *uuid);
/* Copies the slot. -EINVAL for a bad UUID, -ENOMEM. */
int srv_drive_record_add(struct srv_drive_record *r, const char *uuid, enum srv_drive_use use,
			 const char *slot);
/* *ret must be empty, and stays so after -EBADMSG or -ENOMEM. */
int srv_drive_record_parse(const char *text, struct srv_drive_record *ret);
/* The caller frees it. NULL without memory. */
char *srv_drive_record_format(const struct srv_drive_record *r);
