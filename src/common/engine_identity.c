/* The server and src/corrections both compare identities, so this needs nothing but libc. */
#include "common/engine_identity.h"

#include <limits.h>
#include <link.h>
#include <string.h>

#include "common/util.h"

#define OWN_PROGRAM "/proc/self/exe"

/* Modules that only some starts load, such as the checker's, must not change the identity. */
static const char *const libraries[] = {
    "libbio.so",  "libcart.so",        "libcont.so",
    "libdaos.so", "libdaos_common.so", "libdaos_common_pmem.so",
    "libdtx.so",  "libgurt.so",        "libmgmt.so",
    "libobj.so",  "libplacement.so",   "libpool.so",
    "librdb.so",  "librebuild.so",     "librsvc.so",
    "libvos.so",  "libvos_srv.so",
};

struct engine_module *
engine_identity_add(struct engine_identity *identity, const char *name, const char *id)
{
	struct engine_module *module;

	if (identity->n_modules == ENGINE_MODULES_MAX || strlen(name) >= sizeof(module->name) ||
	    strlen(id) >= sizeof(module->id))
		return NULL;
	module = &identity->modules[identity->n_modules++];
	memcpy(module->name, name, strlen(name) + 1);
	memcpy(module->id, id, strlen(id) + 1);
	module->path = NULL;
	return module;
}

const struct engine_module *
engine_identity_find(const struct engine_identity *identity, const char *name)
{
	for (size_t i = 0; i < identity->n_modules; i++)
		if (strcmp(identity->modules[i].name, name) == 0)
			return &identity->modules[i];
	return NULL;
}

static const char *
first_unmatched(const struct engine_identity *a, const struct engine_identity *b)
{
	for (size_t i = 0; i < a->n_modules; i++) {
		const struct engine_module *other = engine_identity_find(b, a->modules[i].name);

		if (other == NULL || strcmp(other->id, a->modules[i].id) != 0)
			return a->modules[i].name;
	}
	return NULL;
}

const char *
engine_identity_other_module(const struct engine_identity *a, const struct engine_identity *b)
{
	return first_unmatched(a, b) ?: first_unmatched(b, a);
}

bool
engine_identity_equal(const struct engine_identity *a, const struct engine_identity *b)
{
	return strcmp(a->library, b->library) == 0 && engine_identity_other_module(a, b) == NULL;
}

/* A version can follow the name. */
static bool
is_listed(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(libraries); i++)
		if (strncmp(name, libraries[i], strlen(libraries[i])) == 0)
			return true;
	return false;
}

static int
add_object(struct dl_phdr_info *object, size_t size, void *arg)
{
	static char             program[PATH_MAX];
	struct engine_identity *identity   = arg;
	bool                    is_program = identity->n_modules == 0; /* the first object */
	const char             *path       = is_program ? OWN_PROGRAM : object->dlpi_name;
	const char             *name       = is_program ? ENGINE_MODULE_PROGRAM : basename(path);
	struct engine_module   *module     = NULL;

	/* An ID that cannot be determined matches no result, since those have only hex digits. */
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *s = &object->dlpi_phdr[i];

		if (s->p_type == PT_LOAD &&
		    (uintptr_t)libraries - object->dlpi_addr - s->p_vaddr < s->p_memsz)
			(void)build_id_of_loaded(object, path, identity->library);
	}
	if (is_program || is_listed(name))
		module = engine_identity_add(identity, name, "unknown");
	if (module != NULL) {
		(void)build_id_of_loaded(object, path, module->id);
		module->path = is_program ? realpath(path, program) : path;
	}
	return 0;
}

void
engine_identity_add_loaded(struct engine_identity *identity)
{
	(void)dl_iterate_phdr(add_object, identity);
}
