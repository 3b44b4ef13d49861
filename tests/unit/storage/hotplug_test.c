/* The hotplug range of daos_nvme.conf: its buses in each form, and its conversion before a start. */
#include "fixture.h"
#include "storage/nvme_conf_hotplug.h"

static void
write_below(struct fix *x, const char *name, const char *text)
{
	_cleanup_(freep) char *dir = fix_path(x, name);

	*strrchr(dir, '/') = '\0';
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	fix_write(x, name, text);
}

/* An engine on that NUMA node, with a tier for each drive. */
static struct stor_engine *
add_engine(struct fix *x, unsigned node, const char *const drives[3])
{
	struct stor_engine    *e   = fix_engine(x, STOR_CLASS_DIR);
	_cleanup_(freep) char *dir = str_format("scm%u/daos_nvme.conf", e->idx);

	e->numa_node = node;
	write_below(x, dir, "");
	for (size_t i = 0; i < 3 && drives[i] != NULL; i++)
		(void)fix_tier(x, e, drives[i][0] == '/' ? STOR_CLASS_KDEV : STOR_CLASS_NVME,
			       drives[i], 0);
	return e;
}

static void
add_pci_device(struct fix *x, const char *address, const char *node)
{
	_cleanup_(freep) char *path = str_format("hw/sys/bus/pci/devices/%s/numa_node", address);

	write_below(x, path, node);
}

static void
assert_range(struct fix *x, bool is_list, const char *want)
{
	struct stor_range range;
	char              text[200];

	assert_int_equal(stor_range_choose(&x->host, &x->host.engines[0], is_list, NULL, &range),
			 0);
	stor_range_describe(&range, text, sizeof(text));
	assert_string_equal(text, want);
}

