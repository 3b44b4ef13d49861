/*
 * UUIDs as text: always lower case, always 36 characters.
 */
#pragma once

#include "common/util.h"

#define UUID_TEXT_LEN 36
#define UUID_BYTES    16

struct uuid {
	char s[UUID_TEXT_LEN + 1]; /* empty string = no UUID */
};

/* A fresh random (version 4) UUID. */
void uuid_new(struct uuid *ret);
/* Accepts 8-4-4-4-12 hex in any case, stores it lower case. 0 or -EINVAL. */
int uuid_from_text(const char *text, struct uuid *ret);
/* The same for what people and other programs write: also in braces, as `urn:uuid:`, and without dashes. */
int uuid_read(const char *text, struct uuid *ret);
/* The binary form, which sorts like the text. An empty UUID gives zeros. */
void uuid_to_bytes(const struct uuid *uuid, uint8_t ret[UUID_BYTES]);
void uuid_from_bytes(const uint8_t bytes[UUID_BYTES], struct uuid *ret);
