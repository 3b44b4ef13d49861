/* The mark as an unknown field of protobuf-c. */
#include "server/request/boot_join.h"

#include <assert.h>

#include "common/util.h"

#define FIELD_NUMBER 1011

void
srv_boot_join_set(Mgmt__JoinReq *req, struct srv_boot_join_mark *mem)
{
	static uint8_t yes = 1;

	assert(req->base.n_unknown_fields < ARRAY_SIZE(mem->fields));
	for (unsigned i = 0; i < req->base.n_unknown_fields; i++)
		mem->fields[i] = req->base.unknown_fields[i];
	mem->fields[req->base.n_unknown_fields++] = (ProtobufCMessageUnknownField){
	    .tag = FIELD_NUMBER, .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT, .len = 1, .data = &yes};
	req->base.unknown_fields = mem->fields;
}

bool
srv_boot_join_is_set(const Mgmt__JoinReq *req)
{
	for (unsigned i = 0; i < req->base.n_unknown_fields; i++)
		if (req->base.unknown_fields[i].tag == FIELD_NUMBER)
			return true;
	return false;
}
