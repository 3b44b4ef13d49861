/* The text of superblock.drives. */
#include "server/engines/drive_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"

#define OWN  "7d8b7eef-166c-459b-894f-3c27500d681c"
#define DATA "6435b1ef-c143-4cb8-aae2-88dd322f28c2"

static void
the_stored_file_is_read_and_written_again(void **state)
{
	_cleanup_(srv_drive_record_fini) struct srv_drive_record record = {0};
	_cleanup_(freep) char                                   *path =
	    fs_join(getenv("TEST_DATA_DIR"), "../stored/superblock.drives");
	_cleanup_(freep) char *text = NULL, *again = NULL;

	assert_int_equal(fs_read_file(path, 4096, &text, NULL), 0);
	assert_int_equal(srv_drive_record_parse(text, &record), 0);
	assert_int_equal(record.incarnation, 3026497814790537216ULL);
	assert_int_equal(rank_set_count(&record.unopened), 2);
	assert_int_equal(srv_drive_record_find(&record, OWN)->use, SRV_DRIVE_SYSTEM);
	assert_string_equal(srv_drive_record_find(&record, DATA)->slot,
			    "/dev/disk/by-label/data 1");
	again = srv_drive_record_format(&record);
	assert_string_equal(again, text);
}

static void
damaged_text_gives_an_empty_record(void **state)
{
	static const char *const texts[] = {"", "drives 2\n", "drives 1\nstart x 1\n",
					    "drives 1\nstart 1 \n" OWN " system 0000:81",
					    "drives 1\n" OWN " system \nfrog pool slot\n"};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		struct srv_drive_record record = {0};

		assert_int_equal(srv_drive_record_parse(texts[i], &record), -EBADMSG);
		assert_int_equal(record.drives.n, 0);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_stored_file_is_read_and_written_again),
	    cmocka_unit_test(damaged_text_gives_an_empty_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
