/*
 * Creating and removing namespaces when a step fails. The functions below replace those of libndctl,
 * and describe one region with two namespaces and two modules. tests/vm runs these steps on a kernel.
 */
#include "blockdev/blockdev.h"
#include "device/pmem.h"
#include "fixture.h"

#define SIZE (16 * GIB)

struct ndctl_namespace {
	unsigned           id;
	unsigned long long size;
	bool               is_active, is_wiped;
};

struct ndctl_dimm {
	bool is_enabled, has_labels;
};

static struct ndctl_region {
	struct ndctl_namespace namespaces[2], *of_pfn;
	struct ndctl_dimm      modules[2];
	bool                   is_enabled, has_label_area;
	unsigned               type;
	unsigned               steps, failing_step; /* counted from 1; 0: none */
} region;

static char object; /* its address stands for libndctl's other objects */

static bool
fails(void)
{
	return ++region.steps == region.failing_step;
}

#define MOCK(type, name, result, ...)                                                              \
	type ndctl_##name(__VA_ARGS__)                                                             \
	{                                                                                          \
		return result;                                                                     \
	}
/* A step that can fail, and otherwise has its effect. */
#define STEP(name, effect, ...) MOCK(int, name, fails() ? -EIO : ((void)(effect), 0), __VA_ARGS__)

MOCK(struct ndctl_namespace *, namespace_get_first, r->namespaces, struct ndctl_region *r)
MOCK(struct ndctl_namespace *, namespace_get_next, ns->id == 0 ? ns + 1 : NULL,
     struct ndctl_namespace *ns)
MOCK(struct ndctl_namespace *, region_get_namespace_seed, &r->namespaces[1], struct ndctl_region *r)
MOCK(unsigned, namespace_get_id, ns->id, struct ndctl_namespace *ns)
MOCK(unsigned long long, namespace_get_size, ns->size, struct ndctl_namespace *ns)
MOCK(unsigned, namespace_get_type, region.type, struct ndctl_namespace *ns)
MOCK(bool, namespace_is_active, ns->is_active, struct ndctl_namespace *ns)
MOCK(struct ndctl_pfn *, region_get_pfn_seed, (void *)&object, struct ndctl_region *r)
MOCK(int, pfn_has_align, 1, struct ndctl_pfn *pfn)
MOCK(const char *, pfn_get_block_device, "mocked", struct ndctl_pfn *pfn)
MOCK(int, namespace_set_enforce_mode, 0, struct ndctl_namespace *ns, enum ndctl_namespace_mode mode)
STEP(namespace_set_uuid, 0, struct ndctl_namespace *ns, uuid_t id)
STEP(namespace_set_size, ns->size = size, struct ndctl_namespace *ns, unsigned long long size)
STEP(pfn_set_uuid, 0, struct ndctl_pfn *pfn, uuid_t id)
STEP(pfn_set_location, 0, struct ndctl_pfn *pfn, enum ndctl_pfn_loc location)
STEP(pfn_set_align, 0, struct ndctl_pfn *pfn, unsigned long align)
STEP(pfn_set_namespace, region.of_pfn = ns, struct ndctl_pfn *pfn, struct ndctl_namespace *ns)
STEP(pfn_enable, region.of_pfn->is_active = true, struct ndctl_pfn *pfn)
STEP(namespace_disable_safe, (ns->is_active = false, region.of_pfn = NULL),
     struct ndctl_namespace *ns)
MOCK(int, namespace_delete, ns->is_active ? -EBUSY : (int)(ns->size = 0),
     struct ndctl_namespace *ns)

MOCK(unsigned, region_get_nstype, r->type, struct ndctl_region *r)
MOCK(struct ndctl_dimm *, region_get_first_dimm, r->modules, struct ndctl_region *r)
MOCK(struct ndctl_dimm *, region_get_next_dimm, d == r->modules ? d + 1 : NULL,
     struct ndctl_region *r, struct ndctl_dimm *d)
MOCK(int, dimm_is_cmd_supported, region.has_label_area, struct ndctl_dimm *d, int command)
MOCK(struct ndctl_cmd *, dimm_read_label_index, fails() ? NULL : (void *)&object,
     struct ndctl_dimm *d)
