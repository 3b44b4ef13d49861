/* The list of revoked certificates: its text, its changes, merging, and credentials. */
#include "security/revocation.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "certs.h"
#include "common/fs.h"
#include "config/transport.h"

#define KEY_A "FFEEDDCCBBAA99887766554433221100"
#define KEY_B "00112233445566778899AABBCCDDEEFF"

#define LIST(name) _cleanup_(sec_revocations_fini) struct sec_revocations name = {0}

/* Returns the number of entries that have changed. */
static size_t
change(struct sec_revocations *l, const char *serial, const char *key_id, bool undo,
       uint64_t now_ms)
{
	struct sec_revocation e;
	LIST(changes);
	LIST(news);

	assert_int_equal(sec_revocation_init(&e, serial, key_id, "a\tb\n", "admin"), 0);
	assert_int_equal(
	    sec_revocations_plan(l, &(struct sec_revocations){{&e, 1, 1}}, undo, now_ms, &changes),
	    0);
	assert_int_equal(sec_revocations_merge(l, &changes, &news), 0);
	assert_int_equal(news.entries.n, changes.entries.n);
	return news.entries.n;
}

/* Through the text form, as between hosts. */
static int
send_list(const struct sec_revocations *from, struct sec_revocations *to)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	LIST(received);
	LIST(news);

	sec_revocations_format(from, &text);
	assert_true(text.len < 4 * MIB - KIB);
	assert_int_equal(sec_revocations_parse(text.s, text.len, &received), 0);
	return sec_revocations_merge(to, &received, &news);
}

static void
test_serial_numbers_have_one_form(void **state)
{
	static const char *const good[][2] = {
	    {"a1b", "0A1B"}, {"0x000A1B", "0A1B"}, {"0a:1B", "0A1B"}, {"0", "00"}};
	static const char *const bad[] = {
	    "", "0x", ":", "-1", "1 ", "alice", ("1" KEY_A "00000000")};
	char serial[SEC_SERIAL_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
		assert_int_equal(sec_serial_parse(good[i][0], serial), 0);
		assert_string_equal(serial, good[i][1]);
	}
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_int_equal(sec_serial_parse(bad[i], serial), -EINVAL);
}

static void
test_the_stored_form_is_read(void **state)
{
	_cleanup_(freep) char *path = str_format("%s/../stored/revoked-1", getenv("TEST_DATA_DIR"));
	_cleanup_(freep) char *file = NULL;
	_cleanup_(strbuf_fini) struct strbuf again = STRBUF_INIT;
	const char                          *text;
	LIST(l);

	assert_int_equal(fs_read_file(path, MIB, &file, NULL), 0);
	text = strchr(file, '\n') + 1;
	assert_int_equal(sec_revocations_parse(text, strlen(text), &l), 0);
	assert_true(sec_revocations_cover(&l, "0A1B", KEY_B));
	assert_true(sec_revocations_cover(&l, "04", KEY_A));
	assert_false(sec_revocations_cover(&l, "02", KEY_B));
	assert_false(sec_revocations_cover(&l, "03", KEY_B)); /* the same number at another CA */
	sec_revocations_format(&l, &again);
	assert_string_equal(again.s, text);
}

static void
test_a_damaged_line_costs_no_other(void **state)
{
	static const char text[] =
	    "1\trevoked\t01\t\t\t\tlater field\nnoise\n1\tmaybe\t02\t\t\t\n"
	    "1\trevoked\t03\tABC\t\t\n1\trevoked\t04\t\t\t\n1\trevoked\t05\t\t\t";
	LIST(l);

	assert_int_equal(sec_revocations_parse(text, strlen(text), &l), -EBADMSG);
	assert_int_equal(l.entries.n, 2);
	assert_true(sec_revocations_cover(&l, "01", "") && sec_revocations_cover(&l, "04", ""));
}

