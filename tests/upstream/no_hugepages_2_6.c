/* no_hugepages.c for DAOS 2.6. Its SPDK 22.01 has no such option, so this changes DPDK's arguments. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <stdbool.h>
#include <string.h>

#define ARGUMENTS_MAX 256
#define COUNT(array)  (sizeof(array) / sizeof((array)[0]))

int rte_eal_init(int argc, char **argv);
int spdk_mem_register(void *address, size_t length);

static bool
is_replaced(const char *argument)
{
	static const char *const prefixes[] = {"--match-alloc", "--iova-mode", "--huge", "-m "};

	for (size_t i = 0; i < COUNT(prefixes); i++)
		if (strncmp(argument, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}

int
rte_eal_init(int argc, char **argv)
{
	static char  added[][16] = {"--no-huge", "--no-pci", "--iova-mode=va", "-m", "2048"};
	static char *all[ARGUMENTS_MAX];
	int (*real)(int, char **) = dlsym(RTLD_NEXT, "rte_eal_init");
	int n                     = 0;

	if ((size_t)argc + COUNT(added) >= ARGUMENTS_MAX)
		return -1;
	for (int i = 0; i < argc; i++)
		if (!is_replaced(argv[i]))
			all[n++] = argv[i];
	for (size_t i = 0; i < COUNT(added); i++)
		all[n++] = added[i];
	return real(n, all);
}

/* SPDK refuses memory that is not aligned to hugepages, and no device needs it registered. */
int
spdk_mem_register(void *address, size_t length)
{
	return 0;
}
