/*
 * Errors of the installed API, made from faults and call outcomes.
 */
#include <daos_control/advice.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/foreign_phrases.h"
#include "transport/internal.h"
#include "transport/unsupported.h"

/* The released struct has no field for the advice, so it takes the end of the resolution's buffer. */
#define ADVICE_OFFSET (sizeof((struct daosctl_error){0}.resolution) - FAULT_ADVICE_SIZE)

const char *
daosctl_error_advice(const struct daosctl_error *e)
{
	return strlen(e->resolution) < ADVICE_OFFSET ? e->resolution + ADVICE_OFFSET : "";
}

void
ctl_error_advise(struct daosctl_error *e, struct advice_step step)
{
	if (e != NULL && strlen(e->resolution) < ADVICE_OFFSET)
		(void)advice_list_add_bounded(e->resolution + ADVICE_OFFSET, step);
}

void
ctl_error_advise_all(struct daosctl_error *e, const char *list)
{
	_cleanup_(freep) char *copy   = strdup(list); /* without memory, the text must do */
	char                  *cursor = copy;
	struct advice_step     step;

	while (advice_list_next(&cursor, &step))
		ctl_error_advise(e, step);
}

void
ctl_error_from_fault(struct daosctl_error *e, const struct fault *f)
{
	if (e == NULL)
		return;
	*e = (struct daosctl_error){.fault_code = f->code};
	(void)fault_format(f, e->text, sizeof(e->text));
	(void)snprintf(e->brief, sizeof(e->brief), "%s", f->description);
	if (fault_has_resolution(f))
		(void)fault_format_resolution(f, e->resolution, ADVICE_OFFSET);
	memcpy(e->resolution + ADVICE_OFFSET, f->advice, FAULT_ADVICE_SIZE);
}

/* Servers report a certificate of another role as a failed version check, as DAOS 2.8 does. */
static void
explain_wrong_role(struct daosctl_error *e, const char *message)
{
	const char *mismatch = message != NULL ? strstr(message, FOREIGN_ROLE_MISMATCH) : NULL;
	char        needed[16], found[16];

	if (message != NULL && strstr(message, "viewer " FOREIGN_NO_PERMISSION) != NULL)
		(void)marks_snprintf(e->resolution, ADVICE_OFFSET,
				     "a viewer may only read: " MARK_FIX
				     "set cert and key in transport_config to an "
				     "administrator's");
	if (mismatch == NULL ||
	    sscanf(mismatch, FOREIGN_ROLE_MISMATCH "req: \"%15[a-z]\" != cert: \"%15[a-z]\")",
		   needed, found) != 2)
		return;
	(void)snprintf(e->brief, sizeof(e->brief),
		       "wrong certificate: it has the role %s, but %s is needed", found, needed);
	if (str_eq(found, "undefined") && str_eq(needed, "admin")) {
		(void)marks_snprintf(e->resolution, ADVICE_OFFSET,
				     "the server's release does not know the role of this certificate; "
				     MARK_FIX "check its last CN, upgrade the server, or set cert and "
				     "key in transport_config to admin.crt and admin.key");
		return;
	}
	(void)marks_snprintf(e->resolution, sizeof(e->resolution),
			     "wrong certificate: it has the role %s; " MARK_FIX
			     "set cert and key in transport_config "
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
	(void)marks_snprintf(e->brief, sizeof(e->brief), "%s", e->text);
	memcpy(e->resolution + ADVICE_OFFSET, s->fault.advice, FAULT_ADVICE_SIZE);
	explain_wrong_role(e, s->message);
	if (s->code == RPC_UNIMPLEMENTED && !s->local) {
		(void)marks_snprintf(e->brief, sizeof(e->brief), "%s; " CTL_FIX_UNSUPPORTED, e->text);
		(void)marks_snprintf(e->resolution, ADVICE_OFFSET, CTL_UNSUPPORTED_ADVICE);
	}
}

int
ctl_error_set(struct daosctl_error *e, int err, const char *fmt, ...)
{
	va_list ap;

	if (e == NULL)
		return err;
	*e = (struct daosctl_error){0};
	va_start(ap, fmt);
	(void)marks_vsnprintf(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	(void)marks_snprintf(e->brief, sizeof(e->brief), "%s", e->text);
	return err;
}

void
ctl_error_append(struct daosctl_error *e, const char *cause)
{
	size_t len = strlen(e->text);

	(void)marks_snprintf(e->text + len, sizeof(e->text) - len, ": %s", cause);
}
