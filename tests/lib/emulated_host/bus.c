/*
 * Takes the place of DPDK's PCI bus and of hugepages. The devices that have vfio-pci in sysfs are
 * hooked into SPDK's own list. A VMD is a configuration space with a root port for each drive, which
 * SPDK's VMD library enumerates.
 */
#include <dlfcn.h>
#include <glob.h>
#include <spdk/env.h>
#include <spdk/pci_ids.h>
#include <spdk/vmd.h>
#include <ucontext.h>

#include "controller.h"
#include "lab.h"

#define TYPE         "emulated"
#define MEMORY_MIB   128
#define PAGE_BYTES   4096
#define BUS_BYTES    (1UL << 20) /* of configuration space */
#define SLOT_BYTES   (1UL << 15)
#define VMD_BAR_SIZE (64 * BUS_BYTES)
#define VMD_BAR_AT   0xc0000000U
#define VMDS_MAX     8
#define BAR0         4 /* in words */
#define TRAP_FLAG    0x100

struct device {
	struct spdk_pci_device pci;
	void                  *bars[3];
	unsigned               n_drives; /* behind a VMD */
};

static struct device *vmds[VMDS_MAX];
static size_t         n_vmds;

static void *
map(size_t size)
{
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		abort();
	return p;
}

/* ---- what SPDK calls for a device ---- */

static int
map_bar(struct spdk_pci_device *pci, uint32_t bar, void **ret, uint64_t *ret_at, uint64_t *ret_size)
{
	*ret      = ((struct device *)pci)->bars[bar % 3];
	*ret_at   = (uintptr_t)*ret;
	*ret_size = pci->id.class_id == SPDK_PCI_CLASS_NVME ? CONTROLLER_BAR_BYTES : VMD_BAR_SIZE;
	return 0;
}

static int
unmap_bar(struct spdk_pci_device *pci, uint32_t bar, void *address)
{
	return 0;
}

static int
read_config(struct spdk_pci_device *pci, void *value, uint32_t len, uint32_t at)
{
	memcpy(value, &(uint64_t){at >= 4 * BAR0 && at < 0x28 ? VMD_BAR_AT : 0}, len);
	return 0;
}

static int
write_config(struct spdk_pci_device *pci, void *value, uint32_t len, uint32_t at)
{
	return 0;
}

/* ---- a VMD ---- */

/* SPDK numbers the buses in the order of the root ports. */
static uint32_t *
drive_config(const struct device *vmd, unsigned drive)
{
	return (uint32_t *)((char *)vmd->bars[0] + (drive + 1) * BUS_BYTES);
}

static void
build_vmd(struct device *vmd)
{
	vmd->bars[0] = map(VMD_BAR_SIZE);
	vmd->bars[2] = map(VMD_BAR_SIZE);
	for (unsigned i = 0; i < vmd->n_drives; i++) {
		uint32_t *port  = (uint32_t *)((char *)vmd->bars[0] + i * SLOT_BYTES);
		uint32_t *drive = drive_config(vmd, i);

		port[0]        = 0x20308086;
		port[1]        = 0x00100000; /* it has capabilities */
		port[2]        = 0x06040000;
		port[3]        = 0x00010000; /* a bridge */
		port[0x34 / 4] = 0x40;
		port[0x40 / 4] = 0x01420010;             /* Express: a root port with a slot */
		port[0x58 / 4] = i == 0 ? 0x1c0 : 0x3c0; /* the first slot's LED blinks */
		drive[0]       = 0x00011234;
		drive[2]       = SPDK_PCI_CLASS_NVME << 8;
	}
	vmds[n_vmds++ % VMDS_MAX] = vmd;
}

static void
protect_drive_configs(int protection)
{
	for (size_t v = 0; v < n_vmds; v++)
		for (unsigned i = 0; i < vmds[v]->n_drives; i++)
			(void)mprotect(drive_config(vmds[v], i), PAGE_BYTES, protection);
}

/*
 * SPDK learns the size of a BAR by writing ones and reading back. So a write faults, runs as a single
 * step, and then loses the bits that a device would ignore.
 */
static void
on_config_write(int number, siginfo_t *info, void *context)
{
	static uint32_t *config;
	greg_t          *flags = &((ucontext_t *)context)->uc_mcontext.gregs[REG_EFL];

	if (number == SIGSEGV) {
		config = (uint32_t *)((uintptr_t)info->si_addr & ~(uintptr_t)(PAGE_BYTES - 1));
		if (mprotect(config, PAGE_BYTES, PROT_READ | PROT_WRITE) != 0)
			abort();
		*flags |= TRAP_FLAG;
		return;
	}
	if (config == NULL)
		abort();
	config[BAR0] &= ~(CONTROLLER_BAR_BYTES - 1U);
	memset(&config[BAR0 + 1], 0, 5 * sizeof(*config));
	(void)mprotect(config, PAGE_BYTES, PROT_READ);
	*flags &= ~TRAP_FLAG;
}

