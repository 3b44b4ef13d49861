/*
 * Drives with a driver for user space, through SPDK's public interface: the helper's module (module.h),
 * made with the option `spdk`. Nothing else may load it: DPDK may end its process when it does not like what it
 * finds.
 *
 * The environment is set up with the first drive and stays until the process ends. Only drives that are asked
 * for are attached; SPDK's lock of a drive keeps those of running engines out of reach.
 * SPDK attaches and detaches on one thread only, so those steps are started for all drives and then polled.
 */
#include <fcntl.h>
#include <spdk/env.h>
#include <spdk/log.h>
#include <spdk/nvme.h>
#include <spdk/vmd.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/str.h"
#include "session.h"

#define POLL_NS       50000
#define IO_TIMEOUT_MS 60000
#define ZERO_BYTES    (128 * KIB)
#define TO_DRIVE      1
#define FROM_DRIVE    2

struct drive {
	struct spdk_nvme_ctrlr_opts opts;
	struct spdk_nvme_probe_ctx *probe; /* while it starts */
	bool                        is_opened;
	struct spdk_nvme_ctrlr     *ctrl;
	/* One for all writes: some cloud drives lose completions on a second queue. */
	struct spdk_nvme_qpair *qpair;
};

static bool                         env_ready, vmd_ready;
static struct spdk_nvme_detach_ctx *detaching;

static void
pause_polling(void)
{
	const struct timespec step = {.tv_nsec = POLL_NS};

	(void)nanosleep(&step, NULL); /* an early return only asks sooner */
}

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

/* SPDK lists only NVMe drives with this type, and leaves their class 0. */
static bool
is_behind_vmd(const struct spdk_pci_device *dev)
{
	return str_eq(spdk_pci_device_get_type(dev), "vmd");
}

