/*
 * Errors of the installed API, made from faults and call outcomes.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "control/control_private.h"

void
ctl_error_from_fault(struct daosctl_error *e, const struct fault *f)
{
	if (e == NULL)
		return;
	*e = (struct daosctl_error){.fault_code = f->code};
	(void)fault_format(f, e->text, sizeof(e->text));
	(void)snprintf(e->brief, sizeof(e->brief), "%s", f->description);
	if (fault_has_resolution(f))
		(void)fault_format_resolution(f, e->resolution, sizeof(e->resolution));
}

/* Servers report a certificate of another role as a failed version check, as DAOS 2.8 does. */
static void
explain_wrong_role(struct daosctl_error *e, const char *message)
{
	const char *mismatch = message != NULL ? strstr(message, "component mismatch (") : NULL;
	char        needed[16], found[16];

	if (mismatch == NULL ||
	    sscanf(mismatch, "component mismatch (req: \"%15[a-z]\" != cert: \"%15[a-z]\")", needed,
		   found) != 2)
		return;
	(void)snprintf(e->brief, sizeof(e->brief),
		       "wrong certificate: it has the role %s, but %s is needed", found, needed);
	(void)snprintf(e->resolution, sizeof(e->resolution),
		       "wrong certificate: it has the role %s; set cert and key in transport_config "
		       "to %s.crt and %s.key",
		       found, needed, needed);
}

void
ctl_error_from_status(struct daosctl_error *e, const struct rpc_status *s)
{
	if (e == NULL)
		return;
	if (s->detail == RPC_DETAIL_FAULT) {
		ctl_error_from_fault(e, &s->fault);
		return;
	}
	*e = (struct daosctl_error){0};
	if (s->detail == RPC_DETAIL_DAOS_STATUS)
		e->daos_status = s->daos_status;
	(void)rpc_status_format(s, e->text, sizeof(e->text));
	(void)snprintf(e->brief, sizeof(e->brief), "%.*s", (int)sizeof(e->brief) - 1, e->text);
	explain_wrong_role(e, s->message);
}

int
ctl_error_set(struct daosctl_error *e, int err, const char *fmt, ...)
{
	va_list ap;

	if (e == NULL)
		return err;
	*e = (struct daosctl_error){0};
	va_start(ap, fmt);
	(void)vsnprintf(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	(void)snprintf(e->brief, sizeof(e->brief), "%.*s", (int)sizeof(e->brief) - 1, e->text);
	return err;
}

void
ctl_error_append(struct daosctl_error *e, const char *cause)
{
	size_t len = strlen(e->text);

	(void)snprintf(e->text + len, sizeof(e->text) - len, ": %s", cause);
}
