/* The commands' side. A change is one dRPC call on a loop of its own. */
#include "server/revocation/local.h"

#include <string.h>

#include "admin/revocation.pb-c.h"
#include "common/fs.h"
#include "drpc/drpc.h"
#include "server/host/preflight.h"

#define TIMEOUT_MS 30000

struct answer {
	struct loop *loop;
	int          error;
	uint32_t     changed;
	struct fault refusal;
};

static void
on_reply(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct answer     *a    = arg;
	Admin__RevokeResp *resp = NULL;

	if (err == 0 && status == DRPC__STATUS__SUCCESS)
		resp = admin__revoke_resp__unpack(NULL, len, body);
	if (resp != NULL) {
		a->changed = resp->changed;
		if (!str_empty(resp->refusal))
			a->error = fault_plain(&a->refusal, -EBADE, "%s", resp->refusal);
		admin__revoke_resp__free_unpacked(resp, NULL);
	} else {
		a->error = err < 0 ? err : -ENOTSUP;
	}
	loop_stop(a->loop);
}

static int
explain(const char *path, int err, struct fault *f)
{
	if (err == -ENOTSUP)
		return fault_plain(f, err,
				   "the server refuses: it uses no certificates, or is of an "
				   "earlier release");
	(void)fault_plain(f, err, "cannot ask the server at %s: %s", path, strerror(-err));
	fault_resolve(f, "run the command as root on a host whose daos_server is running");
	return err;
}

int
srv_revocation_change_locally(const char *socket_dir, const struct sec_identity *certificate,
			      bool undo, uint32_t *ret_changed, struct fault *f)
{
	_cleanup_(freep) char *path = fs_join(socket_dir, SRV_SOCKET_NAME);
	struct sec_identity    copy = *certificate;
	Admin__CertificateId   id   = ADMIN__CERTIFICATE_ID__INIT;
	Admin__CertificateId  *list = &id;
	Admin__RevokeReq       req  = ADMIN__REVOKE_REQ__INIT;
	struct drpc_call_opts  opts = {.path       = path,
				       .module     = DRPC_MODULE_SECURITY_SERVER,
				       .method     = SRV_DRPC_REVOKE,
				       .body       = &req.base,
				       .timeout_ms = TIMEOUT_MS};
	struct answer          a    = {0};
	int                    r    = path != NULL ? loop_new(&a.loop) : -ENOMEM;

	if (r < 0)
		return fault_plain(f, r, "%s", strerror(-r));
	id.serial       = copy.serial;
	id.key_id       = copy.key_id;
	id.name         = copy.name;
	id.not_a_server = copy.role != SEC_COMPONENT_UNDEFINED && copy.role != SEC_COMPONENT_SERVER;
	req.undo        = undo;
	req.certificates   = &list;
	req.n_certificates = 1;

	r = drpc_call_start(a.loop, &opts, on_reply, &a, NULL);
	if (r == 0) {
		loop_run(a.loop);
		r = a.error;
	}
	(void)loop_free(a.loop); /* always NULL */
	if (a.refusal.set)
		return fault_plain(f, r, "%s", a.refusal.description);
	if (r < 0)
		return explain(path, r, f);
	*ret_changed = a.changed;
	return 0;
}

int
srv_revocation_check_file(const struct cfg_server *cfg, const char *path, struct fault *f)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations list = {0};
	struct fault                                           why  = FAULT_INIT;
	struct sec_identity                                    id;

	/* Loading the file reports its other problems. */
	if (cfg->transport_config.allow_insecure || str_empty(path) ||
	    sec_identity_of_file(path, &id, &why) < 0)
		return 0;
	srv_revocation_read_copies(cfg, &list);
	return sec_revocations_cover(&list, id.serial, id.key_id)
		   ? sec_fault_revoked(f, path, id.serial)
		   : 0;
}
