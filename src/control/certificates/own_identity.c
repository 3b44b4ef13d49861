/* The certificate and the system name of a context. */
#include <daos_control/identity.h>

#include <stdio.h>

#include "config/config.h"
#include "control/control_private.h"
#include "security/identity.h"

int
daosctl_own_identity(struct daosctl *c, struct daosctl_identity *ret, struct daosctl_error *e)
{
	struct sec_identity id;
	struct fault        f = FAULT_INIT;
	const char         *role;
	int                 r;

	if (c->tls == NULL) {
		*ret = (struct daosctl_identity){0};
		return 0;
	}
	r = sec_identity_of_file(c->cfg->transport_config.cert, &id, &f);
	if (r < 0)
		return ctl_error_set(e, r, "%s", f.description);
	role = sec_component_name(id.role);
	(void)snprintf(ret->role, sizeof(ret->role), "%s", role);
	(void)snprintf(ret->name, sizeof(ret->name), "%s", str_eq(id.name, role) ? "" : id.name);
	return 0;
}

const char *
daosctl_system_name(const struct daosctl *c)
{
	return ctl_client_system(c->client);
}
