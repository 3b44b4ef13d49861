/* The rows of a format's answer. */
#include "format_row.h"

#include <stdio.h>
#include <string.h>

static void
row_fini(struct stor_format_row *row)
{
	free(row->name);
	free(row->error);
	free(row->info);
}

void
stor_format_resp_fini(struct stor_format_resp *r)
{
	vec_foreach (&r->scm, row)
		row_fini(row);
	vec_foreach (&r->bdev, row)
		row_fini(row);
	vec_fini(&r->scm);
	vec_fini(&r->bdev);
}

static char *
fault_info(const struct fault *f)
{
	char buf[1024];

	if (!fault_has_resolution(f))
		return strdup("");
	return strdup(fault_is_coded(f) ? fault_format_resolution(f, buf, sizeof(buf))
					: f->resolution);
}

char *
stor_refusal_text(const struct fault *f, char *buf, size_t size)
{
	if (fault_is_coded(f) || !fault_has_resolution(f))
		return fault_format(f, buf, size);
	return marks_snprintf(buf, size, "%s; " MARK_FIX "%s", f->description, f->resolution);
}

int
stor_format_row_make(const struct stor_engine *e, const char *name, enum stor_status failure,
		     const struct fault *f, const char *info, uint32_t role_bits,
		     struct stor_format_row *ret)
{
	bool                   bad = f != NULL && f->set;
	char                   text[1600];
	struct stor_format_row row = {
	    .engine_idx = e->idx,
	    .name       = strdup(name),
	    .status     = bad ? failure : STOR_STATUS_SUCCESS,
	    .error      = strdup(bad ? stor_refusal_text(f, text, sizeof(text)) : ""),
	    .info       = bad ? fault_info(f) : strdup(info ? info : ""),
	    .role_bits  = role_bits,
	};

	if (row.name == NULL || row.error == NULL || row.info == NULL) {
		row_fini(&row);
		return -ENOMEM;
	}
	*ret = row;
	return 0;
}
