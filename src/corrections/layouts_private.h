/* Structures of libdaos that several wrappers read. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define ARRAY_VALUE 2

struct name { /* of an object or a key */
	uint64_t words[3];
};

struct buffer { /* d_iov_t */
	uint32_t *words;
	size_t    capacity, length;
};

struct epochs { /* daos_epoch_range_t */
	uint64_t first, last;
};

struct range { /* daos_recx_t */
	uint64_t start, length;
};

struct value { /* daos_iod_t */
	struct name   akey;
	uint32_t      type;
	uint64_t      record_size; /* 0 for holes */
	uint64_t      flags;
	uint32_t      count;
	struct range *ranges;
};
