/* A bounded set of named secrets that expire. All functions may be called from any thread. */
#pragma once

#include "common/str.h"
#include "common/util.h"

#define SEC_CACHE_ENTRIES_MAX 8192
#define SEC_CACHE_VALUE_MAX   (16 * KIB)

struct sec_cache;

/* No entry lives longer than lifetime_s. NULL when out of memory. */
struct sec_cache *sec_cache_new(int64_t lifetime_s);
struct sec_cache *sec_cache_free(struct sec_cache *c);
/*
 * Adds or replaces an entry that ends at the Unix time `until` or after the cache's lifetime. A full
 * cache drops the entry that ends first. A failure only costs a later miss, so none is reported.
 */
void sec_cache_put(struct sec_cache *c, const char *name, const void *value, size_t len,
		   int64_t until);
/* A copy of a value with a NUL after it, or NULL. */
void *sec_cache_get(struct sec_cache *c, const char *name, size_t *ret_len);
/* Appends all entries to `out` and returns true, unless none was put since the last export. */
bool sec_cache_export(struct sec_cache *c, struct strbuf *out);
/* Adds the entries of an export, up to the first malformed one. */
void sec_cache_import(struct sec_cache *c, const uint8_t *data, size_t len);
