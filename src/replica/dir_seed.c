/*
 * A new group that starts from a given state. Its directory holds a snapshot and no log. With a log
 * that began at entry 1, the leader would send other replicas that log instead of the state.
 *
 * File formats: raft/uv.h.
 */
#include <endian.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "replica/replica_private.h"

#define FIRST_SEGMENT "0000000000000001-0000000000000001"
#define SNAPSHOT      "snapshot-1-2-1" /* term, index, time stamp */

/* Little endian. The checksum covers what follows it, including the group. */
struct snapshot_meta {
	uint64_t format;
	uint64_t crc;
	uint64_t group_index;
	uint64_t group_bytes;
	uint8_t  group[];
};

static int
write_meta(const char *path, const struct raft_buffer *group)
{
	const size_t          skip = offsetof(struct snapshot_meta, group_index);
	size_t                len  = sizeof(struct snapshot_meta) + group->len;
	struct snapshot_meta *meta = malloc(len);
	int                   r;

	if (meta == NULL)
		return -ENOMEM;
	meta->format      = htole64(REP_DISK_FORMAT);
	meta->group_index = htole64(1);
	meta->group_bytes = htole64(group->len);
	memcpy(meta->group, group->base, group->len);
	meta->crc = htole64(rep_crc32(0, (const uint8_t *)meta + skip, len - skip));
	r         = fs_write_atomic(path, meta, len, REP_FILE_MODE);
	free(meta);
	return r;
}

static int
write_group(const char *path, uint64_t id, const char *address)
{
	struct raft_configuration conf;
	struct raft_buffer        group;
	int                       r = -ENOMEM;

	raft_configuration_init(&conf);
	if (raft_configuration_add(&conf, id, address, RAFT_VOTER) == 0 &&
	    raft_configuration_encode(&conf, &group) == 0) {
		r = write_meta(path, &group);
		raft_free(group.base);
	}
	raft_configuration_close(&conf);
	return r;
}

int
rep_dir_seed(const char *dir, uint64_t id, const char *address, const void *snapshot, size_t len,
	     struct fault *f)
{
	_cleanup_(freep) char *segment = str_format("%s/" FIRST_SEGMENT, dir);
	_cleanup_(freep) char *data    = str_format("%s/" SNAPSHOT, dir);
	_cleanup_(freep) char *meta    = str_format("%s/" SNAPSHOT ".meta", dir);
	int                    r;

	if (segment == NULL || data == NULL || meta == NULL)
		return -ENOMEM;
	r = rep_dir_bootstrap(dir, id, address, f);
	if (r < 0)
		return r;
	r = unlink(segment) == 0 ? 0 : -errno;
	if (r == 0)
		r = fs_write_atomic(data, snapshot, len, REP_FILE_MODE);
	if (r == 0)
		r = write_group(meta, id, address);
	if (r < 0)
		return fault_plain(f, r, "cannot write %s: %s", data, strerror(-r));
	return rep_dir_verify(dir, NULL, NULL, NULL, f);
}