MOCK(void, cmd_unref, , struct ndctl_cmd *cmd)
STEP(region_disable_invalidate, r->is_enabled = false, struct ndctl_region *r)
STEP(region_enable, r->is_enabled = true, struct ndctl_region *r)
STEP(dimm_init_labels, d->has_labels = !region.is_enabled, struct ndctl_dimm *d,
     enum ndctl_namespace_version version)
STEP(dimm_disable, d->is_enabled = false, struct ndctl_dimm *d)
STEP(dimm_enable, d->is_enabled = true, struct ndctl_dimm *d)

int __wrap_blk_claim(const char *root, const char *name, enum blk_protect protect, int access,
		     int *ret_fd, struct fault *f);
int __wrap_blk_zero_ends(int fd);

int
__wrap_blk_claim(const char *root, const char *name, enum blk_protect protect, int access,
		 int *ret_fd, struct fault *f)
{
	return fails() ? -EIO : 0;
}

int
__wrap_blk_zero_ends(int fd)
{
	region.of_pfn->is_wiped = !fails();
	return region.of_pfn->is_wiped ? 0 : -EIO;
}

static void
init_region(unsigned type, unsigned failing_step)
{
	region = (struct ndctl_region){.namespaces = {{.id = 0}, {.id = 1}},
				       .modules    = {{.is_enabled = true}, {.is_enabled = true}},
				       .is_enabled = true,
				       .has_label_area = true,
				       .type           = type,
				       .failing_step   = failing_step};
}

static void
fill_namespace(unsigned id)
{
	region.namespaces[id].size      = SIZE;
	region.namespaces[id].is_active = true;
}

/* The next prepare would accept a namespace that was left, with the file system of its earlier use. */
static void
a_namespace_is_created_and_wiped_or_not_left_at_all(void **state)
{
	for (unsigned id = 0; id < 2; id++) {
		struct ndctl_namespace *ns   = &region.namespaces[id];
		unsigned                step = 1;

		for (;; step++) {
			init_region(ND_DEVICE_NAMESPACE_PMEM, step);
			if (id == 1)
				fill_namespace(0);
			if (dev_pmem_namespace_create(&region, SIZE) == 0)
				break;
			if (ns->size != 0 || ns->is_active || region.of_pfn != NULL)
				fail_msg("a failure of step %u leaves namespace %u", step, id);
			assert_int_equal(region.namespaces[0].size, id == 1 ? SIZE : 0);
		}
		assert_int_equal(region.steps, step - 1); /* no failure was ignored */
		assert_true(ns->size == SIZE && ns->is_active && ns->is_wiped);
		assert_false(region.namespaces[1 - id].is_wiped);
	}
}

static void
a_namespace_that_cannot_be_disabled_stops_the_removal(void **state)
{
	init_region(ND_DEVICE_NAMESPACE_PMEM, 1);
	fill_namespace(0);
	fill_namespace(1);
	assert_int_equal(dev_pmem_namespaces_remove(&region), -EIO);
	assert_int_equal(region.namespaces[0].size + region.namespaces[1].size, 2 * SIZE);

	assert_int_equal(dev_pmem_namespaces_remove(&region), 0);
	assert_int_equal(region.namespaces[0].size + region.namespaces[1].size, 0);
	assert_false(region.modules[0].has_labels); /* its labels are not written anew */
}

static void
a_region_without_labels_gets_them_and_is_enabled_again(void **state)
{
	unsigned step = 1;

	for (;; step++) {
		init_region(ND_DEVICE_NAMESPACE_IO, step);
		fill_namespace(0);
		if (dev_pmem_namespaces_remove(&region) == 0)
			break;
		assert_true(region.is_enabled || region.steps == step); /* unless that has failed */
	}
	assert_int_equal(region.steps, step - 1);
	assert_true(region.is_enabled);
	for (size_t i = 0; i < ARRAY_SIZE(region.modules); i++)
		assert_true(region.modules[i].has_labels && region.modules[i].is_enabled);

	init_region(ND_DEVICE_NAMESPACE_IO, 0);
	region.has_label_area = false;
	assert_int_equal(dev_pmem_namespaces_remove(&region), 0);
	assert_int_equal(region.steps, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_namespace_is_created_and_wiped_or_not_left_at_all),
	    cmocka_unit_test(a_namespace_that_cannot_be_disabled_stops_the_removal),
	    cmocka_unit_test(a_region_without_labels_gets_them_and_is_enabled_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
