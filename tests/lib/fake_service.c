#include "fake_service.h"

#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "ctl/smd.pb-c.h"
#include "json_message.h"
#include "message_text.h"
#include "mgmt/mgmt.pb-c.h"

static const struct {
	int         id;
	const char *name;
} methods[] = {
    {207, "PoolCreate"},       {208, "PoolDestroy"},     {213, "PoolGetACL"},
    {215, "PoolOverwriteACL"}, {216, "PoolUpdateACL"},   {217, "PoolDeleteACL"},
    {222, "ListContainers"},   {223, "PoolQuery"},       {224, "PoolSetProp"},
    {226, "PoolReintegrate"},  {227, "ContSetOwner"},    {228, "PoolExclude"},
    {229, "PoolExtend"},       {230, "PoolEvict"},       {231, "PoolDrain"},
    {237, "PoolGetProp"},      {239, "PoolUpgrade"},     {240, "PoolQueryTarget"},
    {250, "PoolRebuildStart"}, {251, "PoolRebuildStop"}, {252, "PoolSelfHealEval"},
    {242, "SystemCheckStart"}, {243, "SystemCheckStop"}, {244, "SystemCheckQuery"},
    {246, "SystemCheckRepair"}, {249, "SystemCheckSetPolicy"},
};

/* Those that no gRPC method has the messages of: about devices, and one about the group. */
static const struct {
	int                               id;
	const char                       *name;
	const ProtobufCMessageDescriptor *input, *output;
} other_methods[] = {
    {210, "BioHealth", &ctl__bio_health_req__descriptor, &ctl__bio_health_resp__descriptor},
    {211, "SmdDevs", &ctl__smd_dev_req__descriptor, &ctl__smd_dev_resp__descriptor},
    {212, "SmdPools", &ctl__smd_pool_req__descriptor, &ctl__smd_pool_resp__descriptor},
    {220, "SetFaulty", &ctl__set_faulty_req__descriptor, &ctl__dev_manage_resp__descriptor},
    {221, "ReplaceStorage", &ctl__dev_replace_req__descriptor, &ctl__dev_manage_resp__descriptor},
    {241, "LedManage", &ctl__led_manage_req__descriptor, &ctl__dev_manage_resp__descriptor},
    {248, "GroupStatusGet", &mgmt__get_group_status_req__descriptor,
     &mgmt__get_group_status_resp__descriptor},
};

struct method {
	const char                       *name;
	const ProtobufCMessageDescriptor *input, *output;
};

static struct method
find_method(int id)
{
	struct method found = {0};

	for (size_t i = 0; i < sizeof(other_methods) / sizeof(other_methods[0]); i++)
		if (other_methods[i].id == id)
			found = (struct method){other_methods[i].name, other_methods[i].input,
						other_methods[i].output};
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
		const ProtobufCMethodDescriptor *m;

		if (methods[i].id != id)
			continue;
		m = protobuf_c_service_descriptor_get_method_by_name(&mgmt__mgmt_svc__descriptor,
								     methods[i].name);
		found = (struct method){m->name, m->input, m->output};
	}
	return found;
}

/* ---- the record of calls ---- */

static void
record(const char *dir, const char *name, const ProtobufCMessage *req)
{
	char   path[512], *line = NULL;
	FILE  *f;
	size_t len;

	f = open_memstream(&line, &len);
	if (f == NULL)
		return;
	fputs(name, f);
	message_print(f, req);
	fputc('\n', f);
	fclose(f);
	(void)snprintf(path, sizeof(path), "%s/fake_engine.calls", dir);
	f = fopen(path, "a");
	if (f != NULL) {
		fwrite(line, 1, len, f); /* one write: several may be at it */
		fclose(f);
	}
	free(line);
}

/* ---- answers ---- */

