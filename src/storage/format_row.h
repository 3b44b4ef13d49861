/* The rows of a format's answer. */
#pragma once

#include "storage_private.h"

/* One line. dmg prints no info of a row, so a plain fault's resolution is part of it. Returns buf. */
char *stor_refusal_text(const struct fault *f, char *buf, size_t size);
/* f NULL or unset: success, with an optional remark. 0 or -ENOMEM. */
int stor_format_row_make(const struct stor_engine *e, const char *name, enum stor_status failure,
			 const struct fault *f, const char *info, uint32_t role_bits,
			 struct stor_format_row *ret);
