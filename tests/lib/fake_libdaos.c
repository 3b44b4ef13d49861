/*
 * Stands in for the calls of libdaos that daos_inspect makes. It reads its answers from the directory
 * $FAKE_DAOS: the number of pools from `count`, and a pool's rd_fac from `rd_fac-POOL`. A negative
 * number is an error, and a FIFO makes the call hang.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#define DER_INVAL    1003
#define DER_NONEXIST 1005
#define DER_UNINIT   1015
#define READ_ONLY    1
#define RD_FAC       11
#define HANDLE       77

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
#pragma GCC visibility pop

static bool     is_ready;
static uint64_t rd_fac;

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
	return flags == READ_ONLY ? answer("rd_fac-", pool, &rd_fac) : -DER_INVAL;
}

int
daos_pool_query(uint64_t pool, void *ranks, void *info, struct properties *list, void *event)
{
	if (pool != HANDLE || list->n != 1 || list->entries[0].type != RD_FAC)
		return -DER_INVAL;
	list->entries[0].value = rd_fac;
	return 0;
}

int
daos_pool_disconnect(uint64_t pool, void *event)
{
	return pool == HANDLE ? 0 : -DER_INVAL;
}
