/*
 * One thread polls the registers of all controllers, and executes their commands. Bus addresses are
 * this process's own. The drive's contents and its firmware revision are files below LAB.
 */
#include "controller.h"

#include <fcntl.h>
#include <pthread.h>
#include <spdk/nvme_spec.h>
#include <spdk/string.h>
#include <spdk/util.h>
#include <stdatomic.h>
#include <sys/time.h>

#include "lab.h"

#define CONTROLLERS_MAX 64
#define QUEUES          4
#define PAGE_BYTES      4096
#define BLOCK_SHIFT     12
#define TRANSFER_MAX    (128 * 1024)
#define DOORBELLS_AT    0x1000
#define PENDING         (-1) /* as a status: the command stays at the head of its queue */
#define NO_ANSWER       (-2)

struct queue {
	struct spdk_nvme_cmd *commands;
	struct spdk_nvme_cpl *completions;
	uint32_t              size, head;
	uint32_t              completions_size, tail;
	bool                  phase;
};

struct controller {
	char                                 address[32];
	volatile struct spdk_nvme_registers *registers;
	struct queue                         queues[QUEUES];
	struct lab_step                      step;
	bool                                 is_dead;
	char                                 downloaded[9]; /* an image begins with its revision */
	bool                                 is_committed;
};

static struct controller controllers[CONTROLLERS_MAX];
static _Atomic size_t    n_controllers;
static uint8_t           data[TRANSFER_MAX]; /* of the current command */

static char *
drive_file(const struct controller *c, const char *name, char *path)
{
	return lab_path(path, LAB "/drives/%s/%s", c->address, name);
}

static volatile uint32_t *
doorbell(const struct controller *c, unsigned queue)
{
	return (volatile uint32_t *)((uintptr_t)c->registers + DOORBELLS_AT) + 2 * (size_t)queue;
}

/* Copies between `data` and the pages that the command names. */
static void
transfer(const struct spdk_nvme_cmd *cmd, size_t len, bool to_host)
{
	const uint64_t *list = (const uint64_t *)cmd->dptr.prp.prp2;
	uint64_t        page = cmd->dptr.prp.prp1;

	if (len > sizeof(data))
		abort();
	for (size_t done = 0, i = 0; done < len; i++) {
		size_t n = spdk_min(len - done, PAGE_BYTES - page % PAGE_BYTES);

		memcpy(to_host ? (void *)page : data + done, to_host ? data + done : (void *)page,
		       n);
		done += n;
		if (done < len)
			page = i == 0 && len - done <= PAGE_BYTES ? cmd->dptr.prp.prp2 : list[i];
	}
}

/* ---- commands ---- */

static void
describe_controller(const struct controller *c, struct spdk_nvme_ctrlr_data *id)
{
	char path[PATH_BYTES], text[32];

	spdk_strcpy_pad(id->mn, "EMULATED", sizeof(id->mn), ' ');
	spdk_strcpy_pad(id->sn, lab_read(drive_file(c, "serial", path), text, sizeof(text)),
			sizeof(id->sn), ' ');
	spdk_strcpy_pad(id->fr, lab_read(drive_file(c, "firmware", path), text, sizeof(text)),
			sizeof(id->fr), ' ');
	id->vid     = 0x1234;
	id->ver.raw = c->registers->vs.raw;
	id->mdts    = 5;
	id->nn      = 1;
	id->rtd3e   = 600 * 1000 * 1000; /* SPDK waits this long for a shutdown */
}

static int
identify(const struct controller *c, const struct spdk_nvme_cmd *cmd)
{
	struct spdk_nvme_ns_data *ns = (void *)data;
	char                      path[PATH_BYTES];
	struct stat               media;

	memset(data, 0, PAGE_BYTES);
	switch (cmd->cdw10 & 0xff) {
	case SPDK_NVME_IDENTIFY_CTRLR:
		describe_controller(c, (void *)data);
		break;
	case SPDK_NVME_IDENTIFY_ACTIVE_NS_LIST:
		data[0] = cmd->nsid == 0;
		break;
	case SPDK_NVME_IDENTIFY_NS:
		if (stat(drive_file(c, "media", path), &media) != 0)
			return SPDK_NVME_SC_INTERNAL_DEVICE_ERROR;
		ns->nsze = ns->ncap = (uint64_t)media.st_size >> BLOCK_SHIFT;
		ns->lbaf[0].lbads   = BLOCK_SHIFT;
		break;
	case SPDK_NVME_IDENTIFY_NS_ID_DESCRIPTOR_LIST:
		break;
	default:
		return SPDK_NVME_SC_INVALID_FIELD;
	}
	transfer(cmd, PAGE_BYTES, true);
	return 0;
}

