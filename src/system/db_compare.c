/* What replicas compare about their databases: checksum, generation and administrators' changes. */
#include <string.h>

#include "common/crc.h"
#include "common/version.h"
#include "system/db_private.h"

#define CHEAP_CHECKSUM_MEMBERS 4096

int
sys_db_checksum(struct sys_db *db, uint32_t *ret)
{
	_cleanup_(freep) void *buf = NULL;
	size_t                 len;
	int                    r;

	if (!db->checksum_valid) {
		r = sys_snapshot_pack_comparable(&db->state, &buf, &len);
		if (r < 0)
			return r;
		db->checksum       = crc32c(0, buf, len);
		db->checksum_valid = true;
		db->checksum_ms    = loop_now_ms(db->l);
	}
	*ret = db->checksum;
	return 0;
}

bool
sys_db_checksum_is_costly(const struct sys_db *db)
{
	size_t members = db->state.members.n;

	return !db->checksum_valid && members > CHEAP_CHECKSUM_MEMBERS &&
	       loop_now_ms(db->l) - db->checksum_ms < members; /* a pause of 1 ms for each */
}

uint32_t
sys_db_checksum_kind(void)
{
	return crc32c(SYS_FORMAT, DAOS_VERSION, strlen(DAOS_VERSION));
}

const struct sys_generation *
sys_db_generation(const struct sys_db *db)
{
	return &db->generation;
}

uint64_t
sys_db_admin_ns(const struct sys_db *db)
{
	return MAX(db->state.admin_ns, db->stored_admin_ns);
}
