/* The mark as an unknown field of protobuf-c. */
#include "admin/states_only.h"

#define FIELD_NUMBER 1000

void
states_only_set(Mgmt__SystemQueryReq *req)
{
	static uint8_t                      yes   = 1;
	static ProtobufCMessageUnknownField field = {
	    .tag = FIELD_NUMBER, .wire_type = PROTOBUF_C_WIRE_TYPE_VARINT, .len = 1, .data = &yes};

	req->base.unknown_fields   = &field;
	req->base.n_unknown_fields = 1;
}

bool
states_only_is_set(const Mgmt__SystemQueryReq *req)
{
	for (unsigned i = 0; i < req->base.n_unknown_fields; i++) {
		const ProtobufCMessageUnknownField *field = &req->base.unknown_fields[i];

		if (field->tag == FIELD_NUMBER && field->wire_type == PROTOBUF_C_WIRE_TYPE_VARINT)
			return field->len == 1 && field->data[0] == 1;
	}
	return false;
}
