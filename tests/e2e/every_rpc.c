/*
 * usage: every_rpc CONTROL_YML HOST POOL LABEL
 *
 * Calls each method of the policy table once, with the certificate of CONTROL_YML, which must not be
 * an administrator's. Requests name POOL, and a new pool's label is LABEL. Prints a line for each:
 * the method, then "denied", "unimplemented", "unanswered" or "admitted", then the error.
 */
#include <stdio.h>
#include <string.h>

#include "common/pool_prop.h"
#include "common/str.h"
#include "common/version.h"
#include "config/config.h"
#include "descriptors.h"
#include "mgmt/pool.pb-c.h"
#include "rpc/policy.h"
#include "rpc/rpc.h"

#define WAIT_MS 60000

struct run {
	struct loop        *loop;
	struct rpc_channel *channel;
	const char         *system, *pool;
	Mgmt__PoolProperty  label, *properties;
};

static const char *
verdict_of(const struct rpc_status *status)
{
	if (status->local)
		return "unanswered";
	/* Upstream's server wraps the status into the text of another. */
	if (status->code == RPC_PERMISSION_DENIED ||
	    strstr(status->message ?: "", "code = PermissionDenied") != NULL)
		return "denied";
	return status->code == RPC_UNIMPLEMENTED ? "unimplemented" : "admitted";
}

static void
on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	const char *text = status->message ?: "";

	printf(" %s %.*s\n", verdict_of(status), (int)strcspn(text, "\n"), text);
	loop_stop(arg);
}

static void
set_text(ProtobufCMessage *req, const char *name, const char *value)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(req->descriptor, name);

	if (field != NULL && field->type == PROTOBUF_C_TYPE_STRING &&
	    field->label != PROTOBUF_C_LABEL_REPEATED)
		memcpy((char *)req + field->offset, &value, sizeof(value));
}

static int
call(struct run *run, const ProtobufCServiceDescriptor *service, const char *method)
{
	const ProtobufCMessageDescriptor *type =
	    protobuf_c_service_descriptor_get_method_by_name(service, method)->input;
	_cleanup_(freep) ProtobufCMessage *req = malloc(type->sizeof_message);
	int                                r;

	if (req == NULL)
		return -ENOMEM;
	protobuf_c_message_init(type, req);
	set_text(req, "sys", run->system);
	set_text(req, "id", run->pool);
	set_text(req, "pool_id", run->pool);
	if (type == &mgmt__pool_create_req__descriptor) {
		set_text(req, "uuid", run->pool);
		((Mgmt__PoolCreateReq *)req)->properties   = &run->properties;
		((Mgmt__PoolCreateReq *)req)->n_properties = 1;
	}
	printf("%s", method);
	r = rpc_channel_call(run->channel, service, method, req, WAIT_MS, on_reply, run->loop,
			     NULL);
	if (r == 0)
		loop_run(run->loop);
	return r;
}

static int
call_row(struct run *run, const struct rpc_policy *p)
{
	for (const ProtobufCServiceDescriptor *const *s = all_services; *s != NULL; s++)
		if (str_starts(p->path + 1, (*s)->name))
			return call(run, *s, p->name);
	return -ENOENT;
}

int
main(int argc, char **argv)
{
	struct cfg_problems     problems = CFG_PROBLEMS_INIT;
	struct rpc_channel_opts opts     = {.component = SEC_COMPONENT_ADMIN};
	struct run              run      = {.label = MGMT__POOL_PROPERTY__INIT};
	struct cfg_control     *cfg;
	struct rpc_io          *io;
	char                    system[128];
	int                     r;

	if (argc != 5 || cfg_control_load(argv[1], NULL, &cfg, &problems) < 0 ||
	    sec_tls_load(&cfg->transport_config, SEC_ROLE_ADMIN, &opts.tls, NULL) < 0 ||
	    loop_new(&run.loop) < 0 || rpc_io_new(run.loop, 0, &io) < 0)
		return 2;
	(void)snprintf(system, sizeof(system), "%s-" DAOS_VERSION, cfg->name);
	opts.host            = argv[2];
	opts.port            = (uint16_t)cfg->port;
	run.system           = system;
	run.pool             = argv[3];
	run.label.number     = pool_prop_find(POOL_PROP_LABEL)->number;
	run.label.value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	run.label.strval     = argv[4];
	run.properties       = &run.label;

	r = rpc_channel_new(io, &opts, &run.channel);
	for (size_t i = 0; r == 0 && i < rpc_policy_count; i++)
		r = call_row(&run, &rpc_policies[i]);
	(void)rpc_channel_free(run.channel);
	(void)rpc_io_free(io);
	(void)sec_tls_free(opts.tls);
	(void)loop_free(run.loop);
	(void)cfg_control_free(cfg);
	cfg_problems_fini(&problems);
	return r < 0;
}
