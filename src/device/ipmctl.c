/*
 * Running ipmctl.
 */
#include "ipmctl.h"

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "sysfs.h"

static const char *const bad_versions[] = {"02.00.00.3809", "02.00.00.3814", "02.00.00.3816"};

int
dev_ipmctl_check(const struct dev_env *env, struct fault *f)
{
	char                  *argv[] = {TEXT("ipmctl"), TEXT("version"), NULL};
	_cleanup_(freep) char *out    = NULL;
	int                    r      = dev_run(env, argv, &out);

	if (r == -ENOENT) {
		r = fault_set(f, FAULT_MISSING_SOFTWARE_DEPENDENCY, "ipmctl utility not found");
		fault_resolve(f, "install the package ipmctl");
		return r;
	}
	for (size_t i = 0; out != NULL && i < ARRAY_SIZE(bad_versions); i++) {
		if (strstr(out, bad_versions[i]) != NULL)
			return fault_set(f, FAULT_BAD_VERSION_SOFTWARE_DEPENDENCY,
					 "DAOS will not work with ipmctl package version %s",
					 bad_versions[i]);
	}
	return r < 0 ? fault_plain(f, r, "ipmctl version failed: %s", out ? out : strerror(-r)) : 0;
}

int
dev_ipmctl_goal(const struct dev_env *env, const struct pbin_opt_int *socket, bool create,
		struct fault *f)
{
	_cleanup_(freep) char *out = NULL;
	char                   id[16];
	char                  *argv[8];
	size_t                 n = 0;
	int                    r;

	argv[n++] = TEXT("ipmctl");
	argv[n++] = TEXT(create ? "create" : "delete");
	if (create)
		argv[n++] = TEXT("-f");
	argv[n++] = TEXT("-goal");
	if (socket->set) {
		(void)snprintf(id, sizeof(id), "%d", (int)socket->value); /* fits */
		argv[n++] = TEXT("-socket");
		argv[n++] = id;
	}
	if (create)
		argv[n++] = TEXT("PersistentMemoryType=AppDirect");
	argv[n] = NULL;
	r       = dev_run(env, argv, &out);
	if (r < 0)
		return fault_plain(f, r, "ipmctl %s -goal failed: %s", argv[1],
				   out ? str_trim(out) : strerror(-r));
	return 0;
}

static int
shows(const struct dev_env *env, char *const *argv, const char *text, struct fault *f)
{
	_cleanup_(freep) char *out = NULL;
	int                    r   = dev_run(env, argv, &out);

	if (r < 0)
		return fault_plain(f, r, "ipmctl show failed: %s",
				   out ? str_trim(out) : strerror(-r));
	return out != NULL ? strstr(out, text) != NULL : -ENOMEM;
}

/* Some releases list only the regions that the firmware has mapped, so the modules are asked too. */
int
dev_ipmctl_has_region(const struct dev_env *env, int socket, struct fault *f)
{
	char  id[16], element[48];
	char *regions[] = {TEXT("ipmctl"), TEXT("show"),    TEXT("-o"),
			   TEXT("nvmxml"), TEXT("-region"), NULL};
	char *modules[] = {TEXT("ipmctl"), TEXT("show"),    TEXT("-d"), TEXT("ConfigurationStatus"),
			   TEXT("-dimm"),  TEXT("-socket"), id,         NULL};

	(void)snprintf(id, sizeof(id), "%d", socket); /* both fit */
	(void)snprintf(element, sizeof(element), "<SocketID>0x%04x<", (unsigned)socket);
	return shows(env, regions, element, f) ?: shows(env, modules, "Broken interleave", f);
}
