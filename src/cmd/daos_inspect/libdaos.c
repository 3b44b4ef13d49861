/* Loads libdaos at run time, so that neither the build nor the packages need it. */
#include "libdaos.h"

#include <dlfcn.h>
#include <inttypes.h>

#include "cli/json.h"
#include "common/der.h"

/* Constants and types of the libdaos ABI, version 2. */
#define POOL_READ_ONLY       1
#define POOL_PROPERTY_RD_FAC 11

struct property {
	uint32_t type;
	uint16_t flags;
	uint16_t reserved;
	uint64_t value;
};

struct properties {
	uint32_t         n;
	uint32_t         reserved;
	struct property *entries;
};

struct libdaos {
	int (*init)(void);
	int (*fini)(void);
	int (*list_pools)(const char *system, uint64_t *n, void *pools, void *event);
	int (*connect)(const char *pool, const char *system, unsigned flags, uint64_t *ret,
		       void *info, void *event);
	int (*query)(uint64_t pool, void *ranks, void *info, struct properties *properties,
		     void *event);
	int (*disconnect)(uint64_t pool, void *event);
};

static int
load(const char *path, struct libdaos *daos, struct cli_error *e)
{
	const struct {
		const char *name;
		void       *target;
	} functions[] = {
	    {"daos_init", (void *)&daos->init},
	    {"daos_fini", (void *)&daos->fini},
	    {"daos_mgmt_list_pools", (void *)&daos->list_pools},
	    {"daos_pool_connect2", (void *)&daos->connect},
	    {"daos_pool_query", (void *)&daos->query},
	    {"daos_pool_disconnect", (void *)&daos->disconnect},
	};
	void *found = dlopen(path, RTLD_NOW | RTLD_GLOBAL), *library = found;

	for (size_t i = 0; found != NULL && i < ARRAY_SIZE(functions); i++) {
		found = dlsym(library, functions[i].name);
		memcpy(functions[i].target, (const void *)&found, sizeof(found));
	}
	if (found != NULL)
		return 0;
	(void)cli_error_set(e, -ENOENT, "%s", dlerror());
	return -ENOENT;
}

/* Returns a DAOS status. */
static int
query_rd_fac(const struct libdaos *daos, const char *pool, uint64_t *ret)
{
	struct property rd_fac = {.type = POOL_PROPERTY_RD_FAC};
	uint64_t        handle;
	int             status = daos->connect(pool, NULL, POOL_READ_ONLY, &handle, NULL, NULL);

	if (status != 0)
		return status;
	status = daos->query(handle, NULL, NULL, &(struct properties){1, 0, &rd_fac}, NULL);
	(void)daos->disconnect(handle, NULL); /* the agent closes a handle that is left */
	if (status == 0)
		*ret = rd_fac.value;
	return status;
}

static void
write_number(struct cli_json *j, const void *data)
{
	cli_json_u64(j, *(const uint64_t *)data);
}

int
insp_ask_libdaos(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct insp_libdaos_args *a      = args;
	struct libdaos                  daos   = {0};
	uint64_t                        number = 0;
	char                            text[256];
	int                             status;

	/* Without a file, the library logs to standard output. */
	if (str_empty(getenv("D_LOG_FILE")) && setenv("D_LOG_FILE", "/dev/null", 1) != 0)
		return -errno;
	if (load(a->library, &daos, e) < 0)
		return -ENOENT;
	status = daos.init();
	if (status == 0) {
		status = a->pool != NULL ? query_rd_fac(&daos, a->pool, &number)
					 : daos.list_pools(NULL, &number, NULL, NULL);
		(void)daos.fini(); /* the process ends anyway */
	}
	if (status != 0)
		return cli_error_set(e, -EIO, "%s", der_format(status, text, sizeof(text)));
	cli_print(call, marks_snprintf(text, sizeof(text), "%" PRIu64, number));
	cli_print_envelope(call, write_number, &number, NULL);
	return 0;
}
