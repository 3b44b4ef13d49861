/*
 * A claim is a read lock on one byte of the time namespace's file, whose offset is a hash of a file's
 * identity. Containers share that file, unlike the root directory. The storage itself cannot carry the lock:
 * an open file there would prevent an unmount, and a mark would be copied to a clone. A claim ends with its server.
 */
#include "claim.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "leftovers.h"

int
stor_claim_open(void)
{
	int fd = open("/proc/self/ns/time", O_RDONLY | O_CLOEXEC);

	if (fd < 0) /* Linux before 5.6 */
		fd = open("/proc/self/ns/user", O_RDONLY | O_CLOEXEC);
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
static void
claim(const struct stor_host *h, const char *path)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	struct flock           lock;

	for (char *slash; real != NULL && (slash = strrchr(real, '/')) != NULL; *slash = '\0')
		if (lock_for(real, F_RDLCK, &lock))
			(void)fcntl(h->claim_fd, F_OFD_SETLK, &lock); /* a start does not need it */
}

int
stor_claim_check(const struct stor_host *h, const char *path, struct fault *f)
{
	_cleanup_(freep) char *real = realpath(path, NULL);
	struct flock           lock;

	if (h->claim_fd <= 0 || real == NULL || !lock_for(real, F_WRLCK, &lock) ||
	    fcntl(h->claim_fd, F_OFD_GETLK, &lock) < 0 || lock.l_type == F_UNLCK || lock.l_len != 1)
		return 0;
	return fault_plain(f, -EBUSY,
			   "an engine of another server runs or is stopped on %s, and that server "
			   "runs on this machine; " MARK_FIX
			   "give each server paths and devices of its own, and restart the one "
			   "whose configuration was wrong (safely: docs/maintenance.md)",
			   path);
}

/* With control metadata a ramdisk is only a cache. */
static const char *
home_of(const struct stor_host *h, const struct stor_engine *e)
{
	return h->meta_dir != NULL ? h->meta_dir : e->scm_mount;
}

void
stor_claim(const struct stor_host *h, unsigned idx)
{
	const struct stor_engine *e = &h->engines[idx];

	if (h->claim_fd <= 0 || !stor_engine_has_data(h, e))
		return;
	claim(h, home_of(h, e));
	for (size_t t = 0; !h->no_hugepages && t < e->n_bdevs; t++)
		for (size_t i = 0; i < e->bdevs[t].n_devices; i++)
			if (e->bdevs[t].class != STOR_CLASS_NVME) /* a PCI address is no file */
				claim(h, e->bdevs[t].devices[i]);
}

int
stor_claim_check_scm(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	return stor_claim_check(h, home_of(h, e), f);
}

/* The ramdisk of upstream's engine cannot be unmounted while that runs. */
int
stor_check_unlocked(const struct stor_engine *e, struct fault *f)
{
	char                   dir[PATH_MAX];
	_cleanup_(freep) char *path = fs_join(stor_engine_dir(e, dir), "daos_sys/smd");
	_cleanup_(closep) int  fd =
            path != NULL ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

	if (fd < 0 || flock(fd, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK)
		return 0;
	return fault_plain(
	    f, -EBUSY,
	    "an engine of another server runs on the storage of engine %u, with %s; " MARK_FIX
	    "correct scm_mount or control_metadata in the configuration",
	    e->idx, e->superblock);
}
