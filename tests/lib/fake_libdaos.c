/*
 * Stands in for the calls of libdaos that daos_inspect makes. It reads its answers from the directory
 * $FAKE_DAOS: the number of pools from `count`, and a pool's rd_fac from `rd_fac-POOL`. A negative
 * number is an error, and a FIFO makes the call hang. The script `prop-POOL-CONTAINER` prints a
 * container's error, or 0 and its status, rd_fac and rd_lvl. The file `calls` gets each connection and
 * its end.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DER_INVAL    1003
#define DER_NONEXIST 1005
#define DER_UNINIT   1015
#define READ_ONLY    1
#define RD_FAC       11
#define HANDLE       77
#define DER_RF       2031
#define DER_BUSY     1012
#define OPEN_FORCE   0x08
#define OPEN_QUIETLY 0x11
#define CONTAINER    78

struct properties {
	uint32_t n;
	struct {
		uint32_t type;
		uint64_t value;
	} *entries;
};

#pragma GCC visibility push(default)
int                    daos_init(void);
int                    daos_fini(void);
int daos_mgmt_list_pools(const char *system, uint64_t *n, void *pools, void *event);
int daos_pool_connect2(const char *pool, const char *system, unsigned flags, uint64_t *ret,
		       void *info, void *event);
int daos_pool_query(uint64_t pool, void *ranks, void *info, struct properties *list, void *event);
int daos_pool_disconnect(uint64_t pool, void *event);
int daos_cont_open2(uint64_t pool, const char *name, unsigned flags, uint64_t *ret, void *info,
		    void *event);
int daos_cont_query(uint64_t container, void *info, struct properties *list, void *event);
int daos_cont_close(uint64_t container, void *event);
#pragma GCC visibility pop

static bool is_ready;
static bool is_open;
static char pool_name[64];
static long container_values[4];

static void
record(const char *call)
{
	char  path[4096];
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/calls", getenv("FAKE_DAOS") ?: "");
	file = fopen(path, "ae");
	if (file == NULL || fprintf(file, "libdaos pool %s\n", call) < 0 || fclose(file) != 0)
		abort();
}

static int
answer(const char *name, const char *pool, uint64_t *ret)
{
	char  text[4096];
	FILE *file;
	long  number;

	if (!is_ready)
		return -DER_UNINIT;
	(void)snprintf(text, sizeof(text), "%s/%s%s", getenv("FAKE_DAOS") ?: "", name, pool);
	file = fopen(text, "re");
	if (file == NULL)
		return -DER_NONEXIST;
	number = fgets(text, sizeof(text), file) != NULL ? strtol(text, NULL, 10) : -DER_INVAL;
	(void)fclose(file);
	if (number < 0)
		return (int)number;
	*ret = (uint64_t)number;
	return 0;
}

int
daos_init(void)
{
	if (getenv("D_LOG_FILE") == NULL)
		(void)puts("DAOS[1/1/0] crt  ERR  the library logs to standard output");
	is_ready = true;
	return 0;
}

int
daos_fini(void)
{
	is_ready = false;
	return 0;
}

int
daos_mgmt_list_pools(const char *system, uint64_t *n, void *pools, void *event)
{
	return answer("count", "", n);
}

int
daos_pool_connect2(const char *pool, const char *system, unsigned flags, uint64_t *ret, void *info,
		   void *event)
{
	*ret = HANDLE;
	if (!is_ready || flags != READ_ONLY)
		return is_ready ? -DER_INVAL : -DER_UNINIT;
	(void)snprintf(pool_name, sizeof(pool_name), "%s", pool);
	record("connect");
	return 0;
}

int
daos_pool_query(uint64_t pool, void *ranks, void *info, struct properties *list, void *event)
{
	if (pool != HANDLE || list->n != 1 || list->entries[0].type != RD_FAC)
		return -DER_INVAL;
	return answer("rd_fac-", pool_name, &list->entries[0].value);
}

int
daos_pool_disconnect(uint64_t pool, void *event)
{
	if (pool != HANDLE || is_open)
		return is_open ? -DER_BUSY : -DER_INVAL;
	record("disconnect");
	return 0;
}

int
daos_cont_open2(uint64_t pool, const char *name, unsigned flags, uint64_t *ret, void *info,
		void *event)
{
	char  text[4096], *rest = text;
	FILE *script;

	if (pool != HANDLE || (flags & ~OPEN_FORCE) != OPEN_QUIETLY)
		return -DER_INVAL;
	(void)snprintf(text, sizeof(text), "%s/prop-%s-%s", getenv("FAKE_DAOS") ?: "", pool_name,
		       name);
	if (access(text, F_OK) != 0)
		return -DER_NONEXIST;
	(void)snprintf(text, sizeof(text), ". \"$FAKE_DAOS/prop-%s-%s\"", pool_name, name);
	script = popen(text, "re"); /* NOLINT(cert-env33-c): the test has written the script */
	if (script == NULL || fgets(text, sizeof(text), script) == NULL || pclose(script) != 0)
		abort();
	for (size_t i = 0; i < 4; i++)
		container_values[i] = strtol(rest, &rest, 10);
	if (container_values[0] == 0 && container_values[1] == 1 && (flags & OPEN_FORCE) == 0)
		return -DER_RF;
	*ret    = CONTAINER;
	is_open = container_values[0] == 0;
	return (int)container_values[0];
}

/* The status shares its number with the version of a pool's map. */
int
daos_cont_query(uint64_t container, void *info, struct properties *list, void *event)
{
	for (uint32_t i = 0; i < list->n; i++)
		switch (container == CONTAINER && is_open ? list->entries[i].type : 0) {
		case 0x1012:
			list->entries[i].value = (uint64_t)container_values[1] << 32 | 7;
			break;
		case 0x1007:
			list->entries[i].value = (uint64_t)container_values[2];
			break;
		case 0x1008:
			list->entries[i].value = (uint64_t)container_values[3];
			break;
		default:
			return -DER_INVAL;
		}
	return 0;
}

int
daos_cont_close(uint64_t container, void *event)
{
	is_open = is_open && container != CONTAINER;
	return container == CONTAINER ? 0 : -DER_INVAL;
}
