/* Both protocols give a figure the same name, so their two tables of fields do the copying. */
#include "server/host/helper_health.h"

#include <assert.h>

static void
put_field(const struct pbin_field *source, const void *from, ProtobufCType type, void *to)
{
	if (source->type == PBIN_BOOL && type == PROTOBUF_C_TYPE_BOOL) {
		*(protobuf_c_boolean *)to = *(const bool *)from;
	} else if (source->type == PBIN_REAL && type == PROTOBUF_C_TYPE_FLOAT) {
		*(float *)to = (float)*(const double *)from;
	} else if (source->type == PBIN_INT && type == PROTOBUF_C_TYPE_UINT32) {
		*(uint32_t *)to = (uint32_t)*(const int64_t *)from;
	} else {
		assert(source->type == PBIN_INT && type == PROTOBUF_C_TYPE_UINT64);
		*(uint64_t *)to = (uint64_t)*(const int64_t *)from;
	}
}

void
srv_put_helper_health(const struct pbin_nvme_health *from, Ctl__BioHealthResp *to)
{
	for (size_t i = 0; i < PBIN_NVME_HEALTH.n_fields; i++) {
		const struct pbin_field        *source = &PBIN_NVME_HEALTH.fields[i];
		const ProtobufCFieldDescriptor *target =
		    protobuf_c_message_descriptor_get_field_by_name(to->base.descriptor,
								    source->name);

		assert(target != NULL);
		put_field(source, (const char *)from + source->offset, target->type,
			  (char *)to + target->offset);
	}
}
