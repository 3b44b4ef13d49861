/*
 * Words that name a pool or a container, and users and groups.
 */
#include <string.h>

#include "common/acl.h"
#include "common/uuid.h"
#include "pool.h"

int
dmg_parse_container_id(const char *value, void *target, struct strbuf *why)
{
	struct dmg_id *id = target;
	struct uuid    uuid;
	bool           is_uuid = uuid_read(value, &uuid) == 0;

	if (!is_uuid && !label_is_valid(value)) {
		strbuf_addf(why, "invalid label \"%s\"", value);
		return -EINVAL;
	}
	if (id != NULL)
		strcpy(id->s, is_uuid ? uuid.s : value); /* both fit */
	return 0;
}

int
dmg_parse_id(const char *value, void *target, struct strbuf *why)
{
	struct dmg_id *id = target;

	if (!label_is_valid(value))
		return dmg_parse_container_id(value, target, why);
	/* Also one that spells a UUID: the list of pools decides what it names. */
	if (id != NULL)
		strcpy(id->s, value); /* it fits */
	return 0;
}

int
dmg_parse_principal(const char *value, void *target, struct strbuf *why)
{
	_cleanup_(freep) char *principal = NULL;
	int                    r         = acl_principal_parse(value, &principal, NULL);

	if (r != 0)
		strbuf_addf(why, "invalid ACL principal \"%s\"", value);
	else
		*(const char **)target = value;
	return r;
}
