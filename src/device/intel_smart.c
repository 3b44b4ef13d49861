/*
 * Reads Intel's vendor log page, whose layout is in SPDK's nvme_intel.h. A drive is asked for it
 * only if its directory of log pages lists it, as SPDK does.
 */
#include "intel_smart.h"

#include "common/little_endian.h"

#define LOG_DIRECTORY 0xc0
#define LOG_SMART     0xca
#define ATTRIBUTES    13

enum attribute_code {
	PROGRAM_FAILS          = 0xab,
	ERASE_FAILS            = 0xac,
	WEAR_LEVELING          = 0xad,
	END_TO_END_ERRORS      = 0xb8,
	CRC_ERRORS             = 0xc7,
	MEDIA_WEAR             = 0xe2,
	HOST_READS             = 0xe3,
	WORKLOAD_TIMER         = 0xe4,
	THERMAL_THROTTLE       = 0xea,
	RETRY_BUFFER_OVERFLOWS = 0xf0,
	PLL_LOCK_LOSSES        = 0xf3,
	NAND_WRITTEN           = 0xf4,
	HOST_WRITTEN           = 0xf5,
};

struct attribute {
	uint8_t code;
	uint8_t reserved1[2];
	uint8_t normalized;
	uint8_t reserved4;
	uint8_t raw[6];
	uint8_t reserved11;
};

struct directory_entry {
	uint8_t length; /* 0: the drive lacks this page */
	uint8_t reserved;
};

static void
set_attribute(const struct attribute *a, struct pbin_nvme_health *h)
{
	int64_t raw = (int64_t)le_get(a->raw, sizeof(a->raw));

	switch (a->code) {
	case PROGRAM_FAILS:
		h->program_fail_cnt_norm = a->normalized;
		h->program_fail_cnt_raw  = raw;
		break;
	case ERASE_FAILS:
		h->erase_fail_cnt_norm = a->normalized;
		h->erase_fail_cnt_raw  = raw;
		break;
	case WEAR_LEVELING:
		h->wear_leveling_cnt_norm = a->normalized;
		h->wear_leveling_cnt_min  = (int64_t)le_get(&a->raw[0], 2);
		h->wear_leveling_cnt_max  = (int64_t)le_get(&a->raw[2], 2);
		h->wear_leveling_cnt_avg  = (int64_t)le_get(&a->raw[4], 2);
		break;
	case END_TO_END_ERRORS:
		h->endtoend_err_cnt_raw = raw;
		break;
	case CRC_ERRORS:
		h->crc_err_cnt_raw = raw;
		break;
	case MEDIA_WEAR:
		h->media_wear_raw = raw;
		break;
	case HOST_READS:
		h->host_reads_raw = raw;
		break;
	case WORKLOAD_TIMER:
		h->workload_timer_raw = raw;
		break;
	case THERMAL_THROTTLE:
		h->thermal_throttle_status    = a->raw[0];
		h->thermal_throttle_event_cnt = (int64_t)le_get(&a->raw[1], 4);
		break;
	case RETRY_BUFFER_OVERFLOWS:
		h->retry_buffer_overflow_cnt = raw;
		break;
	case PLL_LOCK_LOSSES:
		h->pll_lock_loss_cnt = raw;
		break;
	case NAND_WRITTEN:
		h->nand_bytes_written = raw;
		break;
	case HOST_WRITTEN:
		h->host_bytes_written = raw;
		break;
	default:
		break;
	}
}

void
dev_intel_smart_read(const struct dev_session *s, struct pbin_nvme_health *health)
{
	struct directory_entry directory[256]         = {0};
	struct attribute       attributes[ATTRIBUTES] = {0};

	if (dev_vendor_log(s, LOG_DIRECTORY, directory, sizeof(directory)) != 0 ||
	    directory[LOG_SMART].length == 0 ||
	    dev_vendor_log(s, LOG_SMART, attributes, sizeof(attributes)) != 0)
		return;
	for (size_t i = 0; i < ATTRIBUTES; i++)
		set_attribute(&attributes[i], health);
}