/* Three replicas of the service unless asked otherwise, on the first ranks. */
static size_t
pack_created(const Mgmt__PoolCreateReq *req, uint8_t *buf)
{
	Mgmt__PoolCreateResp resp = MGMT__POOL_CREATE_RESP__INIT;
	size_t               want = req->num_svc_reps > 0 ? req->num_svc_reps : 3;

	resp.svc_ldr      = req->ranks[0];
	resp.svc_reps     = req->ranks;
	resp.n_svc_reps   = want < req->n_ranks ? want : req->n_ranks;
	resp.tgt_ranks    = req->ranks;
	resp.n_tgt_ranks  = req->n_ranks;
	resp.tier_bytes   = req->tier_bytes;
	resp.n_tier_bytes = req->n_tier_bytes;
	return mgmt__pool_create_resp__pack(&resp, buf);
}

static size_t
pack_queried(const Mgmt__PoolQueryReq *req, uint8_t *buf)
{
	Mgmt__PoolQueryResp resp = MGMT__POOL_QUERY_RESP__INIT;

	resp.uuid           = req->id;
	resp.svc_ldr        = req->svc_ranks[0];
	resp.svc_reps       = req->svc_ranks;
	resp.n_svc_reps     = req->n_svc_ranks;
	resp.state          = MGMT__POOL_SERVICE_STATE__Ready;
	resp.total_targets  = 1;
	resp.active_targets = 1;
	resp.total_engines  = 1;
	resp.query_mask     = req->query_mask;
	return mgmt__pool_query_resp__pack(&resp, buf);
}

static void
wait_for(const char *path)
{
	struct stat     st;
	struct timespec pause = {.tv_nsec = 10000000};

	while (stat(path, &st) != 0)
		nanosleep(&pause, NULL);
}

/* The JSON the test has put there, or NULL. */
static json_t *
scripted(const char *dir, const char *name)
{
	char         path[512];
	json_t      *json;
	json_error_t e;
	json_t      *v;

	(void)snprintf(path, sizeof(path), "%s/answer.%s", dir, name);
	json = json_load_file(path, 0, &e);
	if (json == NULL)
		return NULL;
	v = json_object_get(json, "_wait");
	if (v != NULL)
		wait_for(json_string_value(v));
	if (json_object_get(json, "_exit") != NULL) {
		kill(getppid(), SIGKILL);
		for (;;)
			pause(); /* this process goes with its parent */
	}
	json_object_del(json, "_wait");
	json_object_del(json, "_exit");
	return json;
}

long
fake_service_answer(const char *dir, int id, const uint8_t *body, size_t len, uint8_t *buf,
		    size_t size)
{
	struct method     m = find_method(id);
	ProtobufCMessage *req, *resp = NULL;
	json_t           *json;
	long              n = 0;

	if (m.name == NULL)
		return -1;
	req = protobuf_c_message_unpack(m.input, NULL, len, body);
	if (req == NULL)
		return -1;
	record(dir, m.name, req);
	json = scripted(dir, m.name);
	if (id == 223 && json != NULL && json_object_del(json, "_same_uuid") == 0)
		json_object_set_new(json, "uuid", json_string(((Mgmt__PoolQueryReq *)req)->id));
	if (id == 237 && json != NULL && json_object_del(json, "_label_by_uuid") == 0)
		json_object_set_new(
		    json_array_get(json_object_get(json, "properties"), 0), "strval",
		    json_sprintf("p%s", strrchr(((Mgmt__PoolGetPropReq *)req)->id, '-')));
	if (json != NULL)
		resp = json_message(m.output, json);
	if (resp != NULL && protobuf_c_message_get_packed_size(resp) <= size)
		n = (long)protobuf_c_message_pack(resp, buf);
	else if (json == NULL && id == 207 && ((Mgmt__PoolCreateReq *)req)->n_ranks < size / 3)
		n = (long)pack_created((Mgmt__PoolCreateReq *)req, buf);
	else if (json == NULL && id == 223)
		n = (long)pack_queried((Mgmt__PoolQueryReq *)req, buf);
	if (resp != NULL)
		protobuf_c_message_free_unpacked(resp, NULL);
	json_decref(json);
	protobuf_c_message_free_unpacked(req, NULL);
	return n;
}