static int
get_log(const struct spdk_nvme_cmd *cmd)
{
	size_t len = ((size_t)(cmd->cdw10 >> 16) + 1) * 4;

	memset(data, 0, sizeof(data));
	if ((cmd->cdw10 & 0xff) == SPDK_NVME_LOG_HEALTH_INFORMATION)
		((struct spdk_nvme_health_information_page *)data)->temperature = 300;
	transfer(cmd, len, true);
	return 0;
}

/* SPDK gives a submission queue the completion queue of the same number. */
static int
create_queue(struct controller *c, const struct spdk_nvme_cmd *cmd)
{
	unsigned      number = cmd->cdw10 & 0xffff;
	uint32_t      size   = (cmd->cdw10 >> 16) + 1;
	struct queue *q      = &c->queues[number % QUEUES];

	if (number == 0 || number >= QUEUES)
		return SPDK_NVME_SC_INVALID_FIELD;
	if (cmd->opc == SPDK_NVME_OPC_CREATE_IO_CQ) {
		*q = (struct queue){.completions      = (void *)cmd->dptr.prp.prp1,
				    .completions_size = size,
				    .phase            = true};
		return 0;
	}
	*doorbell(c, number) = 0;
	q->commands          = (void *)cmd->dptr.prp.prp1;
	q->size              = size;
	lab_record("queue", c->address);
	return 0;
}

static int
commit_firmware(struct controller *c)
{
	struct itimerval alarm;

	if (!lab_step_poll(&c->step, "commit", c->address))
		return PENDING;
	if (getitimer(ITIMER_REAL, &alarm) != 0 || timerisset(&alarm.it_value))
		lab_record("time-limit", c->address);
	c->is_committed = true;
	return 0;
}

static int
execute_admin(struct controller *c, const struct spdk_nvme_cmd *cmd, uint32_t *result)
{
	switch (cmd->opc) {
	case SPDK_NVME_OPC_IDENTIFY:
		return identify(c, cmd);
	case SPDK_NVME_OPC_GET_LOG_PAGE:
		return get_log(cmd);
	case SPDK_NVME_OPC_SET_FEATURES:
	case SPDK_NVME_OPC_GET_FEATURES:
		if ((cmd->cdw10 & 0xff) == SPDK_NVME_FEAT_NUMBER_OF_QUEUES)
			*result = (QUEUES - 2) << 16 | (QUEUES - 2);
		return 0;
	case SPDK_NVME_OPC_ASYNC_EVENT_REQUEST:
		return NO_ANSWER;
	case SPDK_NVME_OPC_CREATE_IO_CQ:
	case SPDK_NVME_OPC_CREATE_IO_SQ:
		return create_queue(c, cmd);
	case SPDK_NVME_OPC_DELETE_IO_SQ:
	case SPDK_NVME_OPC_DELETE_IO_CQ:
		c->queues[(cmd->cdw10 & 0xffff) % QUEUES].commands = NULL;
		return 0;
	case SPDK_NVME_OPC_FIRMWARE_IMAGE_DOWNLOAD:
		transfer(cmd, ((size_t)cmd->cdw10 + 1) * 4, false);
		if (cmd->cdw11 == 0)
			memcpy(c->downloaded, data, sizeof(c->downloaded) - 1);
		return 0;
	case SPDK_NVME_OPC_FIRMWARE_COMMIT:
		return commit_firmware(c);
	default:
		return SPDK_NVME_SC_INVALID_OPCODE;
	}
}

static int
write_file(const struct controller *c, const char *name, const void *bytes, size_t len, off_t at)
{
	char path[PATH_BYTES];
	int  fd = open(drive_file(c, name, path), O_WRONLY | O_CLOEXEC);
	bool ok = fd >= 0 && pwrite(fd, bytes, len, at) == (ssize_t)len;

	if (fd >= 0)
		(void)close(fd);
	return ok ? 0 : SPDK_NVME_SC_INTERNAL_DEVICE_ERROR;
}

