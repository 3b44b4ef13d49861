/* Polls sysfs, and reads the bus anew each time: a drive that never starts loses its driver. */
#include "late.h"

#include <time.h>

#include "common/fs.h"
#include "common/str.h"
#include "pbin/progress.h"
#include "sysfs.h"

#define STEP_MS        100
#define BLOCKS_WAIT_MS 5000 /* a drive without namespaces gets no block device */

struct wait {
	const struct dev_env *env;
	const struct pci_set *allow, *block;
	struct pci_set        were_late;
	size_t                n_late;
	size_t                n_blocks;         /* of those that were late */
	size_t                n_without_blocks; /* the same */
};

bool
dev_drive_is_late(const struct dev_env *env, const struct dev_drive *d)
{
	char path[SYSFS_PATH_MAX], state[32];

	if (!str_eq(d->driver, DEV_DRIVER_NVME))
		return false;
	if (d->ctrl[0] == '\0')
		return true;
	(void)dev_sysfs_read(dev_sysfs_path(env, path, "/sys/class/nvme/%s/state", d->ctrl), state,
			     sizeof(state));
	return str_eq(state, "new") || str_eq(state, "resetting") || str_eq(state, "connecting");
}

static int
count_block(const struct dev_env *env, const char *block, void *count)
{
	char path[SYSFS_PATH_MAX];

	*(size_t *)count += fs_exists(dev_sysfs_path(env, path, "/dev/%s", block));
	return 0;
}

static int
look(struct wait *w)
{
	dev_drives drives = {0};
	int        r      = dev_drives_read(w->env, &drives);

	w->n_late = w->n_blocks = w->n_without_blocks = 0;
	vec_foreach (&drives, d) {
		size_t before = w->n_blocks;

		if ((w->allow->n > 0 && !dev_set_covers(w->allow, &d->addr)) ||
		    dev_set_covers(w->block, &d->addr))
			continue;
		if (dev_drive_is_late(w->env, d)) {
			w->n_late++;
			r = r ?: pci_set_add(&w->were_late, &d->addr);
		} else if (d->ctrl[0] != '\0' && pci_set_has(&w->were_late, &d->addr)) {
			(void)dev_drive_blocks(w->env, d, count_block, &w->n_blocks);
			w->n_without_blocks += w->n_blocks == before;
		}
	}
	vec_fini(&drives);
	return r;
}

static int
look_again(struct wait *w)
{
	const struct timespec step = {.tv_nsec = STEP_MS * 1000000L};

	(void)nanosleep(&step, NULL); /* an early return only asks sooner */
	return look(w);
}

int
dev_await_late_drives(const struct dev_env *env, const struct pci_set *allow,
		      const struct pci_set *block)
{
	struct wait w = {.env = env, .allow = allow, .block = block};
	unsigned    limit_ms =
            env != NULL && env->late_wait_ms > 0 ? env->late_wait_ms : DEV_LATE_WAIT_MS;
	size_t n_reported = 0, n_blocks = SIZE_MAX;
	int    r = look(&w);

	for (unsigned ms = 0; r == 0 && w.n_late > 0 && ms < limit_ms; ms += STEP_MS) {
		if (w.n_late != n_reported)
			pbin_progress("waiting up to %u s until the kernel has started %zu drive%s",
				      limit_ms / 1000, w.n_late, w.n_late == 1 ? "" : "s");
		n_reported = w.n_late;
		r          = look_again(&w);
	}
	/* The kernel adds namespaces after the state has changed. Without them, a drive looks unused. */
	for (unsigned ms = 0; r == 0 && w.were_late.n > 0 && ms < BLOCKS_WAIT_MS; ms += STEP_MS) {
		if (w.n_without_blocks == 0 && w.n_blocks == n_blocks)
			break;
		n_blocks = w.n_blocks;
		r        = look_again(&w);
	}
	pci_set_fini(&w.were_late);
	return r;
}
