/*
 * Requests that miss a container's handle each open it on all targets. If one creates the container on
 * a returning target and another overtakes it, the first fails and stops the container there for good.
 * So the opens of a handle take turns.
 */
#include "corrections/correction_private.h"

enum { LOOKUP_RETRIES = 3, LOOKUP_PAUSE_MS = 20 };

static PER_TARGET       LIST_HEAD(, claim) openings; /* all run on the first thread */
static _Atomic unsigned n_opened;

static int
open_in_turn(void *pool, const unsigned char *handle, void *container, uint64_t flags,
	     uint64_t capabilities, word map_version)
{
	struct claim self = {handle};
	int          rc;

	while (is_claimed(LIST_FIRST(&openings), handle))
		(void)sleep_ms(1); /* without memory for its timer, it only yields */
	LIST_INSERT_HEAD(&openings, &self, link);
	rc = ORIGINAL(open_import, open_in_turn)(pool, handle, container, flags, capabilities,
						 map_version);
	LIST_REMOVE(&self, link);
	n_opened++;
	return rc;
}

/*
 * Such a request may close the handle before it opens it. Another request that has just opened it then
 * misses it, and fails. Turns make that likelier, so a lookup is repeated if any open ran beside it.
 */
static int
find_handle(void *pool, void *handle, void *ret, word r4, word r5, word r6)
{
	for (unsigned retries = 0;; retries++) {
		unsigned before = n_opened;
		int      rc = ORIGINAL(handle_import, find_handle)(pool, handle, ret, r4, r5, r6);

		if (rc != NOT_FOUND || n_opened == before || retries == LOOKUP_RETRIES)
			return rc;
		(void)sleep_ms(LOOKUP_PAUSE_MS);
	}
}

struct import open_import   = {"libcont.so", "ds_cont_tgt_open", open_in_turn};
struct import handle_import = {OBJECT_MODULE, "ds_cont_find_hdl", find_handle};
