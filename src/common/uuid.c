/*
 * UUIDs through util-linux's libuuid.
 */
#include "common/uuid.h"

#include <string.h>
#include <uuid/uuid.h>

void
uuid_new(struct uuid *ret)
{
	uuid_t raw;

	uuid_generate_random(raw);
	uuid_unparse_lower(raw, ret->s);
}

int
uuid_from_text(const char *text, struct uuid *ret)
{
	uuid_t raw;

	if (text == NULL || strlen(text) != UUID_TEXT_LEN || uuid_parse(text, raw) != 0)
		return -EINVAL;
	uuid_unparse_lower(raw, ret->s);
	return 0;
}

/* "0123456789abcdef…", 32 characters, with dashes. */
static void
add_dashes(const char *text, char *ret)
{
	static const unsigned char parts[] = {8, 4, 4, 4, 12};

	for (size_t i = 0; i < ARRAY_SIZE(parts); text += parts[i++]) {
		if (i > 0)
			*ret++ = '-';
		memcpy(ret, text, parts[i]);
		ret += parts[i];
	}
}

int
uuid_read(const char *text, struct uuid *ret)
{
	static const char urn[]                    = "urn:uuid:";
	char              plain[UUID_TEXT_LEN + 1] = "";
	size_t            len                      = text == NULL ? 0 : strlen(text);

	if (len == UUID_TEXT_LEN + 2 && text[0] == '{' && text[len - 1] == '}')
		memcpy(plain, text + 1, UUID_TEXT_LEN);
	else if (len == UUID_TEXT_LEN + strlen(urn) && strncasecmp(text, urn, strlen(urn)) == 0)
		memcpy(plain, text + strlen(urn), UUID_TEXT_LEN);
	else if (len == 32)
		add_dashes(text, plain);
	else
		return uuid_from_text(text, ret);
	return uuid_from_text(plain, ret);
}

void
uuid_to_bytes(const struct uuid *uuid, uint8_t ret[UUID_BYTES])
{
	if (uuid_parse(uuid->s, ret) != 0)
		uuid_clear(ret);
}

void
uuid_from_bytes(const uint8_t bytes[UUID_BYTES], struct uuid *ret)
{
	uuid_unparse_lower(bytes, ret->s);
}
