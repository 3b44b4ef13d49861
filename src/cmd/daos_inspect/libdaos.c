/* Loads libdaos at run time, so that neither the build nor the packages need it. */
#include "libdaos.h"

#include <dlfcn.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>

#include "cli/json.h"
#include "common/der.h"

/* Constants and types of the libdaos ABI, version 2. */
#define POOL_READ_ONLY       1
#define POOL_PROPERTY_RD_FAC 11
#define OPEN_READ_ONLY       0x01
#define OPEN_EVEN_IF_CLOSED  0x08
#define OPEN_KEEP_TIMES      0x10
#define PROPERTY_RD_FAC      0x1007
#define PROPERTY_RD_LVL      0x1008
#define PROPERTY_STATUS      0x1012
#define STATUS_OF(value)     ((uint16_t)((value) >> 32))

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
	int (*open_container)(uint64_t pool, const char *container, unsigned flags, uint64_t *ret,
			      void *info, void *event);
	int (*query_container)(uint64_t container, void *info, struct properties *properties,
			       void *event);
	int (*close_container)(uint64_t container, void *event);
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
	    {"daos_cont_open2", (void *)&daos->open_container},
	    {"daos_cont_query", (void *)&daos->query_container},
	    {"daos_cont_close", (void *)&daos->close_container},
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

static void
print_container(const struct libdaos *daos, uint64_t pool, const char *container)
{
	struct property found[] = {{PROPERTY_STATUS}, {PROPERTY_RD_FAC}, {PROPERTY_RD_LVL}};
	uint64_t        handle;
	int             status = daos->open_container(pool, container,
						      OPEN_READ_ONLY | OPEN_EVEN_IF_CLOSED | OPEN_KEEP_TIMES,
						      &handle, NULL, NULL);

	if (status == 0) {
		status = daos->query_container(
		    handle, NULL, &(struct properties){ARRAY_SIZE(found), 0, found}, NULL);
		(void)daos->close_container(handle, NULL); /* it ends with the pool's handle */
	}
	(void)dprintf(STDOUT_FILENO, "[%d, %u, %" PRIu64 ", %" PRIu64 "]\n", status,
		      STATUS_OF(found[0].value), found[1].value, found[2].value);
}

static bool
is_asked_to_end(void)
{
	sigset_t pending;

	return sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1;
}

/* Returns a DAOS status. */
static int
ask_pool(const struct libdaos *daos, const struct insp_libdaos_args *a, uint64_t *ret_rd_fac)
{
	struct property rd_fac = {.type = POOL_PROPERTY_RD_FAC};
	uint64_t        handle;
	int             status = daos->connect(a->pool, NULL, POOL_READ_ONLY, &handle, NULL, NULL);

	if (status != 0)
		return status;
	if (a->containers.n == 0)
		status = daos->query(handle, NULL, NULL, &(struct properties){1, 0, &rd_fac}, NULL);
	for (size_t i = 0; i < a->containers.n && !is_asked_to_end(); i++)
		print_container(daos, handle, a->containers.v[i]);
	(void)daos->disconnect(handle, NULL); /* the agent closes a handle that is left */
	*ret_rd_fac = rd_fac.value;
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
	sigset_t                        end;
	int                             status;

	/* The handles must be closed first. The library's threads inherit the mask. */
	if (sigemptyset(&end) != 0 || sigaddset(&end, SIGTERM) != 0 ||
	    sigprocmask(SIG_BLOCK, &end, NULL) != 0)
		return -errno;
	/* Without a file, the library logs to standard output. */
	if (str_empty(getenv("D_LOG_FILE")) && setenv("D_LOG_FILE", "/dev/null", 1) != 0)
		return -errno;
	if (load(a->library, &daos, e) < 0)
		return -ENOENT;
	status = daos.init();
	if (status == 0) {
		status = a->pool != NULL ? ask_pool(&daos, a, &number)
					 : daos.list_pools(NULL, &number, NULL, NULL);
		(void)daos.fini(); /* the process ends anyway */
	}
	if (status != 0)
		return cli_error_set(e, -EIO, "%s", der_format(status, text, sizeof(text)));
	cli_print(call, marks_snprintf(text, sizeof(text), "%" PRIu64, number));
	cli_print_envelope(call, write_number, &number, NULL);
	return 0;
}
