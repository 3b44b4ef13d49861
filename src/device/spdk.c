/*
 * Drives with a driver for user space, through SPDK's public interface: the helper's module (module.h),
 * made with the option `spdk`. Nothing else may load it: DPDK may end its process when it does not like what it
 * finds.
 *
 * The environment is set up with the first drive and stays until the process ends. Only drives that are asked
 * for are attached; SPDK's lock of a drive keeps those of running engines out of reach.
 */
#include <fcntl.h>
#include <pthread.h>
#include <spdk/env.h>
#include <spdk/log.h>
#include <spdk/nvme.h>
#include <spdk/pci_ids.h>
#include <spdk/vmd.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/str.h"
#include "session.h"

#define POLL_NS       50000
#define IO_TIMEOUT_MS 60000
#define ZERO_BYTES    (128 * KIB)
#define VMD_DOMAIN    0x10000 /* domains from here on are addresses of VMDs */
#define TO_DRIVE      1
#define FROM_DRIVE    2

/* Held while drives come and go: threads format their drives at the same time. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool            env_ready, vmd_ready;

/* ---- the environment ---- */

/*
 * A search for VMDs opens every device that DPDK is allowed, and an empty list allows all. So the
 * list has only the request's VMDs, or its first drive. Attaching a drive by address ignores the list.
 */
