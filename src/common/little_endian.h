/* Little-endian numbers of up to 8 bytes, at any alignment. */
#pragma once

#include <endian.h>
#include <stdint.h>
#include <string.h>

static inline uint64_t
le_get(const uint8_t *p, size_t bytes)
{
	uint64_t value = 0;

	memcpy(&value, p, bytes);
	return le64toh(value);
}

static inline void
le_put(uint8_t *p, size_t bytes, uint64_t value)
{
	value = htole64(value);
	memcpy(p, &value, bytes);
}

#define le_get32(p)        ((uint32_t)le_get((p), 4))
#define le_get64(p)        le_get((p), 8)
#define le_put32(p, value) le_put((p), 4, (value))
#define le_put64(p, value) le_put((p), 8, (value))
