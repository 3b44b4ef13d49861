/*
 * The in-use check (blockdev/blockdev.h) for whole NVMe drives and VMDs.
 *
 * Each function adds exclusive descriptors to a claim, or fails with a fault that names the user.
 * The caller releases the claim after its action, and also after a failure.
 */
#pragma once

#include "blockdev/blockdev.h"
#include "pci.h"

struct dev_claimed_block {
	char name[64];
	int  fd;
};

/* Starts zeroed, except for the options. */
struct dev_claim {
	bool writable;
	bool has_waited; /* by dev_await_late_drives(); otherwise a claim waits briefly itself */
	VEC(struct dev_claimed_block) blocks;
};

int dev_claim_block(const struct dev_env *env, const char *name, enum blk_protect protect,
		    struct dev_claim *c, struct fault *f);

/* Claims all namespaces. A drive with a user-space driver has none: no process may have it. */
int dev_claim_drive(const struct dev_env *env, const struct dev_drive *d, enum blk_protect protect,
		    struct dev_claim *c, struct fault *f);

/* Claims every disk behind a VMD. `named` holds the addresses that the administrator gave. */
int dev_claim_vmd(const struct dev_env *env, const struct pci_addr *vmd,
		  const struct pci_set *named, struct dev_claim *c, struct fault *f);

void dev_claim_release(struct dev_claim *c);
/* Releases what was added since the claim had n blocks. */
void dev_claim_truncate(struct dev_claim *c, size_t n);

/* The check for a namespace in devdax mode ("dax0.0"), which cannot be claimed. */
int dev_check_dax(const struct dev_env *env, const char *name, struct fault *f);

/* The sentence about a "drive" or "VMD" that keeps its driver. Fresh memory, or NULL. */
char *dev_claim_refusal(const char *kind, const char *addr, const char *driver,
			const struct fault *why);

/* Whether a process holds SPDK's lock file of a PCI address. */
bool dev_spdk_lock_held(const struct dev_env *env, const char *addr);

/*
 * Removes that file if no process holds it. A killed engine leaves it behind, and with the sysctl
 * fs.protected_regular even root's SPDK cannot open another user's file in /var/tmp.
 */
void dev_spdk_lock_remove_stale(const struct dev_env *env, const char *addr);
