/* Text that people write is UTF-8. Nothing is converted, and no encoding is guessed. */
#pragma once

#include "common/fault.h"

/* The size of the UTF-8 byte order mark with which the text begins, or 0. */
size_t encoding_mark_size(const char *text, size_t len);
/* 0, or -EINVAL with a plain fault if the text has the mark of another encoding, or a NUL byte. */
int encoding_refuse_wide(const char *text, size_t len, struct fault *f);
