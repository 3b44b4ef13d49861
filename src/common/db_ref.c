#include "common/db_ref.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/str.h"

#define ID_DIGITS 16

const char *
db_ref_text(struct db_ref ref, char buf[DB_REF_TEXT_SIZE])
{
	(void)snprintf(buf, DB_REF_TEXT_SIZE, "%016" PRIx64 ".%" PRIu32, ref.id, ref.number);
	return buf;
}

int
db_ref_parse(const char *text, size_t len, struct db_ref *ret)
{
	char          copy[DB_REF_TEXT_SIZE] = "", again[DB_REF_TEXT_SIZE];
	struct db_ref ref;

	if (len <= ID_DIGITS + 1 || len >= sizeof(copy))
		return -EINVAL;
	memcpy(copy, text, len);
	copy[ID_DIGITS] = '\0';
	if (str_to_u64(copy, 16, &ref.id) < 0 || ref.id == 0 ||
	    str_to_u32(copy + ID_DIGITS + 1, 10, &ref.number) < 0)
		return -EINVAL;
	if (strlen(db_ref_text(ref, again)) != len || memcmp(again, text, len) != 0)
		return -EINVAL;
	*ret = ref;
	return 0;
}
