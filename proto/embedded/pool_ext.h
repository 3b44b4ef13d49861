/*
 * Carries a PoolExtension as an unknown field of any message. protobuf-c keeps unknown fields when
 * it unpacks and packs, so the extension survives copies and forwarding.
 */
#pragma once

#include "embedded/extension.pb-c.h"

/*
 * Adds a packed copy of ext to msg. 0 or -ENOMEM. protobuf_c_message_free_unpacked() releases it;
 * a message that was not unpacked needs pool_ext_clear().
 */
int pool_ext_add(ProtobufCMessage *msg, const Embedded__PoolExtension *ext);
/* Adds the extensions of `from` that msg does not have yet. Otherwise as above. */
int pool_ext_copy(ProtobufCMessage *msg, const ProtobufCMessage *from);
/* Releases all unknown fields of msg. */
void pool_ext_clear(ProtobufCMessage *msg);

/* All extensions of msg merged into one, or NULL in *ret if it has none. 0, -ENOMEM or -EBADMSG. */
int  pool_ext_read(const ProtobufCMessage *msg, Embedded__PoolExtension **ret);
void pool_ext_freep(Embedded__PoolExtension **ext);
