/* The public struct of a drive's health. dmg prints the message, so no golden case reads the struct. */
#include "control/control_private.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Gives each figure the number of its field. */
static void
number_fields(Ctl__BioHealthResp *m)
{
	for (unsigned i = 0; i < m->base.descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &m->base.descriptor->fields[i];
		void                           *value = (char *)m + field->offset;

		if (field->type == PROTOBUF_C_TYPE_UINT32)
			*(uint32_t *)value = field->id;
		else if (field->type == PROTOBUF_C_TYPE_UINT64)
			*(uint64_t *)value = field->id;
		else if (field->type == PROTOBUF_C_TYPE_FLOAT)
			*(float *)value = (float)field->id;
	}
}

static const struct daosctl_nvme_health *
exported(struct ctl_arena *memory, Ctl__BioHealthResp *m)
{
	Ctl__NvmeController        drive = CTL__NVME_CONTROLLER__INIT;
	struct daosctl_nvme_device device;

	drive.health_stats = m;
	ctl_take_nvme_device(memory, &drive, &device);
	assert_int_equal(ctl_arena_error(memory), 0);
	return device.health;
}

static void
test_each_figure_has_its_member(void **state)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	Ctl__BioHealthResp                           m      = CTL__BIO_HEALTH_RESP__INIT;
	const struct daosctl_nvme_health            *h;

	assert_int_equal(ctl_arena_new(&memory), 0);
	assert_null(exported(memory, NULL));
	number_fields(&m);
	h = exported(memory, &m);
	assert_int_equal(h->timestamp, 3);
	assert_int_equal(h->warn_temp_minutes, 5);
	assert_int_equal(h->crit_temp_minutes, 6);
	assert_int_equal(h->ctrl_busy_minutes, 7);
	assert_int_equal(h->power_cycles, 8);
	assert_int_equal(h->power_on_hours, 9);
	assert_int_equal(h->unsafe_shutdowns, 10);
	assert_int_equal(h->media_errs, 11);
	assert_int_equal(h->err_log_entries, 12);
	assert_int_equal(h->bio_read_errs, 13);
	assert_int_equal(h->bio_write_errs, 14);
	assert_int_equal(h->bio_unmap_errs, 15);
	assert_int_equal(h->checksum_errs, 16);
	assert_int_equal(h->temperature_k, 17);
	assert_int_equal(h->program_fail_norm, 27);
	assert_int_equal(h->program_fail_raw, 28);
	assert_int_equal(h->erase_fail_norm, 29);
	assert_int_equal(h->erase_fail_raw, 30);
	assert_int_equal(h->wear_norm, 31);
	assert_int_equal(h->wear_min, 32);
	assert_int_equal(h->wear_max, 33);
	assert_int_equal(h->wear_avg, 34);
	assert_int_equal(h->endtoend_err_raw, 35);
	assert_int_equal(h->crc_err_raw, 36);
	assert_int_equal(h->media_wear_raw, 37);
	assert_int_equal(h->host_reads_raw, 38);
	assert_int_equal(h->workload_timer_raw, 39);
	assert_int_equal(h->thermal_throttle_status, 40);
	assert_int_equal(h->thermal_throttle_events, 41);
	assert_int_equal(h->retry_buffer_overflows, 42);
	assert_int_equal(h->pll_lock_losses, 43);
	assert_int_equal(h->nand_bytes_written, 44);
	assert_int_equal(h->host_bytes_written, 45);
	assert_int_equal(h->cluster_size, 46);
	assert_int_equal(h->meta_wal_size, 47);
	assert_int_equal(h->rdb_wal_size, 48);
	assert_int_equal(h->link_port, 49);
	assert_int_equal(h->link_max_speed, 50);
	assert_int_equal(h->link_max_width, 51);
	assert_int_equal(h->link_neg_speed, 52);
	assert_int_equal(h->link_neg_width, 53);
}

static void
test_each_warning_has_its_member(void **state)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;

	assert_int_equal(ctl_arena_new(&memory), 0);
	for (int i = 0; i < 5; i++) {
		Ctl__BioHealthResp                m = CTL__BIO_HEALTH_RESP__INIT;
		const struct daosctl_nvme_health *h;

		m.temp_warn            = i == 0;
		m.avail_spare_warn     = i == 1;
		m.dev_reliability_warn = i == 2;
		m.read_only_warn       = i == 3;
		m.volatile_mem_warn    = i == 4;
		h                      = exported(memory, &m);
		assert_int_equal(h->temp_warn, i == 0);
		assert_int_equal(h->avail_spare_warn, i == 1);
		assert_int_equal(h->dev_reliability_warn, i == 2);
		assert_int_equal(h->read_only_warn, i == 3);
		assert_int_equal(h->volatile_mem_warn, i == 4);
	}
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_each_figure_has_its_member),
	    cmocka_unit_test(test_each_warning_has_its_member),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
