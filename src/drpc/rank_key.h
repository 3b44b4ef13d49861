/*
 * The rank key, with which embedded engines authenticate their messages to each other.
 *
 * It travels as field 1000 of JoinResp and SetRankReq. An empty field 1000 in JoinReq asks for it.
 * The field is not in the .proto files, which stay identical to DAOS 2.8: other programs skip it,
 * and code that prints a message by its descriptor cannot reveal it.
 */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "common/util.h"

#define RANK_KEY_LEN 64 /* hexadecimal digits */

struct rank_key {
	char s[RANK_KEY_LEN + 1]; /* empty: no key */
};

/* Memory for the field. It must live until the message is packed. */
struct rank_key_field {
	ProtobufCMessageUnknownField field;
	uint8_t                      bytes[1 + RANK_KEY_LEN];
};

int rank_key_generate(struct rank_key *ret);
/* -EINVAL unless the text is RANK_KEY_LEN hexadecimal digits. */
int rank_key_parse(const char *text, size_t len, struct rank_key *ret);
/* Adds the field to a message that the caller has initialised. */
void rank_key_attach(ProtobufCMessage *msg, const struct rank_key *key, struct rank_key_field *mem);
/* -ENOENT: the message has no such field. -EINVAL: it is neither empty nor a key. */
int rank_key_extract(const ProtobufCMessage *msg, struct rank_key *ret);

/* The engine's copy, `<dir>/daos_sys/rank_key`, which only its owner can read. Blocking. */
int rank_key_load(const char *dir, struct rank_key *ret);
int rank_key_save(const char *dir, const struct rank_key *key);
