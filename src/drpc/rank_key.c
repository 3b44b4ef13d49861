/* The rank key as text, as a protobuf field and as a file. */
#include "drpc/rank_key.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "common/fs.h"
#include "common/str.h"

#define FIELD_NUMBER 1000
#define PATH_FORMAT  "%s/daos_sys/rank_key"

int
rank_key_generate(struct rank_key *ret)
{
	uint8_t bytes[RANK_KEY_LEN / 2];

	if (getentropy(bytes, sizeof(bytes)) != 0)
		return -errno;
	for (size_t i = 0; i < sizeof(bytes); i++)
		(void)snprintf(ret->s + 2 * i, 3, "%02x", bytes[i]);
	return 0;
}

int
rank_key_parse(const char *text, size_t len, struct rank_key *ret)
{
	if (len != RANK_KEY_LEN)
		return -EINVAL;
	for (size_t i = 0; i < len; i++)
		if (!isxdigit((unsigned char)text[i]))
			return -EINVAL;
	memcpy(ret->s, text, len);
	ret->s[len] = '\0';
	return 0;
}

/* protobuf-c keeps the length prefix, here one byte, as part of an unknown field's data. */
void
rank_key_attach(ProtobufCMessage *msg, const struct rank_key *key, struct rank_key_field *mem)
{
	mem->bytes[0] = key->s[0] != '\0' ? RANK_KEY_LEN : 0;
	memcpy(mem->bytes + 1, key->s, mem->bytes[0]);
	mem->field =
	    (ProtobufCMessageUnknownField){.tag       = FIELD_NUMBER,
					   .wire_type = PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
					   .len       = 1U + mem->bytes[0],
					   .data      = mem->bytes};
	msg->unknown_fields   = &mem->field;
	msg->n_unknown_fields = 1;
}

int
rank_key_extract(const ProtobufCMessage *msg, struct rank_key *ret)
{
	for (unsigned i = 0; i < msg->n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *u = &msg->unknown_fields[i];

		if (u->tag != FIELD_NUMBER || u->wire_type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
			continue;
		if (u->len > 1)
			return rank_key_parse((const char *)u->data + 1, u->len - 1, ret);
		*ret = (struct rank_key){0};
		return 0;
	}
	return -ENOENT;
}

int
rank_key_load(const char *dir, struct rank_key *ret)
{
	_cleanup_(freep) char *path = str_format(PATH_FORMAT, dir);
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	int r = path != NULL ? fs_read_file(path, RANK_KEY_LEN, &text, &len) : -ENOMEM;

	return r < 0 ? r : rank_key_parse(text, len, ret);
}

int
rank_key_save(const char *dir, const struct rank_key *key)
{
	_cleanup_(freep) char *path   = str_format(PATH_FORMAT, dir);
	struct rank_key        stored = {0};

	if (rank_key_load(dir, &stored) == 0 && str_eq(stored.s, key->s))
		return 0;
	return path != NULL ? fs_write_atomic(path, key->s, RANK_KEY_LEN, 0600) : -ENOMEM;
}
