/*
 * Collects reasons and warnings while a pool request runs, and adds them to its response.
 */
#include "engine/pool_notes.h"

#include "common/str.h"
#include "embedded/pool_ext.h"
#include "poolsvc/props.h"

void
eng_notes_fini(struct eng_notes *notes)
{
	vec_free_all(&notes->warnings);
}

void
eng_notes_warn(struct eng_notes *notes, const char *fmt, ...)
{
	struct strbuf buf = STRBUF_INIT;
	va_list       ap;
	char         *text;

	va_start(ap, fmt);
	strbuf_vaddf(&buf, fmt, ap);
	va_end(ap);
	text = strbuf_take(&buf);
	if (text != NULL && vec_push(&notes->warnings, text) < 0)
		free(text);
}

void
eng_notes_warn_props(struct eng_notes *notes, Mgmt__PoolProperty *const *props, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		uint32_t    number = props[i]->number;
		const char *why;

		if (props[i]->value_case != MGMT__POOL_PROPERTY__VALUE_NUMVAL)
			continue;
		why = ps_prop_without_effect(number, props[i]->numval);
		if (why != NULL)
			eng_notes_warn(notes, "%sproperty %s has no effect: the embedded engine %s",
				       number == PS_PROP_SELF_HEAL ? "rebuild in " : "",
				       ps_prop_name(number), why);
	}
}

int32_t
eng_notes_from_answers(struct eng_notes *notes, const struct eng_answer *answers, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct eng_answer *a = &answers[i];

		if (a->status == 0)
			continue;
		if (a->resp == NULL)
			return fault_plain(&notes->why, a->status, "rank %u does not answer",
					   a->rank);
		return fault_plain(&notes->why, a->status, "rank %u: %s", a->rank,
				   str_empty(a->resp->reason) ? "see its engine log"
							      : a->resp->reason);
	}
	return 0;
}

void
eng_notes_attach(struct eng_notes *notes, ProtobufCMessage *resp)
{
	Embedded__PoolExtension ext = EMBEDDED__POOL_EXTENSION__INIT;

	if (!notes->why.set && notes->warnings.n == 0)
		return;
	ext.reason     = notes->why.description;
	ext.warnings   = notes->warnings.v;
	ext.n_warnings = notes->warnings.n;
	(void)pool_ext_add(resp, &ext); /* without memory the status goes alone */
}
