/*
 * Rules for names. Letters are ASCII whatever the locale: other nodes must agree.
 */
#include "common/names.h"

#include <stdio.h>
#include <string.h>

#include "common/uuid.h"

bool
label_is_valid(const char *label)
{
	static const char accepted[] = "abcdefghijklmnopqrstuvwxyz"
				       "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				       "0123456789._:-";
	size_t            len        = strlen(label);
	char              start[UUID_TEXT_LEN + 1];
	struct uuid       uuid;

	/* Nothing that starts with a UUID: clients tell the two apart by these characters. */
	(void)snprintf(start, sizeof(start), "%s", label);
	return len > 0 && len <= LABEL_MAX && strspn(label, accepted) == len &&
	       uuid_from_text(start, &uuid) < 0;
}

bool
label_spells_uuid(const char *label, const struct uuid *uuid)
{
	struct uuid spelled;

	return uuid_read(label, &spelled) == 0 && strcmp(spelled.s, uuid->s) == 0;
}

bool
system_name_is_valid(const char *name)
{
	return name[0] != '\0' && strlen(name) <= SYSTEM_NAME_MAX;
}
