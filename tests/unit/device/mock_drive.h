/*
 * A scripted ioctl() below libnvme. It checks each command's fields, answers as a drive would, and
 * fails where a case says so.
 */
#pragma once

#include <linux/fs.h>

#include "device/session.h"
#include "fixture.h"

#define ADDR    "0000:81:00.0"
#define NS_SIZE (8 * MIB)

static struct {
	bool            no_discard; /* the drive refuses a discard */
	bool            other_vendor, intel_smart;
	bool            no_namespace_list;
	uint8_t         fwug, afi;
	unsigned        fail_opcode; /* this command ends with status fail_status */
	unsigned        fail_status;
	unsigned        resets, downloads, commits, discards;
	uint32_t        firmware_bytes;
	pthread_mutex_t lock;
} drive = {.lock = PTHREAD_MUTEX_INITIALIZER};

int ioctl(int fd, unsigned long request, ...);

static void
identify(const struct nvme_passthru_cmd *c)
{
	struct nvme_id_ctrl *ctrl = (void *)(uintptr_t)c->addr;
	struct nvme_id_ns   *ns   = (void *)(uintptr_t)c->addr;
	struct nvme_ns_list *list = (void *)(uintptr_t)c->addr;

	memset((void *)(uintptr_t)c->addr, 0, c->data_len);
	switch (c->cdw10 & 0xff) {
	case NVME_IDENTIFY_CNS_CTRL:
		ctrl->vid  = htole16(drive.other_vendor ? 0x144d : 0x8086);
		ctrl->oacs = htole16(NVME_CTRL_OACS_FORMAT);
		ctrl->nn   = htole32(1);
		ctrl->fwug = drive.fwug;
		memcpy(ctrl->mn, "Fast Drive                              ", sizeof(ctrl->mn));
		memcpy(ctrl->sn, "SN1                 ", sizeof(ctrl->sn));
		memcpy(ctrl->fr, "1.0     ", sizeof(ctrl->fr));
		break;
	case NVME_IDENTIFY_CNS_NS_ACTIVE_LIST:
		list->ns[0] = htole32(1);
		break;
	case NVME_IDENTIFY_CNS_NS:
		assert_int_equal(c->nsid, 1);
		ns->nsze        = htole64(NS_SIZE / 4096);
		ns->flbas       = 0x21; /* block format 17 */
		ns->lbaf[1].ds  = 9;
		ns->lbaf[17].ds = 12;
		break;
	default:
		fail_msg("identify with cns %u", c->cdw10 & 0xff);
	}
}

/* Intel's directory of log pages, and its SMART attributes. */
static void
vendor_log(unsigned id, uint8_t *page)
{
	static const uint8_t attributes[][12] = {
	    {0xad, 0, 0, 97, 0, 1, 1, 2, 2, 3, 3},
	    {0xea, 0, 0, 100, 0, 25, 7, 0, 0, 1, 0xff},
	    {0xf5, 0, 0, 100, 0, 1, 2, 3, 4, 5, 6},
	};

	assert_false(drive.other_vendor);
	if (id == 0xc0) {
		page[404] = drive.intel_smart;
		return;
	}
	assert_true(id == 0xca && drive.intel_smart);
	memcpy(page, attributes, sizeof(attributes));
}

static int
admin(const struct nvme_passthru_cmd *c)
{
	if (c->opcode == drive.fail_opcode)
		return (int)drive.fail_status;
	switch (c->opcode) {
	case nvme_admin_identify:
		if (drive.no_namespace_list && c->cdw10 == NVME_IDENTIFY_CNS_NS_ACTIVE_LIST)
			return NVME_SC_INVALID_FIELD;
		identify(c);
		break;
	case nvme_admin_get_log_page: {
		struct nvme_smart_log *log = (void *)(uintptr_t)c->addr;

		if ((c->cdw10 & 0xff) == NVME_LOG_LID_FW_SLOT) {
			((struct nvme_firmware_slot *)log)->afi = drive.afi;
			break;
		}
		if ((c->cdw10 & 0xff) >= 0xc0) {
			vendor_log(c->cdw10 & 0xff, (uint8_t *)log);
			break;
		}
		assert_int_equal(c->cdw10 & 0xff, NVME_LOG_LID_SMART);
		memset(log, 0, sizeof(*log));
		log->temperature[0]   = 0x2c; /* 300 K */
		log->temperature[1]   = 1;
		log->power_cycles[1]  = 1;
		log->percent_used     = 7;
		log->critical_warning = NVME_SMART_CRIT_SPARE;
		break;
	}
	case nvme_admin_fw_download:
		assert_int_equal(c->cdw11 * 4, drive.firmware_bytes);
		drive.firmware_bytes += (c->cdw10 + 1) * 4;
		drive.downloads++;
		break;
	case nvme_admin_fw_commit:
		assert_int_equal(c->cdw10 >> 3 & 7, NVME_FW_COMMIT_CA_REPLACE_AND_ACTIVATE);
		drive.commits++;
		break;
	default:
		return NVME_SC_INVALID_OPCODE;
	}
	return 0;
}

int
ioctl(int fd, unsigned long request, ...)
{
	va_list ap;
	void   *arg;
	int     r = 0;

	va_start(ap, request);
	arg = va_arg(ap, void *);
	va_end(ap);
	assert_int_equal(pthread_mutex_lock(&drive.lock), 0);
	switch (request) {
	case NVME_IOCTL_ADMIN_CMD:
	case NVME_IOCTL_ADMIN64_CMD:
		/* a controller whose file is not empty is broken */
		r = lseek(fd, 0, SEEK_END) > 0 ? NVME_SC_INTERNAL : admin(arg);
		break;
	case NVME_IOCTL_RESET:
		drive.resets++;
		break;
	case BLKGETSIZE64:
		*(uint64_t *)arg = NS_SIZE;
		break;
	case BLKDISCARD:
		drive.discards++;
		errno = EIO;
		r     = drive.no_discard ? -1 : 0;
		break;
	default:
		errno = ENOTTY;
		r     = -1;
	}
	assert_int_equal(pthread_mutex_unlock(&drive.lock), 0);
	return r;
}

static void
reset_drive(void)
{
	drive.no_discard   = false;
	drive.other_vendor = drive.intel_smart = drive.no_namespace_list = false;
	drive.fwug = drive.afi = 0;
	drive.fail_opcode = drive.fail_status = 0;
	drive.resets = drive.downloads = drive.commits = drive.discards = drive.firmware_bytes = 0;
}