static void
test_an_undo_finds_the_entry_by_file_or_by_number(void **state)
{
	LIST(l);

	assert_int_equal(change(&l, "01", KEY_A, false, 10), 1);
	assert_int_equal(change(&l, "01", KEY_A, false, 11), 0);
	assert_int_equal(change(&l, "01", "", true, 12), 1);
	assert_int_equal(change(&l, "01", "", true, 13), 0);
	assert_int_equal(change(&l, "01", "", false, 14), 1);
	assert_int_equal(change(&l, "01", KEY_A, false, 15), 1);
	assert_int_equal(change(&l, "01", KEY_A, true, 16), 2);
	assert_false(sec_revocations_cover(&l, "01", KEY_A));
}

static void
test_the_later_change_wins_in_any_order_and_with_any_clock(void **state)
{
	LIST(host);
	LIST(backup);

	change(&host, "01", KEY_A, false, 1000);
	change(&host, "02", KEY_B, false, 1000);
	assert_int_equal(send_list(&host, &backup), 0);
	change(&host, "01", KEY_A, true, 5);
	change(&host, "03", "", false, 5);
	change(&backup, "04", "", false, 2000);
	assert_int_not_equal(sec_revocations_digest(&host), sec_revocations_digest(&backup));
	assert_int_equal(send_list(&backup, &host), 0);
	assert_int_equal(send_list(&host, &backup), 0);
	assert_int_equal(sec_revocations_digest(&host), sec_revocations_digest(&backup));
	assert_false(sec_revocations_cover(&backup, "01", KEY_A));
	assert_true(sec_revocations_cover(&backup, "02", KEY_B));
	assert_true(sec_revocations_cover(&backup, "03", "") &&
		    sec_revocations_cover(&host, "04", ""));
}

static void
test_an_entry_of_the_far_future_can_be_outdated(void **state)
{
	static const char text[] = "9007199254740992\tundone\t01\t\t\t\n"
				   "9007199254740992\trevoked\t02\t\t\t\n"
				   "1900000000000\tundone\t03\t\t\t\n";
	const uint64_t    now_ms = 1790000000000;
	LIST(host);
	LIST(other);

	assert_int_equal(sec_revocations_parse(text, strlen(text), &host), 0);
	assert_int_equal(sec_revocations_limit_times(&host, now_ms), 2);
	assert_true(sec_revocations_cover(&host, "02", ""));
	assert_int_equal(change(&host, "01", "", false, now_ms), 1);
	assert_int_equal(change(&host, "02", "", true, now_ms), 1);
	assert_int_equal(change(&host, "03", "", false, now_ms), 1);
	assert_int_equal(send_list(&host, &other), 0);
	assert_int_equal(sec_revocations_limit_times(&other, now_ms), 0);
	assert_true(sec_revocations_cover(&other, "01", "") &&
		    sec_revocations_cover(&other, "03", ""));
	assert_false(sec_revocations_cover(&other, "02", ""));
}

static void
test_a_name_does_not_pass_for_a_serial_number(void **state)
{
	static const char *const good[][2] = {{"serial=face", "FACE"}, {"serial=0A1B:", "0A1B"},
					      {"fa:ce", "FACE"},       {"0xface", "FACE"},
					      {"1face", "01FACE"},     {KEY_A, KEY_A}};
	static const char *const bad[]     = {"face", "db01", "Ada", "serial=", "serial=bob"};
	struct sec_identity      id;

	for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
		assert_int_equal(sec_identity_of_argument(good[i][0], &id, NULL), 0);
		assert_string_equal(id.serial, good[i][1]);
	}
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_int_equal(sec_identity_of_argument(bad[i], &id, NULL), -EINVAL);
}

static void
test_a_full_list_gives_up_only_undone_entries(void **state)
{
	static const char long_text[] = KEY_A KEY_A KEY_A;
	char                                        first[SEC_KEY_ID_SIZE];
	LIST(full);
	LIST(l);
	LIST(other);

	for (int i = SEC_REVOCATIONS_MAX; i > 0; i--) {
		struct sec_revocation e;

		(void)snprintf(first, sizeof(first), "%032X", i);
		assert_int_equal(
		    sec_revocation_init(&e, KEY_A "00000000", first, long_text, long_text), 0);
		e.time_ms = 1790000000000;
		assert_int_equal(vec_push(&full.entries, e), 0);
	}
	assert_int_equal(send_list(&full, &l), 0);
	change(&other, "01", "", false, 1);
	assert_int_equal(send_list(&other, &l), -E2BIG);
	assert_int_equal(change(&l, "02", first, true, 1), 1);
	assert_int_equal(send_list(&other, &l), 0);
	assert_int_equal(l.entries.n, SEC_REVOCATIONS_MAX);
	assert_true(sec_revocations_cover(&l, "01", ""));
}

