/* The command's side: one dRPC call on a loop of its own. */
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
				   "the server refuses: it uses no certificates, or is of a "
				   "release without revocation");
	(void)fault_plain(f, err, "cannot ask the server at %s: %s", path, strerror(-err));
	fault_resolve(f, "run the command as root on a host whose daos_server is running");
	return err;
}

int
srv_revocation_undo_locally(const char *socket_dir, const struct sec_identity *certificate,
			    uint32_t *ret_changed, struct fault *f)
{
	_cleanup_(freep) char *path = fs_join(socket_dir, SRV_SOCKET_NAME);
	struct sec_identity    copy = *certificate;
	Admin__CertificateId   id   = ADMIN__CERTIFICATE_ID__INIT;
	Admin__CertificateId  *list = &id;
	Admin__RevokeReq       req  = ADMIN__REVOKE_REQ__INIT;
	struct drpc_call_opts  opts = {.path       = path,
				       .module     = DRPC_MODULE_SECURITY_SERVER,
				       .method     = SRV_DRPC_UNREVOKE,
				       .body       = &req.base,
				       .timeout_ms = TIMEOUT_MS};
	struct answer          a    = {0};
	int                    r    = path != NULL ? loop_new(&a.loop) : -ENOMEM;

	if (r < 0)
		return fault_plain(f, r, "%s", strerror(-r));
	id.serial          = copy.serial;
	id.key_id          = copy.key_id;
	req.undo           = true;
	req.certificates   = &list;
	req.n_certificates = 1;

	r = drpc_call_start(a.loop, &opts, on_reply, &a, NULL);
	if (r == 0) {
		loop_run(a.loop);
		r = a.error;
	}
	(void)loop_free(a.loop); /* always NULL */
	if (r < 0)
		return explain(path, r, f);
	*ret_changed = a.changed;
	return 0;
}
