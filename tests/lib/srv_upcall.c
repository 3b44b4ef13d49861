/*
 * One upcall to a server from a test, as an engine makes it:
 *
 *	srv_upcall SOCKET METHOD JSON
 *
 * METHOD is the number, JSON has the request's fields. Prints the answer as one line, or the dRPC status when it is
 * not SUCCESS.
 */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "drpc/drpc.h"
#include "json_message.h"
#include "message_text.h"
#include "mgmt/system.pb-c.h"
#include "shared/check_engine.pb-c.h"
#include "shared/event.pb-c.h"
#include "srv/srv.pb-c.h"

static const struct method {
	int                               id;
	const ProtobufCMessageDescriptor *req, *resp;
} methods[] = {
    {301, &srv__notify_ready_req__descriptor, &srv__notify_ready_req__descriptor}, /* no body */
    {303, &srv__get_pool_svc_req__descriptor, &srv__get_pool_svc_resp__descriptor},
    {304, &shared__cluster_event_req__descriptor, &shared__cluster_event_resp__descriptor},
    {305, &srv__pool_find_by_label_req__descriptor, &srv__pool_find_by_label_resp__descriptor},
    {306, &shared__check_list_pool_req__descriptor, &shared__check_list_pool_resp__descriptor},
    {307, &shared__check_reg_pool_req__descriptor, &shared__check_reg_pool_resp__descriptor},
    {308, &shared__check_dereg_pool_req__descriptor, &shared__check_dereg_pool_resp__descriptor},
    {309, &shared__check_report_req__descriptor, &shared__check_report_resp__descriptor},
    {310, &srv__list_pools_req__descriptor, &srv__list_pools_resp__descriptor},
    {311, &mgmt__system_get_prop_req__descriptor, &mgmt__system_get_prop_resp__descriptor},
};
static const struct method *method;

static void
done(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	if (err < 0) {
		printf("error %d\n", err);
	} else if (status != DRPC__STATUS__SUCCESS) {
		printf("%s\n", drpc_status_name(status));
	} else {
		ProtobufCMessage *resp = protobuf_c_message_unpack(method->resp, NULL, len, body);

		if (resp != NULL) {
			message_print(stdout, resp);
			protobuf_c_message_free_unpacked(resp, NULL);
		}
		putchar('\n');
	}
	loop_stop(arg);
}

int
main(int argc, char **argv)
{
	struct loop          *l;
	json_error_t          e;
	json_t               *json;
	ProtobufCMessage     *req;
	struct drpc_call_opts o;

	for (size_t i = 0; argc == 4 && i < sizeof(methods) / sizeof(methods[0]); i++)
		if (methods[i].id == strtol(argv[2], NULL, 10))
			method = &methods[i];
	json = method != NULL ? json_loads(argv[3], 0, &e) : NULL;
	req  = json != NULL ? json_message(method->req, json) : NULL;
	if (req == NULL || loop_new(&l) < 0) {
		fprintf(stderr, "usage: srv_upcall SOCKET METHOD JSON\n");
		return 2;
	}
	o = (struct drpc_call_opts){.path       = argv[1],
				    .module     = DRPC_MODULE_SRV,
				    .method     = method->id,
				    .body       = req,
				    .timeout_ms = 30000};
	if (drpc_call_start(l, &o, done, l, NULL) < 0)
		return 1;
	loop_run(l);
	(void)loop_free(l);
	protobuf_c_message_free_unpacked(req, NULL);
	json_decref(json);
	return 0;
}
