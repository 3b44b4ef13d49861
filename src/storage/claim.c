/*
 * A claim is a read lock on one byte of the root directory, whose offset is a hash of a file's
 * identity. The storage itself cannot carry it: an open file there would prevent an unmount, and a mark would
 * be copied to a clone. A claim ends with its server.
 */
#include "claim.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "leftovers.h"

typedef int (*path_fn)(const struct stor_host *h, const char *path, struct fault *f);

int
stor_claim_open(void)
{
	int fd = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd >= 0 ? fd : -errno;
}

/* FNV-1a. */
static uint64_t
mix(uint64_t hash, uint64_t value)
{
	for (unsigned shift = 0; shift < 64; shift += 8)
		hash = (hash ^ ((value >> shift) & 0xff)) * 0x100000001b3ULL;
	return hash;
}

/* The same through every mount. The birth time, or else the path, tells a reused inode apart. */
static bool
lock_for(const char *path, short type, struct flock *ret)
{
	struct statx st;
	uint64_t     hash = 0xcbf29ce484222325ULL;

	if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) < 0)
		return false;
	hash = mix(mix(mix(hash, st.stx_dev_major), st.stx_dev_minor), st.stx_ino);
	if ((st.stx_mask & STATX_BTIME) != 0)
		hash = mix(mix(hash, (uint64_t)st.stx_btime.tv_sec), st.stx_btime.tv_nsec);
	else
		for (const char *c = path; *c != '\0'; c++)
			hash = mix(hash, (uint8_t)*c);
	*ret = (struct flock){
	    .l_type = type, .l_whence = SEEK_SET, .l_start = (off_t)(hash >> 2), .l_len = 1};
	return true;
}

/* With the directories above it, since a format of one of them would remove or hide it. */
static int
claim(const struct stor_host *h, const char *path, struct fault *f)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	struct flock           lock;

	for (char *slash; real != NULL && (slash = strrchr(real, '/')) != NULL; *slash = '\0')
		if (lock_for(real, F_RDLCK, &lock))
			(void)fcntl(h->claim_fd, F_OFD_SETLK, &lock); /* a start does not need it */
	return 0;
}

static int
refuse_claimed(const struct stor_host *h, const char *path, struct fault *f)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	struct flock           lock;

	if (real == NULL || !lock_for(real, F_WRLCK, &lock) ||
	    fcntl(h->claim_fd, F_OFD_GETLK, &lock) < 0 || lock.l_type == F_UNLCK || lock.l_len != 1)
		return 0;
	return fault_plain(f, -EBUSY,
			   "nothing was changed: an engine of another server runs or is stopped on "
			   "%s, and that server runs on this machine; give each server paths and "
			   "devices of its own, and restart the one whose configuration was wrong "
			   "(safely: docs/maintenance.md)",
			   path);
}

/* With control metadata a ramdisk is only a cache. A PCI address is no file. */
static int
each_path(const struct stor_host *h, const struct stor_engine *e, path_fn fn, struct fault *f)
{
	int r = h->meta_dir != NULL ? fn(h, h->meta_dir, f) : 0;

	if (r == 0 && (h->meta_dir == NULL || e->scm_class != STOR_CLASS_RAM))
		r = fn(h, e->scm_mount, f);
	for (size_t t = 0; !h->no_hugepages && t < e->n_bdevs; t++)
		for (size_t i = 0; r == 0 && i < e->bdevs[t].n_devices; i++)
			if (e->bdevs[t].class != STOR_CLASS_NVME)
				r = fn(h, e->bdevs[t].devices[i], f);
	return r;
}

void
stor_claim(const struct stor_host *h, unsigned idx)
{
	if (h->claim_fd > 0 && stor_engine_has_data(h, &h->engines[idx]))
		(void)each_path(h, &h->engines[idx], claim, NULL); /* always 0 */
}

int
stor_claim_check(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	return h->claim_fd > 0 ? each_path(h, e, refuse_claimed, f) : 0;
}
