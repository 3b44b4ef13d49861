/* The label's bytes, the relocated first block, and the test for a blank device. */
#include "store/label.h"

#include <assert.h>
#include <endian.h>
#include <string.h>
#include <uuid/uuid.h>

#include "common/crc.h"
#include "common/engine_mark.h"
#include "common/fs.h"
#include "common/str.h"
#include "store/bulk.h"

#define MAGIC     ENGINE_LABEL_MAGIC
#define FORMAT    1
#define FILE_MODE 0660

/* Little endian. It fits in one sector, so a crash cannot leave a part of it. */
struct label {
	char     magic[8];
	uint32_t format;
	uint8_t  uuid[16];
	char     owner[ENGINE_LABEL_OWNER_SIZE];
	uint32_t crc; /* of all bytes before it */
};

static_assert(sizeof(struct label) == 512, "one sector");
static_assert(offsetof(struct label, uuid) == ENGINE_LABEL_UUID_OFFSET, "the server reads it");
static_assert(offsetof(struct label, owner) == ENGINE_LABEL_OWNER_OFFSET, "the server reads it");

static uint32_t
label_crc(const struct label *l)
{
	return htole32(crc32c(0, l, offsetof(struct label, crc)));
}

/* Bytes beyond the end of the device read as zeros. */
static int
read_at(int fd, void *buf, size_t len, uint64_t offset)
{
	memset(buf, 0, len);
	for (size_t done = 0; done < len;) {
		ssize_t n = pread(fd, (char *)buf + done, len - done, (off_t)(offset + done));

		if (n == 0)
			break;
		if (n > 0)
			done += (size_t)n;
		else if (errno != EINTR)
			return -errno;
	}
	return 0;
}

int
store_label_read(int fd, struct uuid *ret)
{
	struct label l;
	int          r = read_at(fd, &l, sizeof(l), 0);

	if (r < 0)
		return r;
	if (memcmp(l.magic, MAGIC, sizeof(l.magic)) != 0 || l.crc != label_crc(&l))
		return -ENODATA;
	if (le32toh(l.format) != FORMAT)
		return -ENOTSUP;
	uuid_unparse_lower(l.uuid, ret->s);
	return 0;
}

char *
store_label_block_path(const char *dir, const struct uuid *device)
{
	return str_format("%s/" ENGINE_LABEL_BLOCK "%s", dir, device->s);
}

int
store_label_relocate(const char *dir, int fd, const struct uuid *device)
{
	_cleanup_(freep) char *path = store_label_block_path(dir, device);
	uint8_t                block[BULK_BLOCK];
	int                    r;

	if (path == NULL)
		return -ENOMEM;
	if (access(path, F_OK) == 0)
		return 0;
	r = errno == ENOENT ? read_at(fd, block, sizeof(block), 0) : -errno;
	return r < 0 ? r : fs_write_atomic(path, block, sizeof(block), FILE_MODE);
}

int
store_label_write(const char *dir, int fd, const struct uuid *device)
{
	struct label l = {.format = htole32(FORMAT)};
	ssize_t      n;

	memcpy(l.magic, MAGIC, sizeof(l.magic));
	if (strlen(dir) < sizeof(l.owner))
		(void)stpcpy(l.owner, dir);
	if (uuid_parse(device->s, l.uuid) != 0)
		return -EINVAL;
	l.crc = label_crc(&l);
	n     = pwrite(fd, &l, sizeof(l), 0);
	if (n != (ssize_t)sizeof(l))
		return n < 0 ? -errno : -EIO;
	return fdatasync(fd) == 0 ? 0 : -errno;
}

static int
range_is_blank(int fd, uint8_t *buf, size_t len, uint64_t offset)
{
	int r = read_at(fd, buf, len, offset);

	return r < 0 ? r : bulk_is_zero(buf, len);
}

int
store_device_is_blank(int fd, uint64_t size_bytes, uint64_t cluster_bytes)
{
	_cleanup_(freep) uint8_t *buf = malloc(MIB);
	int                       r   = buf != NULL ? range_is_blank(fd, buf, MIB, 0) : -ENOMEM;

	if (r == 1 && size_bytes > MIB)
		r = range_is_blank(fd, buf, MIB, size_bytes - MIB);
	for (uint64_t at = cluster_bytes; r == 1 && at < size_bytes; at += cluster_bytes)
		r = range_is_blank(fd, buf, BULK_BLOCK, at);
	return r;
}
