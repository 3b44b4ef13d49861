/* The stored form of checker findings and policies. */
#include "system/attr_message.h"

#include <inttypes.h>
#include <string.h>

#include "common/message_marks.h"
#include "common/str.h"
#include "system/system.h"

char *
sys_attr_from_message(const ProtobufCMessage *msg)
{
	static const char digits[] = "0123456789abcdef";
	size_t            len      = protobuf_c_message_get_packed_size(msg);
	uint8_t          *buf      = malloc(len + 1);
	char             *text     = malloc(2 * len + 1);

	if (buf != NULL && text != NULL) {
		len = message_pack_unmarked(msg, buf);
		for (size_t i = 0; i < len; i++) {
			text[2 * i]     = digits[buf[i] >> 4];
			text[2 * i + 1] = digits[buf[i] & 15];
		}
		text[2 * len] = '\0';
	} else {
		free(text);
		text = NULL;
	}
	free(buf);
	return text;
}

static int
digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

ProtobufCMessage *
sys_attr_to_message(const ProtobufCMessageDescriptor *type, const char *text)
{
	size_t            len = strlen(text) / 2;
	uint8_t          *buf = malloc(len + 1);
	ProtobufCMessage *msg = NULL;
	bool              ok  = buf != NULL && strlen(text) % 2 == 0;

	for (size_t i = 0; ok && i < len; i++) {
		int hi = digit(text[2 * i]), lo = digit(text[2 * i + 1]);

		ok = hi >= 0 && lo >= 0;
		if (ok)
			buf[i] = (uint8_t)(hi << 4 | lo);
	}
	if (ok)
		msg = protobuf_c_message_unpack(type, NULL, len, buf);
	message_defuse(msg);
	free(buf);
	return msg;
}

char *
sys_attr_finding_key(uint64_t seq)
{
	return str_format(SYS_ATTR_FINDING "%016" PRIx64, seq);
}