static int
execute_io(const struct controller *c, const struct spdk_nvme_cmd *cmd)
{
	size_t   len   = ((size_t)(cmd->cdw12 & 0xffff) + 1) << BLOCK_SHIFT;
	uint64_t block = (uint64_t)cmd->cdw11 << 32 | cmd->cdw10;

	if (cmd->opc != SPDK_NVME_OPC_WRITE)
		return SPDK_NVME_SC_INVALID_OPCODE;
	transfer(cmd, len, false);
	return write_file(c, "media", data, len, (off_t)(block << BLOCK_SHIFT));
}

/* ---- queues and registers ---- */

static void
complete(struct queue *q, struct spdk_nvme_cpl answer)
{
	struct spdk_nvme_cpl *slot = &q->completions[q->tail];

	answer.status.p = !q->phase;
	*slot           = answer;
	answer.status.p = q->phase;
	__atomic_store_n(&slot->status_raw, answer.status_raw, __ATOMIC_RELEASE);
	q->tail = (q->tail + 1) % q->completions_size;
	q->phase ^= q->tail == 0;
}

static void
poll_queue(struct controller *c, uint16_t number)
{
	struct queue *q = &c->queues[number];

	while (q->commands != NULL &&
	       q->head != __atomic_load_n(doorbell(c, number), __ATOMIC_ACQUIRE)) {
		struct spdk_nvme_cmd cmd    = q->commands[q->head];
		uint32_t             result = 0;
		int status = number == 0 ? execute_admin(c, &cmd, &result) : execute_io(c, &cmd);

		if (status == PENDING)
			return;
		q->head = (q->head + 1) % q->size;
		if (status != NO_ANSWER)
			complete(q, (struct spdk_nvme_cpl){.cdw0      = result,
							   .sqhd      = (uint16_t)q->head,
							   .sqid      = number,
							   .cid       = cmd.cid,
							   .status.sc = (uint8_t)status});
	}
}

static void
enable(struct controller *c)
{
	volatile struct spdk_nvme_registers *r = c->registers;

	if (c->is_committed)
		(void)write_file(c, "firmware", c->downloaded, sizeof(c->downloaded) - 1, 0);
	c->is_committed = false;
	memset(c->queues, 0, sizeof(c->queues));
	*doorbell(c, 0) = 0;
	c->queues[0]    = (struct queue){.commands         = (void *)r->asq,
					 .completions      = (void *)r->acq,
					 .size             = r->aqa.bits.asqs + 1U,
					 .completions_size = r->aqa.bits.acqs + 1U,
					 .phase            = true};
	atomic_thread_fence(memory_order_release);
	r->csts.bits.rdy = 1;
}

static void
poll_controller(struct controller *c)
{
	volatile struct spdk_nvme_registers *r  = c->registers;
	union spdk_nvme_cc_register          cc = {.raw = r->cc.raw};

	if (!cc.bits.en) {
		r->csts.raw = 0;
	} else if (cc.bits.shn != 0) {
		if (r->csts.bits.shst != SPDK_NVME_SHST_COMPLETE &&
		    (c->is_dead || lab_step_poll(&c->step, "shutdown", c->address)))
			r->csts.bits.shst = SPDK_NVME_SHST_COMPLETE;
	} else if (!r->csts.bits.rdy) {
		if (!c->is_dead && lab_step_poll(&c->step, "start", c->address))
			enable(c);
	} else {
		for (uint16_t number = 0; number < QUEUES; number++)
			poll_queue(c, number);
	}
}

static void *
run_controllers(void *unused)
{
	for (;; lab_pause())
		for (size_t i = 0; i < n_controllers; i++)
			poll_controller(&controllers[i]);
	return NULL;
}

void
controller_start(const char *address, void *registers)
{
	struct controller *c = &controllers[n_controllers];
	char               path[PATH_BYTES];
	pthread_t          thread;

	if (n_controllers == CONTROLLERS_MAX)
		abort();
	(void)snprintf(c->address, sizeof(c->address), "%s", address);
	c->is_dead                  = access(drive_file(c, "dead", path), F_OK) == 0;
	c->registers                = registers;
	c->registers->vs.raw        = SPDK_NVME_VERSION(1, 4, 0);
	c->registers->cap.bits.mqes = 255;
	c->registers->cap.bits.css  = SPDK_NVME_CAP_CSS_NVM;
	c->registers->cap.bits.to   = c->is_dead ? 1 : 255; /* in half seconds */
	if (n_controllers++ == 0 && pthread_create(&thread, NULL, run_controllers, NULL) != 0)
		abort();
}
