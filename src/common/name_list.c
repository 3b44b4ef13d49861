/* Names a few of many things in a message, and counts the rest. */
#include "common/name_list.h"

void
name_list_add(struct name_list *list, const char *name)
{
	name_list_addf(list, "%s", name);
}

void
name_list_addf(struct name_list *list, const char *fmt, ...)
{
	va_list ap;

	if (list->n++ >= NAME_LIST_SHOWN && !list->shows_all)
		return;
	strbuf_add(&list->shown, list->n > 1 ? ", " : "");
	va_start(ap, fmt);
	strbuf_vaddf(&list->shown, fmt, ap);
	va_end(ap);
}

void
name_list_write(const struct name_list *list, const char *hint, struct strbuf *out)
{
	strbuf_add(out, strbuf_str(&list->shown));
	if (list->n <= NAME_LIST_SHOWN || list->shows_all)
		return;
	strbuf_addf(out, " and %zu more", list->n - NAME_LIST_SHOWN);
	if (hint != NULL)
		strbuf_addf(out, " (%s)", hint);
}

void
name_list_fini(struct name_list *list)
{
	strbuf_fini(&list->shown);
}