static int
start_env(const struct pci_addr *allowed, size_t n, struct fault *f)
{
	struct spdk_env_opts opts = {0};
	int                  r, rc;

	if (env_ready)
		return 0;
	opts.opts_size = sizeof(opts);
	spdk_env_opts_init(&opts);
	opts.name        = "daos_server_helper";
	opts.env_context = (char *)(uintptr_t) "--log-level=lib.*:error";
	spdk_log_set_print_level(SPDK_LOG_ERROR);
	opts.num_pci_addr = n;
	opts.pci_allowed  = calloc(n, sizeof(*opts.pci_allowed));
	if (opts.pci_allowed == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		opts.pci_allowed[i] = (struct spdk_pci_addr){.domain = allowed[i].domain,
							     .bus    = allowed[i].bus,
							     .dev    = allowed[i].device,
							     .func   = allowed[i].function};
	rc = spdk_env_init(&opts);
	free(opts.pci_allowed);
	if (rc == 0) {
		env_ready = true;
		return 0;
	}
	r = fault_set(f, FAULT_SPDK_BINDING_FAILED, "SPDK cannot start (rc %d): %s", rc,
		      strerror(abs(rc)));
	fault_resolve(f,
		      rc == -ENOTSUP
			  ? "use an SPDK that was built for this host's processor (--target-arch)"
			  : "end other programs that use hugepages, or allocate more: " CMD(
				"daos_server nvme prepare"));
	return r;
}

/* ---- drives behind volume management devices ---- */

struct search {
	const struct pci_set *vmds;
	dev_drives           *drives;
	int                   err;
};

static void
add_behind_vmd(void *arg, struct spdk_pci_device *dev)
{
	struct search   *s = arg;
	struct dev_drive d = {.numa_node = MAX(spdk_pci_device_get_numa_id(dev), 0)};
	struct pci_addr  vmd;

	if (s->err < 0 || dev->addr.domain < VMD_DOMAIN ||
	    dev->id.class_id != SPDK_PCI_CLASS_NVME ||
	    spdk_pci_addr_fmt(d.text, sizeof(d.text), &dev->addr) != 0 ||
	    pci_addr_parse(d.text, &d.addr, NULL) < 0 || !pci_addr_vmd(&d.addr, &vmd) ||
	    !pci_set_has(s->vmds, &vmd))
		return;
	(void)snprintf(d.driver, sizeof(d.driver), DEV_DRIVER_VFIO); /* its VMD has it */
	s->err = vec_push(s->drives, d);
}

static int
find(const struct pci_set *vmds, dev_drives *drives, struct fault *f)
{
	struct search s = {.vmds = vmds, .drives = drives};
	int           r;

	(void)pthread_mutex_lock(&lock);
	r = start_env(vmds->v, vmds->n, f);
	if (r == 0 && !vmd_ready) {
		r         = spdk_vmd_init();
		vmd_ready = r == 0;
		if (r != 0)
			r = fault_set(f, FAULT_SPDK_BINDING_FAILED,
				      "SPDK cannot look behind volume management devices (rc %d)",
				      r);
	}
	if (r == 0)
		spdk_pci_for_each_device(&s, add_behind_vmd);
	(void)pthread_mutex_unlock(&lock);
	return r < 0 ? r : s.err;
}

/* ---- a drive ---- */

/* The process that has the drive, by the lock that SPDK takes; 0: none. */
static pid_t
owner(const struct dev_drive *d)
{
	struct flock           l    = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_(freep) char *path = str_format("/var/tmp/spdk_pci_lock_%s", d->text);
	_cleanup_(closep) int  fd   = path ? open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -EBADF;

	return fd >= 0 && fcntl(fd, F_GETLK, &l) == 0 && l.l_type != F_UNLCK ? l.l_pid : 0;
}

static int
attach(const struct dev_drive *d, void **ret_ctrl, struct fault *f)
{
	struct spdk_nvme_transport_id trid = {0};
	struct spdk_nvme_ctrlr       *ctrl;
	int                           r = start_env(&d->addr, 1, f);

	if (r < 0)
		return r;
	spdk_nvme_trid_populate_transport(&trid, SPDK_NVME_TRANSPORT_PCIE);
	(void)snprintf(trid.traddr, sizeof(trid.traddr), "%s", d->text); /* fits */
	ctrl = spdk_nvme_connect(&trid, NULL, 0);
	if (ctrl != NULL) {
		*ret_ctrl = ctrl;
		return 0;
	}
	r = fault_set(f, FAULT_SPDK_BINDING_FAILED, "SPDK cannot attach drive %s (driver %s)",
		      d->text, d->driver);
	fault_resolve(f,
		      "end what else uses the drive, or give it back to the kernel: " CMD(
			  "daos_server nvme reset " ARG),
		      d->text);
	return r;
}

static int
open_drive(const struct dev_drive *d, void **ret_ctrl, struct fault *f)
{
	pid_t pid = owner(d);
	int   r;

	if (pid != 0) {
		r = fault_plain(f, -EBUSY, "drive %s is in use by process %d", d->text, (int)pid);
		fault_resolve(f, "stop the engine or program that has it");
		return r;
	}
	(void)pthread_mutex_lock(&lock);
	r = attach(d, ret_ctrl, f);
	(void)pthread_mutex_unlock(&lock);
	return r;
}

static void
close_drive(void *ctrl)
{
	(void)pthread_mutex_lock(&lock);
	(void)spdk_nvme_detach(ctrl); /* fails for drives of secondary processes only */
	(void)pthread_mutex_unlock(&lock);
}

/* ---- commands ---- */

/* In memory of its own: a drive may answer after its time. */
struct command {
	bool  done;
	int   status;
	void *data; /* what the drive reads or writes */
};

static void
completed(void *arg, const struct spdk_nvme_cpl *cpl)
{
	struct command *c = arg;

	c->status = cpl->status.sct << 8 | cpl->status.sc;
	c->done   = true;
}

static uint64_t
now_ms(void)
{
	return spdk_get_ticks() / MAX(spdk_get_ticks_hz() / 1000, 1);
}

static struct command *
new_command(size_t len)
{
	struct command *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return NULL;
	c->data = len > 0 ? spdk_dma_zmalloc(len, 4096, NULL) : NULL;
	if (len > 0 && c->data == NULL) {
		free(c);
		return NULL;
	}
	return c;
}

static void
drop_command(struct command *c)
{
	spdk_dma_free(c->data);
	free(c);
}

/*
 * Waits for a command: its status. After a negative errno the drive may still use the command's memory, which
 * is then left alone for good. qpair NULL: a command of the controller.
 */
static int
wait_for(struct spdk_nvme_ctrlr *ctrl, struct spdk_nvme_qpair *qpair, struct command *c,
	 unsigned timeout_ms)
{
	const struct timespec step = {.tv_nsec = POLL_NS};
	uint64_t              end  = now_ms() + timeout_ms;

	for (;;) {
		int r = qpair ? spdk_nvme_qpair_process_completions(qpair, 0)
			      : spdk_nvme_ctrlr_process_admin_completions(ctrl);

		if (c->done)
			return c->status;
		if (r < 0)
			return -EIO;
		if (now_ms() > end)
			return -ETIMEDOUT;
		(void)nanosleep(&step, NULL); /* an early return only asks sooner */
	}
}

static int
admin(void *ctrl, struct nvme_passthru_cmd *cmd)
{
	struct spdk_nvme_cmd own = {
	    .opc   = cmd->opcode,
	    .nsid  = cmd->nsid,
	    .cdw10 = cmd->cdw10,
	    .cdw11 = cmd->cdw11,
	    .cdw12 = cmd->cdw12,
	    .cdw13 = cmd->cdw13,
	    .cdw14 = cmd->cdw14,
	    .cdw15 = cmd->cdw15,
	};
	void           *data = (void *)(uintptr_t)cmd->addr;
	struct command *c    = new_command(cmd->data_len);
	int             r;

	if (c == NULL)
		return -ENOMEM;
	/* the lowest bits of an opcode tell which way its data go */
	if ((cmd->opcode & TO_DRIVE) != 0 && cmd->data_len > 0)
		memcpy(c->data, data, cmd->data_len);
	r = spdk_nvme_ctrlr_cmd_admin_raw(ctrl, &own, c->data, cmd->data_len, completed, c);
	if (r == 0) {
		r = wait_for(ctrl, NULL, c, cmd->timeout_ms);
		if (r < 0)
			return r;
	}
	if (r == 0 && (cmd->opcode & FROM_DRIVE) != 0 && cmd->data_len > 0)
		memcpy(data, c->data, cmd->data_len);
	drop_command(c);
	return r;
}

static int
write_zeros(struct spdk_nvme_ctrlr *ctrl, struct spdk_nvme_qpair *qpair, struct spdk_nvme_ns *ns,
	    uint64_t at_bytes, uint64_t len_bytes)
{
	uint32_t        block = spdk_nvme_ns_get_sector_size(ns);
	struct command *c     = new_command(ZERO_BYTES);
	int             r     = c ? 0 : -ENOMEM;

	for (uint64_t done = 0; r == 0 && done < len_bytes;) {
		uint64_t n = MIN(len_bytes - done, ZERO_BYTES);

		c->done = false;
		r       = spdk_nvme_ns_cmd_write(ns, qpair, c->data, (at_bytes + done) / block,
						 (uint32_t)(n / block), completed, c, 0);
		if (r == 0) {
			r = wait_for(ctrl, qpair, c, IO_TIMEOUT_MS);
			if (r < 0)
				return r;
		}
		done += n;
	}
	if (c != NULL)
		drop_command(c);
	return r;
}

static int
zero(void *ctrl, uint32_t nsid, uint64_t at_bytes, uint64_t len_bytes)
{
	struct spdk_nvme_ns    *ns    = spdk_nvme_ctrlr_get_ns(ctrl, nsid);
	struct spdk_nvme_qpair *qpair = ns ? spdk_nvme_ctrlr_alloc_io_qpair(ctrl, NULL, 0) : NULL;
	int                     r;

	if (qpair == NULL)
		return -EIO;
	r = write_zeros(ctrl, qpair, ns, at_bytes, len_bytes);
	(void)spdk_nvme_ctrlr_free_io_qpair(qpair); /* nothing is left to do when it fails */
	return r;
}

static const char *
led(void *ctrl)
{
	struct spdk_pci_device *dev = spdk_nvme_ctrlr_get_pci_device(ctrl);
	enum spdk_vmd_led_state state;

	if (dev == NULL || dev->addr.domain < VMD_DOMAIN ||
	    spdk_vmd_get_led_state(dev, &state) != 0)
		return "NA";
	switch (state) {
	case SPDK_VMD_LED_STATE_OFF:
		return "OFF";
	case SPDK_VMD_LED_STATE_IDENTIFY:
		return "QUICK_BLINK";
	case SPDK_VMD_LED_STATE_FAULT:
		return "ON";
	case SPDK_VMD_LED_STATE_REBUILD:
		return "SLOW_BLINK";
	default:
		return "NA";
	}
}

extern const struct dev_user_ops dev_spdk; /* DEV_MODULE_SYMBOL */
const struct dev_user_ops        dev_spdk = {
	   .find  = find,
	   .open  = open_drive,
	   .admin = admin,
	   .zero  = zero,
	   .led   = led,
	   .close = close_drive,
};
