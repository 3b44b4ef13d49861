/*
 * What the shards of a closed store say about its devices. A device without a label is recognised
 * by its contents: the shards have the position and the checksum of every value on it.
 * All functions block. None writes to a device.
 */
#pragma once

#include "common/fault.h"
#include "common/uuid.h"

#define STORE_SURVEY_SAMPLES 1024 /* pieces of values, 1 MiB at most each, compared per device */

struct store_survey;

/* Locks the store in the SCM mount `dir`, which must outlive the survey. Errors of store_open(). */
int                  store_survey_open(const char *dir, struct store_survey **ret, struct fault *f);
struct store_survey *store_survey_close(struct store_survey *s);

/* The end of the last cluster that shards have on a device (NULL: on any device); 0 for none. */
uint64_t store_survey_extent(struct store_survey *s, const struct uuid *device);

struct store_evidence {
	unsigned matches, mismatches; /* both 0: no value is known to lie on the device */
	bool     distinctive;         /* some match is more than zeros */
	bool     incomplete;          /* a damaged shard could not be consulted */
};

/* Compares the file or block device at `path` with the values that `device` should hold. */
int store_survey_compare(struct store_survey *s, const struct uuid *device, const char *path,
			 struct store_evidence *ret, struct fault *f);
