/* Structs and their JSON: names of the protocol, tolerance for what is unknown, refusal of the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "alloc_fault.h"
#include "common/str.h"
#include "pbin/codec_private.h"
#include "pbin/envelope.h"
#include "pbin/messages.h"

static void
assert_json(const struct pbin_message *m, const void *data, const char *want)
{
	_cleanup_(freep) char *text = NULL;

	assert_int_equal(pbin_encode(m, data, &text), 0);
	assert_string_equal(text, want);
}

static void
requests_have_the_names_of_the_protocol(void **state)
{
	struct pbin_ramdisk        ram    = {.size_gib = 6, .numa_node = 1};
	struct pbin_scm_format_req format = {
	    .forwarded = true, .mountpoint = TEXT("/mnt/daos"), .owner_uid = 5, .ramdisk = &ram};
	struct pbin_scm_prepare_req prepare = {.namespaces_per_socket = 2};

	assert_json(
	    &PBIN_SCM_FORMAT_REQ, &format,
	    "{\"Forwarded\":true,\"Force\":false,\"Mountpoint\":\"/mnt/daos\",\"OwnerUID\":5,"
	    "\"OwnerGID\":0,\"Ramdisk\":{\"Size\":6,\"NUMANode\":1,\"DisableHugepages\":false},"
	    "\"Dcpm\":null}");
	assert_json(
	    &PBIN_SCM_PREPARE_REQ, &prepare,
	    "{\"Forwarded\":false,\"Reset\":false,\"NrNamespacesPerSocket\":2,\"SocketID\":null}");
	prepare.socket_id = (struct pbin_opt_int){.set = true};
	assert_json(
	    &PBIN_SCM_PREPARE_REQ, &prepare,
	    "{\"Forwarded\":false,\"Reset\":false,\"NrNamespacesPerSocket\":2,\"SocketID\":0}");
}

static void
roles_are_words(void **state)
{
	static const struct {
		uint32_t    bits;
		const char *text;
	} rows[] = {{0, "NA"}, {1, "data"}, {3, "data,meta"}, {7, "data,meta,wal"}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_bdev_format_req req = {.properties.roles = rows[i].bits}, back;
		_cleanup_(freep) char *want = str_format("\"DeviceRoles\":\"%s\"", rows[i].text);
		_cleanup_(freep) char *text = NULL;

		assert_int_equal(pbin_encode(&PBIN_BDEV_FORMAT_REQ, &req, &text), 0);
		assert_non_null(strstr(text, want));
		assert_int_equal(
		    pbin_decode(&PBIN_BDEV_FORMAT_REQ, text, strlen(text), &back, NULL), 0);
		assert_int_equal(back.properties.roles, rows[i].bits);
		pbin_fini(&PBIN_BDEV_FORMAT_REQ, &back);
	}
}

static const char scan[] =
    "{\"Controllers\":[{\"info\":\"\",\"model\":\"QEMU NVMe Ctrl\",\"pci_addr\":\"0000:00:04.0\","
    "\"socket_id\":-1,\"health_stats\":{\"temperature\":323,\"temp_warn\":true,"
    "\"link_max_speed\":8e9,\"later\":[1]},\"namespaces\":[{\"id\":1,\"size\":1099511627776}],"
    "\"smd_devices\":null,\"dev_state\":\"NORMAL\"}],\"VMDEnabled\":false,\"New\":{}}";

static void
answers_are_read_and_released(void **state)
{
	struct pbin_bdev_scan_resp resp;
	struct fault               f = FAULT_INIT;

	assert_int_equal(pbin_decode(&PBIN_BDEV_SCAN_RESP, scan, strlen(scan), &resp, &f), 0);
	assert_int_equal(resp.ctrlrs.n, 1);
	assert_string_equal(resp.ctrlrs.v[0].model, "QEMU NVMe Ctrl");
	assert_int_equal(resp.ctrlrs.v[0].socket_id, -1);
	assert_true(resp.ctrlrs.v[0].health->temp_warn);
	assert_true(resp.ctrlrs.v[0].health->link_max_speed > 7e9);
	assert_int_equal(resp.ctrlrs.v[0].namespaces.v[0].size, 1099511627776);
	assert_null(resp.ctrlrs.v[0].serial);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	assert_int_equal(resp.ctrlrs.n, 0);
}

static void
maps_keep_their_names(void **state)
{
	static const char text[] =
	    "{\"DeviceResponses\":{\"0000:81:00.0\":{\"Formatted\":true,\"Error\":null},"
	    "\"0000:82:00.0\":{\"Formatted\":false,\"Error\":{\"Domain\":\"bdev\",\"Code\":302,"
	    "\"Description\":\"no\",\"Reason\":\"\",\"Resolution\":\"\"}}}}";
	struct pbin_bdev_format_resp resp;

	assert_int_equal(pbin_decode(&PBIN_BDEV_FORMAT_RESP, text, strlen(text), &resp, NULL), 0);
	assert_int_equal(resp.devices.n, 2);
	assert_string_equal(resp.devices.v[1].device, "0000:82:00.0");
	assert_int_equal(resp.devices.v[1].error->code, 302);
	assert_json(&PBIN_BDEV_FORMAT_RESP, &resp, text);
	pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
}

static void
what_is_wrong_is_named(void **state)
{
	static const struct {
		const char *text;
		const char *says;
	} rows[] = {
	    {"", "not JSON"},
	    {"[]", "is not a JSON object"},
	    {"{\"VMDEnabled\":1}", "VMDEnabled"},
	    {"{\"Controllers\":{}}", "Controllers"},
	    {"{\"Controllers\":[7]}", "controller is not"},
	    {"{\"Controllers\":[{\"model\":\"a\",\"socket_id\":\"0\"}]}", "socket_id"},
	    {"{\"Controllers\":[{\"model\":\"a\"},{\"health_stats\":{\"power_cycles\":true}}]}",
	     "power_cycles"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_bdev_scan_resp resp;
		struct fault               f = FAULT_INIT;

		assert_int_equal(pbin_decode(&PBIN_BDEV_SCAN_RESP, rows[i].text,
					     strlen(rows[i].text), &resp, &f),
				 -EBADMSG);
		assert_non_null(strstr(f.description, rows[i].says));
		assert_null(resp.ctrlrs.v);
	}
}

/* The text is parsed beforehand: jansson's scanner does not survive a failing allocation. */
static void
running_out_of_memory_is_an_error(void **state)
{
	json_t *j;
	long    n = 0;

	if (!alloc_fault_works())
		skip();
	j = json_loads(scan, 0, NULL);
	assert_non_null(j);
	do {
		struct pbin_bdev_scan_resp resp;
		int                        r;

		alloc_fault_begin(++n);
		r = pbin_from_json(&PBIN_BDEV_SCAN_RESP, j, &resp, NULL);
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
		assert_int_equal(alloc_fault_end(), 0);
		assert_true(r == 0 || r == -ENOMEM);
		assert_true(r == 0 || alloc_fault_happened());
	} while (alloc_fault_happened());
	json_decref(j);
}

