/* Long texts are truncated. */
#include "server/host/cause.h"

#include <stdio.h>

void
srv_cause_set(struct srv_cause *cause, const char *text)
{
	(void)marks_snprintf(cause->text, sizeof(cause->text), "%s", text);
}

void
srv_cause_set_fault(struct srv_cause *cause, const struct fault *f)
{
	if (f != NULL && fault_has_resolution(f))
		(void)marks_snprintf(cause->text, sizeof(cause->text), "%s; " MARK_FIX "%s",
				     f->description, f->resolution);
	else
		srv_cause_set(cause, f != NULL ? f->description : "");
}