static void
the_range_follows_the_drives_and_avoids_other_engines(void **state)
{
	static const struct {
		const char *what, *own[3], *other[3];
		unsigned    other_node;
		const char *node0[2], *node1[2];
		const char *list, *object;
	} rows[] = {
	    {"a node for each engine",
	     {"0000:1a:00.0", "0000:1b:00.0", "0000:1d:00.0"},
	     {"0000:81:00.0"},
	     1,
	     {"0000:00:00.0", "0000:7f:00.0"},
	     {"0000:80:00.0", "0000:ff:00.0"},
	     "the list 0000:1a-1b, 0000:1d",
	     "the object 00-7f"},
	    {"a domain for each node",
	     {"0001:3b:00.0", "0001:3d:00.0"},
	     {"0000:5e:00.0"},
	     1,
	     {"0001:00:00.0", "0001:4f:00.0"},
	     {"0000:00:00.0", "0000:ff:00.0"},
	     "the list 0001:3b, 0001:3d",
	     "the object 3b-3d"},
	    {"the same buses in two domains",
	     {"0000:3b:00.0"},
	     {"0001:3b:00.0"},
	     1,
	     {"0000:00:00.0", "0000:ff:00.0"},
	     {"0001:00:00.0", "0001:ff:00.0"},
	     "the list 0000:3b",
	     "the object ff-ff"},
	    {"interleaved drives on one node",
	     {"0000:10:00.0", "0000:12:00.0", "0000:14:00.0"},
	     {"0000:11:00.0"},
	     0,
	     {"0000:00:00.0", "0000:7f:00.0"},
	     {NULL},
	     "the list 0000:10, 0000:12, 0000:14",
	     "the object 12-14"},
	    {"consecutive buses of two domains, and a drive on another node",
	     {"0000:10:00.0", "0001:11:00.0", "0001:90:00.0"},
	     {NULL},
	     0,
	     {"0000:00:00.0", "0000:7f:00.0"},
	     {NULL},
	     "the list 0000:10, 0001:11, 0001:90",
	     "the object 10-90"},
	    {"bus 0, which alone would mean all",
	     {"0000:00:05.0", "0000:00:06.0"},
	     {"0000:02:00.0"},
	     0,
	     {"0000:00:05.0"},
	     {NULL},
	     "the list 0000:00",
	     "the object 00-01"},
	    {"no NVMe drive",
	     {"/dev/sdb"},
	     {NULL},
	     0,
	     {"0000:00:00.0", "0000:7f:00.0"},
	     {NULL},
	     "no range",
	     "the object 00-7f"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fix x;

		print_message("%s\n", rows[i].what);
		fix_init(&x);
		(void)add_engine(&x, 0, rows[i].own);
		(void)add_engine(&x, rows[i].other_node, rows[i].other);
		for (size_t k = 0; k < 2; k++) {
			if (rows[i].node0[k] != NULL)
				add_pci_device(&x, rows[i].node0[k], "0\n");
			if (rows[i].node1[k] != NULL)
				add_pci_device(&x, rows[i].node1[k], "1\n");
		}
		assert_range(&x, true, rows[i].list);
		assert_range(&x, false, rows[i].object);
		fix_fini(&x);
	}
}

static void
a_configured_range_wins_except_with_a_vmd(void **state)
{
	struct fix          x;
	struct stor_engine *e;

	fix_init(&x);
	e = add_engine(&x, 0, (const char *[3]){"0001:3b:00.0"});
	(void)add_engine(&x, 0, (const char *[3]){"0000:50:00.0"});
	e->range = (struct stor_range){.n = 1, .v = {{0, 0x30, 0x5f}}};
	assert_range(&x, true, "the list 0000:30-5f");
	assert_range(&x, false, "the object 30-5f");
	e->range =
	    (struct stor_range){.is_list = true, .n = 2, .v = {{1, 0x3b, 0x3f}, {2, 0x60, 0x60}}};
	assert_range(&x, true, "the list 0001:3b-3f, 0002:60");
	assert_range(&x, false, "the object 3b-3f");
	e->conf.vmd = true;
	assert_range(&x, true, "no range");
	assert_range(&x, false, "the object 00-ff");
	fix_fini(&x);
}

static void
a_derived_list_is_not_longer_than_the_engine_takes(void **state)
{
	struct stor_range_record record = {0};
	struct stor_range        range;
	struct fix               x;

	fix_init(&x);
	(void)add_engine(&x, 0, (const char *[3]){"0000:00:00.0"});
	for (unsigned bus = 0; bus < 200; bus += 2)
		assert_int_equal(
		    pci_set_add(&record.drives, &(struct pci_addr){.bus = (uint8_t)bus}), 0);
	assert_int_equal(stor_range_choose(&x.host, &x.host.engines[0], true, &record, &range), 0);
	assert_int_equal(range.n, 64);
	pci_set_fini(&record.drives);
	fix_fini(&x);
}

static char *
read_conf(const struct stor_engine *e)
{
	char *text = NULL;

	assert_int_equal(fs_read_file(e->nvme_conf, MIB, &text, NULL), 0);
	return text;
}

static struct stor_hotplug
fit(struct fix *x, enum stor_range_form wanted, enum stor_range_form form, const char *change)
{
	struct stor_hotplug result;

	assert_int_equal(stor_nvme_conf_fit_hotplug(&x->host, 0, wanted, &result, NULL), 0);
	assert_string_equal(result.change, change);
	assert_int_equal(result.form, form);
	assert_int_equal(stor_nvme_conf_form(x->host.engines[0].nvme_conf), form);
	return result;
}

static void
both_conversions_keep_a_drive_that_only_the_file_has(void **state)
{
	_cleanup_(freep) char *before = NULL, *list = NULL, *after = NULL;
	struct fix             x;
	struct stor_engine    *e;
	bool                   is_new;

	fix_init(&x);
	e = add_engine(&x, 0, (const char *[3]){"0000:81:00.0", "0001:90:00.0"});
	assert_int_equal(stor_nvme_conf_write(&x.host, e, NULL), 0);
	before = read_conf(e);
	e->n_bdevs--;
	(void)fit(&x, STOR_RANGE_OBJECT, STOR_RANGE_OBJECT, "");
	(void)fit(&x, STOR_RANGE_LIST, STOR_RANGE_LIST,
		  "hotplug_busid_range from the object 81-90 to the list 0000:81, 0001:90");
	list = read_conf(e);
	assert_non_null(strstr(list, "\"params\": [\n          {\n            \"domain\": 0,\n"
				     "            \"begin\": 129,\n            \"end\": 129\n"));
	assert_int_equal(stor_engine_check_nvme_conf(&x.host, 0, &is_new, NULL), 0);
	assert_false(is_new);
	(void)fit(&x, STOR_RANGE_NONE, STOR_RANGE_LIST, "");
	(void)fit(&x, STOR_RANGE_OBJECT, STOR_RANGE_OBJECT,
		  "hotplug_busid_range from the list 0000:81, 0001:90 to the object 81-90");
	after = read_conf(e);
	assert_string_equal(after, before);
	e->n_bdevs++;
	fix_fini(&x);
}

static void
a_new_file_keeps_the_form_of_the_old_one(void **state)
{
	struct fix          x;
	struct stor_engine *e;

	fix_init(&x);
	e = add_engine(&x, 0, (const char *[3]){"0000:81:00.0"});
	assert_int_equal(stor_nvme_conf_write(&x.host, e, NULL), 0);
	(void)fit(&x, STOR_RANGE_LIST, STOR_RANGE_LIST,
		  "hotplug_busid_range from the object 81-81 to the list 0000:81");
	(void)fix_tier(&x, e, STOR_CLASS_NVME, "0000:82:00.0", 0);
	assert_int_equal(stor_engine_conf_update(&x.host, e, NULL), 0);
	(void)fit(&x, STOR_RANGE_LIST, STOR_RANGE_LIST, "");
	fix_fini(&x);
}

static void
an_object_stays_until_it_admits_the_drive_of_another_engine(void **state)
{
	struct fix          x;
	struct stor_engine *e;

	fix_init(&x);
	e        = add_engine(&x, 0, (const char *[3]){"0000:3b:00.0", "0000:3c:00.0"});
	e->range = (struct stor_range){.n = 1, .v = {{0, 0, 0x7f}}};
	assert_int_equal(stor_nvme_conf_write(&x.host, e, NULL), 0);
	e->range.n = 0;
	assert_string_equal(fit(&x, STOR_RANGE_OBJECT, STOR_RANGE_OBJECT, "").missed, "");
	(void)add_engine(&x, 1, (const char *[3]){"0001:3c:00.0"});
	assert_string_equal(fit(&x, STOR_RANGE_OBJECT, STOR_RANGE_OBJECT,
				"hotplug_busid_range from the object 00-7f to the object 3b-3b")
				.missed,
			    "0000:3c:00.0");
	fix_fini(&x);
}

static void
the_switch_follows_the_configuration_unless_the_site_keeps_the_file(void **state)
{
	struct fix          x;
	struct stor_engine *e;

	fix_init(&x);
	e = add_engine(&x, 0, (const char *[3]){"0000:81:00.0"});
	assert_int_equal(stor_nvme_conf_write(&x.host, e, NULL), 0);
	e->conf.hotplug  = false;
	x.host.keep_conf = true;
	(void)fit(&x, STOR_RANGE_LIST, STOR_RANGE_OBJECT, "");
	x.host.keep_conf = false;
	(void)fit(&x, STOR_RANGE_LIST, STOR_RANGE_NONE,
		  "hotplug from on to off; hotplug_busid_range from the object 81-81 to no range");
	e->conf.hotplug = true;
	(void)fit(&x, STOR_RANGE_LIST, STOR_RANGE_LIST,
		  "hotplug from off to on; hotplug_busid_range from no range to the list 0000:81");
	fix_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_range_follows_the_drives_and_avoids_other_engines),
	    cmocka_unit_test(a_configured_range_wins_except_with_a_vmd),
	    cmocka_unit_test(a_derived_list_is_not_longer_than_the_engine_takes),
	    cmocka_unit_test(both_conversions_keep_a_drive_that_only_the_file_has),
	    cmocka_unit_test(a_new_file_keeps_the_form_of_the_old_one),
	    cmocka_unit_test(an_object_stays_until_it_admits_the_drive_of_another_engine),
	    cmocka_unit_test(the_switch_follows_the_configuration_unless_the_site_keeps_the_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