/* Installs a certificate with that role as DIR/FILE.crt, and verifies a credential of its key. */
static int
verify_credential(const char *role, const char *file, const char *origin, bool revoked)
{
	char                   dir[]   = "/tmp/revocation_test_XXXXXX";
	struct test_cert       ca      = test_cert_new(&(struct test_cert_opts){.cn = "ca"}, NULL);
	struct test_cert       leaf    = test_cert_new(&(struct test_cert_opts){.cn = role}, &ca);
	_cleanup_(freep) char *ca_cert = str_format("%s/ca.pem", mkdtemp(dir));
	_cleanup_(freep) char *ca_key  = str_format("%s/ca.key", dir);
	_cleanup_(freep) char *cert    = str_format("%s/%s.crt", dir, file);
	_cleanup_(freep) char *key     = str_format("%s/key", dir);
	_cleanup_(freep) void *sig     = NULL;
	struct cfg_transport   files   = {.ca_cert = ca_cert, .cert = cert, .key = key};
	struct sec_identity    id;
	size_t                 len;
	int                    r;
	LIST(l);

	test_cert_write(&ca, ca_cert, ca_key);
	test_cert_write(&leaf, cert, key);
	assert_int_equal(sec_token_sign(&files, "token", 5, &sig, &len, NULL), 0);
	assert_int_equal(sec_identity_of_file(cert, &id, NULL), 0);
	change(&l, id.serial, revoked ? id.key_id : KEY_A, false, 1);
	assert_int_equal(sec_denylist_set(&l), 0);
	r = sec_token_verify(dir, origin, "token", 5, sig, len, NULL);
	assert_int_equal(sec_denylist_set(&(struct sec_revocations){0}), 0);
	test_cert_free(&leaf);
	test_cert_free(&ca);
	fs_remove_tree(dir);
	return r;
}

static void
test_a_revoked_key_signs_no_credential(void **state)
{
	static const char *const signers[][3] = {{"agent", "agent", "agent"},
						 {"agent", "second", "agent"},
						 {"agent", "second", "second"},
						 {"admin", "admin", "admin"},
						 {"server", "server", "server"}};

	for (size_t i = 0; i < ARRAY_SIZE(signers); i++) {
		const char *const *s = signers[i];

		assert_int_equal(verify_credential(s[0], s[1], s[2], false), 0);
		assert_int_equal(verify_credential(s[0], s[1], s[2], true), -EACCES);
	}
}

static void
test_another_role_does_not_pass_for_an_agent(void **state)
{
	assert_int_equal(verify_credential("admin", "admin", "agent", false), -ENOENT);
	assert_int_equal(verify_credential("viewer", "eve", "eve", false), -EACCES);
	assert_int_equal(verify_credential("pools:job-", "slurm", "slurm", false), -EACCES);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_serial_numbers_have_one_form),
	    cmocka_unit_test(test_the_stored_form_is_read),
	    cmocka_unit_test(test_a_damaged_line_costs_no_other),
	    cmocka_unit_test(test_an_undo_finds_the_entry_by_file_or_by_number),
	    cmocka_unit_test(test_the_later_change_wins_in_any_order_and_with_any_clock),
	    cmocka_unit_test(test_an_entry_of_the_far_future_can_be_outdated),
	    cmocka_unit_test(test_a_name_does_not_pass_for_a_serial_number),
	    cmocka_unit_test(test_a_full_list_gives_up_only_undone_entries),
	    cmocka_unit_test(test_a_revoked_key_signs_no_credential),
	    cmocka_unit_test(test_another_role_does_not_pass_for_an_agent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