/* Each drive answers at the address that SPDK has assigned to it. */
static void
start_drives_behind(const struct device *vmd)
{
	const struct spdk_pci_addr *a = &vmd->pci.addr;
	char                        address[PATH_BYTES];

	for (unsigned i = 0; i < vmd->n_drives; i++) {
		uint32_t at = drive_config(vmd, i)[BAR0];

		if (at >= VMD_BAR_AT)
			controller_start(lab_path(address, "%02x%02x%02x:%02x:00.0", a->bus, a->dev,
						  a->func, i + 1),
					 (char *)vmd->bars[2] + (at - VMD_BAR_AT));
	}
}

int
spdk_vmd_init(void)
{
	int (*real)(void)     = dlsym(RTLD_NEXT, __func__);
	struct sigaction trap = {.sa_sigaction = on_config_write,
				 .sa_flags     = SA_SIGINFO | SA_ONSTACK};
	struct sigaction old_segv, old_trap;
	int              r;

	(void)sigaction(SIGSEGV, &trap, &old_segv);
	(void)sigaction(SIGTRAP, &trap, &old_trap);
	protect_drive_configs(PROT_READ);
	r = real();
	protect_drive_configs(PROT_READ | PROT_WRITE);
	(void)sigaction(SIGSEGV, &old_segv, NULL);
	(void)sigaction(SIGTRAP, &old_trap, NULL);
	for (size_t v = 0; v < n_vmds; v++)
		start_drives_behind(vmds[v]);
	return r;
}

/* ---- the bus ---- */

static int
add_device(const char *address)
{
	char           path[PATH_BYTES], text[32];
	struct device *d;

	if (strcmp(lab_link(lab_path(path, PCI_DEVICES "/%s/driver", address), text, sizeof(text)),
		   "vfio-pci") != 0)
		return -ENODEV;
	d      = map(sizeof(*d));
	d->pci = (struct spdk_pci_device){.type              = TYPE,
					  .map_bar           = map_bar,
					  .unmap_bar         = unmap_bar,
					  .cfg_read          = read_config,
					  .cfg_write         = write_config,
					  .internal.claim_fd = -1};
	if (spdk_pci_addr_parse(&d->pci.addr, address) != 0)
		return -EINVAL;
	d->n_drives = (unsigned)strtoul(
	    lab_read(lab_path(path, LAB "/vmds/%s", address), text, sizeof(text)), NULL, 10);
	if (d->n_drives > 0) {
		d->pci.id.device_id = PCI_DEVICE_ID_INTEL_VMD_SKX;
		build_vmd(d);
		return spdk_pci_hook_device(spdk_pci_vmd_get_driver(), &d->pci);
	}
	d->pci.id.class_id = SPDK_PCI_CLASS_NVME;
	d->bars[0]         = map(CONTROLLER_BAR_BYTES);
	controller_start(address, d->bars[0]);
	return spdk_pci_hook_device(spdk_pci_nvme_get_driver(), &d->pci);
}

int rte_eal_hotplug_add(const char *bus, const char *address, const char *arguments);

/* SPDK attaches a device by its address this way, whatever the list of allowed devices has. */
int
rte_eal_hotplug_add(const char *bus, const char *address, const char *arguments)
{
	return add_device(address);
}

static int
refuse_attach(const struct spdk_pci_addr *address)
{
	return -ENODEV;
}

/* An empty list allows all devices. */
static void
add_allowed_devices(const struct spdk_env_opts *opts)
{
	glob_t all = {0};
	char   address[32];

	for (size_t i = 0; i < opts->num_pci_addr; i++)
		if (spdk_pci_addr_fmt(address, sizeof(address), &opts->pci_allowed[i]) == 0)
			(void)add_device(address);
	if (opts->num_pci_addr == 0 && glob(PCI_DEVICES "/0000:*", 0, NULL, &all) == 0)
		for (size_t i = 0; i < all.gl_pathc; i++)
			(void)add_device(basename(all.gl_pathv[i]));
	globfree(&all);
}

int
spdk_env_init(const struct spdk_env_opts *opts)
{
	static struct spdk_pci_device_provider provider = {
	    .name = TYPE, .attach_cb = refuse_attach, .detach_cb = spdk_pci_unhook_device};
	int (*real)(const struct spdk_env_opts *) = dlsym(RTLD_NEXT, __func__);
	struct spdk_env_opts own                  = *opts;
	int                  r;

	own.no_pci       = true;
	own.num_pci_addr = 0;
	own.no_huge      = true;
	own.mem_size     = MEMORY_MIB;
	r                = real(&own);
	if (r != 0)
		return r;
	(void)puts("SPDK may print to standard output");
	(void)fflush(stdout);
	spdk_pci_register_device_provider(&provider);
	add_allowed_devices(opts);
	return 0;
}

uint64_t
spdk_vtophys(const void *buffer, uint64_t *size)
{
	return (uintptr_t)buffer;
}
