#include "system/replica_list.h"

#include <string.h>

#include "common/str.h"

bool
sys_list_has(const char *list, const char *address)
{
	size_t len = strlen(address);

	for (const char *p = list; p != NULL && *p != '\0'; p += strcspn(p, ",")) {
		p += *p == ',';
		if (strncmp(p, address, len) == 0 && (p[len] == ',' || p[len] == '\0'))
			return true;
	}
	return false;
}

char *
sys_list_edit(const char *list, const char *address, bool with)
{
	struct strbuf b = STRBUF_INIT;

	strbuf_add(&b, "");
	for (const char *p = list; p != NULL && *p != '\0'; p += strcspn(p, ",")) {
		size_t len;

		p += *p == ',';
		len = strcspn(p, ",");
		if (len != strlen(address) || strncmp(p, address, len) != 0)
			strbuf_addf(&b, "%s%.*s", b.len == 0 ? "" : ",", (int)len, p);
	}
	if (with)
		strbuf_addf(&b, "%s%s", b.len == 0 ? "" : ",", address);
	return strbuf_take(&b);
}
