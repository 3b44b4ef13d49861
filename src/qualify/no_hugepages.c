/*
 * Preloaded into upstream's programs, so that SPDK uses ordinary memory and touches no PCI device.
 * It needs no header of SPDK, which an installation of DAOS may lack.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stddef.h>

#define MEMORY_MIB 1024

/* The layout of SPDK 26.01's environment options on 64-bit hosts, as far as they are changed. */
struct options {
	char        other1[36];
	int         memory_mib;
	bool        no_pci;
	char        other2[2];
	bool        no_hugepages;
	char        other3[36];
	const char *iova_mode;
	char        other4[24];
	size_t      size;
	char        other5[8];
};

int spdk_env_init(const struct options *given);

int
spdk_env_init(const struct options *given)
{
	int (*real)(const struct options *) = dlsym(RTLD_NEXT, "spdk_env_init");
	struct options options;

	if (given == NULL) /* a repeated initialization */
		return real(NULL);
	if (given->size != sizeof(options))
		return -EINVAL;
	options              = *given;
	options.memory_mib   = MEMORY_MIB;
	options.no_pci       = true;
	options.no_hugepages = true;
	options.iova_mode    = NULL;
	return real(&options);
}