static void
add_behind_vmd(void *arg, struct spdk_pci_device *dev)
{
	struct search   *s = arg;
	struct dev_drive d = {.numa_node = MAX(spdk_pci_device_get_numa_id(dev), 0)};
	struct pci_addr  vmd;

	if (s->err < 0 || !is_behind_vmd(dev) ||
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
	int           r = start_env(vmds->v, vmds->n, f);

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
	return r < 0 ? r : s.err;
}

/* ---- attaching and detaching ---- */

/* The process that has the drive, by the lock that SPDK takes; 0: none. */
static pid_t
owner(const struct dev_drive *d)
{
	struct flock           l    = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_(freep) char *path = str_format("/var/tmp/spdk_pci_lock_%s", d->text);
	_cleanup_(closep) int  fd   = path ? open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -EBADF;

	return fd >= 0 && fcntl(fd, F_GETLK, &l) == 0 && l.l_type != F_UNLCK ? l.l_pid : 0;
}

static struct spdk_nvme_transport_id
transport_id(const struct dev_drive *d)
{
	struct spdk_nvme_transport_id id = {0};

	spdk_nvme_trid_populate_transport(&id, SPDK_NVME_TRANSPORT_PCIE);
	(void)snprintf(id.traddr, sizeof(id.traddr), "%s", d->text); /* fits */
	return id;
}

/* SPDK passes the options of spdk_nvme_connect_async() as the context. */
static void
attached(void *context, const struct spdk_nvme_transport_id *id, struct spdk_nvme_ctrlr *ctrl,
	 const struct spdk_nvme_ctrlr_opts *opts)
{
	container_of(context, struct drive, opts)->ctrl = ctrl;
}

static int
attach_begin(struct dev_attachment *a, enum dev_access access)
{
	struct spdk_nvme_transport_id id  = transport_id(a->drive);
	pid_t                         pid = owner(a->drive);
	struct drive                 *d;

	if (pid != 0) {
		(void)fault_plain(a->fault, -EBUSY, "drive %s is in use by process %d",
				  a->drive->text, (int)pid);
		fault_resolve(a->fault, "stop the engine or program that has it");
		return -EBUSY;
	}
	d = calloc(1, sizeof(*d));
	if (d == NULL)
		return -ENOMEM;
	spdk_nvme_ctrlr_get_default_ctrlr_opts(&d->opts, sizeof(d->opts));
	d->opts.no_shn_notification = access == DEV_ACCESS_READ;
	d->probe                    = spdk_nvme_connect_async(&id, &d->opts, attached);
	d->is_opened                = d->probe != NULL;
	a->ctrl                     = d;
	return 0;
}

/* Whether the drive is still starting. SPDK fails it after the time that the drive itself names. */
static bool
attach_poll(struct drive *d)
{
	if (d != NULL && d->probe != NULL && spdk_nvme_probe_poll_async(d->probe) != -EAGAIN)
		d->probe = NULL;
	return d != NULL && d->probe != NULL;
}

/* The cause is in the description: the result of a format has no resolution. */
static int
not_started(const struct dev_attachment *a)
{
	int r = fault_set(a->fault, FAULT_SPDK_BINDING_FAILED,
			  "SPDK cannot attach drive %s (driver %s): its controller does not start",
			  a->drive->text, a->drive->driver);

	fault_resolve(a->fault,
		      "try it with the kernel's driver, and replace it if the kernel's log shows "
		      "that it fails there too: " CMD("daos_server nvme reset " ARG),
		      a->drive->text);
	return r;
}

/*
 * A device that could not be opened gets a second try after the others: a process that has just
 * ended can lose its locks before VFIO has released its devices. The drive has seen nothing of the first.
 */
static int
attach_end(struct dev_attachment *a)
{
	struct spdk_nvme_transport_id id        = transport_id(a->drive);
	struct drive                 *d         = a->ctrl;
	bool                          is_opened = d->is_opened;
	int                           r;

	if (!is_opened)
		d->ctrl = spdk_nvme_connect(&id, &d->opts, sizeof(d->opts));
	if (d->ctrl != NULL)
		return 0;
	free(TAKE_PTR(a->ctrl));
	if (is_opened)
		return not_started(a);
	r = fault_set(a->fault, FAULT_SPDK_BINDING_FAILED, "SPDK cannot attach drive %s (driver %s)",
		      a->drive->text, a->drive->driver);
	fault_resolve(a->fault,
		      "end what else uses the drive or its IOMMU group, or give it back to the "
		      "kernel: " CMD("daos_server nvme reset " ARG),
		      a->drive->text);
	return r;
}

static void
attach(struct dev_attachment *drives, size_t n, enum dev_access access)
{
	struct fault why         = FAULT_INIT;
	int          r           = start_env(&drives[0].drive->addr, 1, &why);
	bool         is_starting = true;

	for (size_t i = 0; i < n; i++) {
		if (r < 0)
			*drives[i].fault = why;
		drives[i].err = r ?: attach_begin(&drives[i], access);
	}
	while (is_starting) {
		is_starting = false;
		for (size_t i = 0; i < n; i++)
			is_starting |= attach_poll(drives[i].ctrl);
		pause_polling();
	}
	for (size_t i = 0; i < n; i++)
		drives[i].err = drives[i].err ?: attach_end(&drives[i]);
}

/* SPDK frees the queue too. */
static void
detach(void *drive)
{
	struct drive *d = drive;

	if (spdk_nvme_detach_async(d->ctrl, &detaching) != 0)
		(void)spdk_nvme_detach(d->ctrl); /* without memory, only the process's end remains */
	free(d);
}

static void
await_detached(void)
{
	while (detaching != NULL && spdk_nvme_detach_poll_async(detaching) == -EAGAIN)
		pause_polling();
	detaching = NULL;
}

/* As spdk_nvme_ctrlr_reset(), which would spin in the thread of each drive. */
static int
reset(void *drive)
{
	struct spdk_nvme_ctrlr *ctrl = ((struct drive *)drive)->ctrl;
	int                     r    = spdk_nvme_ctrlr_disconnect(ctrl);

	if (r != 0)
		return -EIO;
	while (spdk_nvme_ctrlr_process_admin_completions(ctrl) != -ENXIO)
		pause_polling();
	spdk_nvme_ctrlr_reconnect_async(ctrl);
	while ((r = spdk_nvme_ctrlr_reconnect_poll_async(ctrl)) == -EAGAIN)
		pause_polling();
	return r == 0 ? 0 : -EIO;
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
	uint64_t end = now_ms() + timeout_ms;

	for (;;) {
		int r = qpair ? spdk_nvme_qpair_process_completions(qpair, 0)
			      : spdk_nvme_ctrlr_process_admin_completions(ctrl);

		if (c->done)
			return c->status;
		if (r < 0)
			return -EIO;
		if (now_ms() > end)
			return -ETIMEDOUT;
		pause_polling();
	}
}

static int
admin(void *drive, struct nvme_passthru_cmd *cmd)
{
	struct spdk_nvme_ctrlr *ctrl = ((struct drive *)drive)->ctrl;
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
zero(void *drive, uint32_t nsid, uint64_t at_bytes, uint64_t len_bytes)
{
	struct drive        *d  = drive;
	struct spdk_nvme_ns *ns = spdk_nvme_ctrlr_get_ns(d->ctrl, nsid);

	if (d->qpair == NULL)
		d->qpair = spdk_nvme_ctrlr_alloc_io_qpair(d->ctrl, NULL, 0);
	if (ns == NULL || d->qpair == NULL)
		return -EIO;
	return write_zeros(d->ctrl, d->qpair, ns, at_bytes, len_bytes);
}

static const char *
led(void *drive)
{
	struct spdk_pci_device *dev = spdk_nvme_ctrlr_get_pci_device(((struct drive *)drive)->ctrl);
	enum spdk_vmd_led_state state;

	if (dev == NULL || !is_behind_vmd(dev) || spdk_vmd_get_led_state(dev, &state) != 0)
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
	   .find           = find,
	   .attach         = attach,
	   .admin          = admin,
	   .zero           = zero,
	   .reset          = reset,
	   .led            = led,
	   .detach         = detach,
	   .await_detached = await_detached,
};