static void
an_answer_keeps_marks_apart_from_text(void **state)
{
	static const char bare_nul[] = "{\"Error\":{\"Description\":\"a\\u0000\\u00a0\"}}";
	_cleanup_(freep) char     *text = NULL;
	struct fault               sent = FAULT_INIT, got = FAULT_INIT;
	struct pbin_bdev_scan_resp resp;

	marks_enable(true);
	(void)fault_plain(&sent, -EIO, "a\xef\xb7\x91\xc2\x91; " MARK_FIX CMD("lsblk"));
	assert_int_equal(pbin_write_response(&PBIN_BDEV_SCAN_RESP, NULL, &sent, &text), 0);
	assert_int_equal(pbin_read_response(text, strlen(text), &PBIN_BDEV_SCAN_RESP, &resp, &got),
			 -EREMOTEIO);
	assert_string_equal(got.description, "a\xef\xb7\x91\xc2\x91; " MARK_FIX CMD("lsblk"));
	assert_int_equal(
	    pbin_read_response(bare_nul, strlen(bare_nul), &PBIN_BDEV_SCAN_RESP, &resp, NULL),
	    -EBADMSG);
	marks_enable(false);
}

static int
read_counter(const char *json, uint64_t *ret)
{
	_cleanup_(freep) char *text =
	    str_format("{\"Payload\":{\"serial\":\"\\\"18446744073709551615\","
		       "\"unknown\":18446744073709551615,\"health_stats\":{\"media_errs\":%s}}}",
		       json);
	struct pbin_nvme_ctrlr drive;
	int r = pbin_read_response(text, strlen(text), &PBIN_NVME_CTRLR, &drive, NULL);

	if (r < 0)
		return r;
	assert_string_equal(drive.serial, "\"18446744073709551615");
	*ret = (uint64_t)drive.health->media_errs;
	pbin_fini(&PBIN_NVME_CTRLR, &drive);
	return 0;
}

static void
counters_have_64_bits(void **state)
{
	uint64_t value = 0;

	assert_int_equal(read_counter("9223372036854775807", &value), 0);
	assert_int_equal(value, INT64_MAX);
	assert_int_equal(read_counter("9223372036854775808", &value), 0);
	assert_int_equal(value, 1ULL << 63);
	assert_int_equal(read_counter("18446744073709551615", &value), 0);
	assert_int_equal(value, UINT64_MAX);
	assert_int_equal(read_counter("18446744073709551616", &value), -EBADMSG);
	assert_int_equal(read_counter("\"7\"", &value), -EBADMSG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(requests_have_the_names_of_the_protocol),
	    cmocka_unit_test(roles_are_words),
	    cmocka_unit_test(answers_are_read_and_released),
	    cmocka_unit_test(maps_keep_their_names),
	    cmocka_unit_test(what_is_wrong_is_named),
	    cmocka_unit_test(an_answer_keeps_marks_apart_from_text),
	    cmocka_unit_test(running_out_of_memory_is_an_error),
	    cmocka_unit_test(counters_have_64_bits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
