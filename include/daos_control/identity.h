/* As whom, and to which system, a context makes its requests. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

struct daosctl_identity {
	char role[72]; /* the certificate's common name, such as "admin"; empty without TLS */
	char name[72]; /* of the person; empty if the certificate names none */
};

/* Of the context's certificate. It makes no request. */
int daosctl_own_identity(struct daosctl *c, struct daosctl_identity *ret, struct daosctl_error *e);
/* The configured name. Servers of another name refuse requests. Valid as long as c. */
const char *daosctl_system_name(const struct daosctl *c);

#ifdef __cplusplus
}
#endif
