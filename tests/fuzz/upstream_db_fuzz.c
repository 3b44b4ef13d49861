/*
 * Upstream's daos_system.db and state.bin. Whatever is accepted must survive an export: written,
 * read and written again, it gives the same text.
 */
#include "migrate/migrate_private.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_round_trip(const struct sys_image *img)
{
	_cleanup_(mig_db_freep) struct mig_db *again  = mig_db_new();
	_cleanup_(strbuf_fini) struct strbuf   first  = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf   second = STRBUF_INIT;

	if (mig_state_write(img, &first, NULL) < 0 ||
	    mig_state_read(mig_bytes_of(first.s, first.len), &again->image, NULL) < 0 ||
	    mig_state_finish(&again->image, NULL) < 0 ||
	    mig_state_write(&again->image, &second, NULL) < 0 || !str_eq(first.s, second.s))
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(mig_db_freep) struct mig_db *db    = mig_db_new();
	struct mig_bytes                       input = {data, size};
	struct fault                           f     = FAULT_INIT;
	int r = size > 0 && data[0] == '{' ? mig_state_read(input, &db->image, &f)
					   : mig_log_replay(input, db, &f);

	if (r == 0)
		r = mig_state_finish(&db->image, &f);
	if (r == 0)
		check_round_trip(&db->image);
	else if (!f.set)
		abort();
	return 0;
}
