/* System settings that several modules read. A property that was never set has its default. */
#include <stdio.h>

#include "common/str.h"
#include "common/version.h"
#include "harness/release.h"
#include "security/security.h"
#include "server/db/db_private.h"

/* NULL when the property was never set. */
static const char *
stored_property(const struct srv_db *s, const struct sysprop *p)
{
	char key[64];

	(void)snprintf(key, sizeof(key), SYS_ATTR_PROP "%s", p->key);
	return sys_db_attr(s->db, key);
}

/* Clients compare the first two numbers with their own, so another series is never reported. */
const char *
srv_daos_version(const struct srv_db *s)
{
	const char        *release = har_harness_release(s->harness);
	struct sec_version v;

	return sec_version_parse(release, &v) == 0 && v.major == DAOS_VERSION_MAJOR &&
		       v.minor == DAOS_VERSION_MINOR
		   ? release
		   : DAOS_VERSION;
}

const char *
srv_system_property(const struct srv_db *s, const struct sysprop *p)
{
	const char *stored;

	if (p->preset == NULL)
		return str_eq(p->key, "daos_version") ? srv_daos_version(s) : s->cfg->name;
	stored = stored_property(s, p);
	return stored == NULL ? p->preset : stored;
}

const char *
srv_self_heal_policy(const struct srv_db *s)
{
	return srv_system_property(s, sysprop_find(SYSPROP_SELF_HEAL));
}

bool
srv_checker_is_enabled(const struct srv_db *s)
{
	return str_eq(sys_db_attr(s->db, SYS_ATTR_CHECKER_ENABLED), "true");
}
