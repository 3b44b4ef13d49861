/*
 * Preloaded in front of libfabric, so that a scan finds devices that the machine does not have.
 * FAKE_LIBFABRIC lists them as PROVIDER=DOMAIN, separated by spaces.
 * A provider whose domain is "hangs" never answers.
 */
#include <rdma/fabric.h>
#include <rdma/fi_errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct fi_info *
new_info(const char *provider, const char *domain)
{
	struct fi_info *info = fi_allocinfo();

	if (info == NULL)
		abort();
	info->addr_format            = FI_SOCKADDR_IN;
	info->ep_attr->type          = FI_EP_RDM;
	info->fabric_attr->prov_name = strdup(provider);
	info->fabric_attr->name      = strdup("mock");
	info->domain_attr->name      = strdup(domain);
	return info;
}

/* fi_getinfo(3): a name in the hints selects a core provider. */
static bool
is_asked(const struct fi_info *hints, const char *provider)
{
	const char *name = hints != NULL ? hints->fabric_attr->prov_name : NULL;

	return name == NULL || strncmp(name, provider, strcspn(provider, ";")) == 0;
}

__attribute__((visibility("default"))) int
fi_getinfo(uint32_t version, const char *node, const char *service, uint64_t flags,
	   const struct fi_info *hints, struct fi_info **info)
{
	const char      *setting = getenv("FAKE_LIBFABRIC");
	char            *list    = strdup(setting != NULL ? setting : "");
	char            *rest    = list;
	struct fi_info **tail    = info;

	*info = NULL;
	while (rest != NULL) {
		char       *domain   = strsep(&rest, " ");
		const char *provider = strsep(&domain, "=");

		if (domain == NULL || !is_asked(hints, provider))
			continue;
		if (strcmp(domain, "hangs") == 0)
			(void)pause();
		*tail = new_info(provider, domain);
		tail  = &(*tail)->next;
	}
	free(list);
	return *info != NULL ? 0 : -FI_ENODATA;
}
