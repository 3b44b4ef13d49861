#include "smbios.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "common/util.h"
#include "sysfs.h"

/* A record of type 17, "memory device" (SMBIOS 2.3 and later): numbers first, then its strings, each with a zero behind it. */
#define LENGTH_AT      0x01
#define HANDLE_AT      0x02
#define SIZE_AT        0x0c
#define LARGE_SIZE_AT  0x1c /* in MiB, if the size is SIZE_LARGE */
#define PART_NUMBER_AT 0x1a /* which of its strings */

#define SIZE_LARGE   0x7fff
#define SIZE_IN_KIB  0x8000
#define SIZE_UNKNOWN 0xffff

#define RECORD_MAX  4096
#define MODULES_MAX 1024

static const char *
find_string(const uint8_t *record, size_t len, unsigned number)
{
	const char *p = (const char *)record + record[LENGTH_AT], *end = (const char *)record + len;

	while (number > 1 && p < end) {
		p += strnlen(p, (size_t)(end - p)) + 1;
		number--;
	}
	return number == 1 && p < end && memchr(p, '\0', (size_t)(end - p)) != NULL ? p : "";
}

static char *
part_number(const uint8_t *record, size_t len)
{
	const char *text = "";
	size_t      n;

	if (record[LENGTH_AT] > PART_NUMBER_AT && record[LENGTH_AT] < len)
		text = find_string(record, len, record[PART_NUMBER_AT]);
	text += strspn(text, " ");
	n = strlen(text);
	while (n > 0 && text[n - 1] == ' ')
		n--;
	return strndup(text, n);
}

static unsigned
word_at(const uint8_t *record, size_t at)
{
	return record[at] | (unsigned)record[at + 1] << 8;
}

/* In fresh memory; NULL when the module has none. */
static char *
read_record(const struct dev_env *env, uint16_t handle, size_t *ret_len)
{
	for (unsigned i = 0; i < MODULES_MAX; i++) {
		_cleanup_(freep) char *text = NULL;
		char                   path[SYSFS_PATH_MAX];

		(void)dev_sysfs_path(env, path, "/sys/firmware/dmi/entries/17-%u/raw", i);
		if (fs_read_file(path, RECORD_MAX, &text, ret_len) < 0)
			break; /* there are no more */
		if (*ret_len > HANDLE_AT + 1 && word_at((const uint8_t *)text, HANDLE_AT) == handle)
			return TAKE_PTR(text);
	}
	return NULL;
}

char *
dev_smbios_part_number(const struct dev_env *env, uint16_t handle)
{
	size_t                 len  = 0;
	_cleanup_(freep) char *text = read_record(env, handle, &len);

	return text != NULL ? part_number((const uint8_t *)text, len) : strdup("");
}

uint64_t
dev_smbios_size(const struct dev_env *env, uint16_t handle)
{
	size_t                 len    = 0;
	_cleanup_(freep) char *text   = read_record(env, handle, &len);
	const uint8_t         *record = (const uint8_t *)text;
	unsigned               size;

	len  = record != NULL ? MIN(len, (size_t)record[LENGTH_AT]) : 0;
	size = len >= SIZE_AT + 2 ? word_at(record, SIZE_AT) : SIZE_UNKNOWN;
	if (size == SIZE_UNKNOWN || (size == SIZE_LARGE && len < LARGE_SIZE_AT + 4))
		return 0;
	if (size == SIZE_LARGE)
		return (word_at(record, LARGE_SIZE_AT) | word_at(record, LARGE_SIZE_AT + 2) << 16) * MIB;
	return (size & SIZE_IN_KIB) != 0 ? (size - SIZE_IN_KIB) * KIB : size * MIB;
}
