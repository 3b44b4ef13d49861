/* The contents of the three files in one memfd, each after its length. */
#include <sys/mman.h>
#include <unistd.h>

#include "certificate_private.h"
#include "common/fd_io.h"

static int
write_bytes(int fd, const struct sec_bytes *bytes)
{
	return fd_write_all(fd, &bytes->len, sizeof(bytes->len))
		   ?: fd_write_all(fd, bytes->data, bytes->len);
}

int
sec_file_bytes_save(const struct sec_file_bytes *bytes)
{
	_cleanup_(closep) int fd = memfd_create("certificates", MFD_CLOEXEC);
	int                   r  = fd < 0 ? -errno : write_bytes(fd, &bytes->ca);

	r = r ?: write_bytes(fd, &bytes->cert) ?: write_bytes(fd, &bytes->key);
	return r < 0 ? r : TAKE_FD(fd);
}

static bool
read_bytes(int fd, off_t *offset, struct sec_bytes *ret)
{
	size_t len;

	if (pread(fd, &len, sizeof(len), *offset) != sizeof(len) || len > SEC_FILE_MAX_BYTES)
		return false;
	*offset += (off_t)sizeof(len);
	ret->data = OPENSSL_zalloc(len + 1);
	if (ret->data == NULL)
		return false;
	ret->len = len;
	if (pread(fd, ret->data, len, *offset) != (ssize_t)len)
		return false;
	*offset += (off_t)len;
	return true;
}

bool
sec_file_bytes_restore(int fd, struct sec_file_bytes *ret)
{
	off_t offset = 0;

	*ret = (struct sec_file_bytes){0};
	if (read_bytes(fd, &offset, &ret->ca) && read_bytes(fd, &offset, &ret->cert) &&
	    read_bytes(fd, &offset, &ret->key))
		return true;
	sec_file_bytes_fini(ret);
	return false;
}
