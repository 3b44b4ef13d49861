/* The byte order marks. */
#include "common/encoding.h"

#include <string.h>

#include "common/marks.h"

#define FIX_SAVE MARK_FIX "save the file as UTF-8"

/* That of UTF-32LE begins like that of UTF-16LE, so it comes first. */
static const struct order_mark {
	const char *bytes;
	size_t      size;
	const char *wide_encoding; /* NULL: UTF-8 */
} order_marks[] = {
    {"\xef\xbb\xbf", 3, NULL},   {"\xff\xfe\0\0", 4, "UTF-32LE"}, {"\0\0\xfe\xff", 4, "UTF-32BE"},
    {"\xff\xfe", 2, "UTF-16LE"}, {"\xfe\xff", 2, "UTF-16BE"},
};

static struct order_mark
find_mark(const char *text, size_t len)
{
	for (const struct order_mark *m = order_marks; m < order_marks + ARRAY_SIZE(order_marks);
	     m++)
		if (len >= m->size && memcmp(text, m->bytes, m->size) == 0)
			return *m;
	return (struct order_mark){0};
}

size_t
encoding_mark_size(const char *text, size_t len)
{
	struct order_mark mark = find_mark(text, len);

	return mark.wide_encoding == NULL ? mark.size : 0;
}

int
encoding_refuse_wide(const char *text, size_t len, struct fault *f)
{
	const char *encoding = find_mark(text, len).wide_encoding;

	if (encoding != NULL)
		return fault_plain(f, -EINVAL, "the text is %s; " FIX_SAVE, encoding);
	if (len > 0 && memchr(text, '\0', len) != NULL)
		return fault_plain(f, -EINVAL,
				   "a NUL byte, as in binary files and in UTF-16 or UTF-32 without "
				   "a byte order mark; " FIX_SAVE);
	return 0;
}
