/*
 * Requests that miss a container's handle each open it on all targets. If one creates the container on
 * a returning target and another overtakes it, the first fails and stops the container there for good.
 * So the opens of a handle take turns.
 */
#include <string.h>

#include "corrections/correction_private.h"

/* On the stack of its user-level thread. All opens run on the engine's first thread. */
struct opening {
	struct opening      *next;
	const unsigned char *handle;
};

static int (*sleep_ms)(uint64_t ms);

static PER_TARGET struct opening *openings;

static bool
is_being_opened(const unsigned char *handle)
{
	for (const struct opening *o = openings; o != NULL; o = o->next)
		if (memcmp(o->handle, handle, UUID_SIZE) == 0)
			return true;
	return false;
}

static int
open_in_turn(void *pool, const unsigned char *handle, void *container, uint64_t flags,
	     uint64_t capabilities, word map_version)
{
	struct opening   self = {.handle = handle};
	struct opening **link = &openings;
	int              rc;

	while (is_being_opened(handle))
		(void)sleep_ms(1); /* without memory for its timer, it only yields */
	self.next = openings;
	openings  = &self;
	rc = ORIGINAL(open_import, open_in_turn)(pool, handle, container, flags, capabilities,
						 map_version);
	while (*link != &self)
		link = &(*link)->next;
	*link = self.next;
	return rc;
}

struct import open_import = {"libcont.so", "ds_cont_tgt_open", open_in_turn,
			     (const struct dependency[]){{"dss_sleep", (void *)&sleep_ms}, {0}}};
