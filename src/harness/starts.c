/* A list with a gap would refuse good storage, so any doubt shortens the list to its last start. */
#include "harness/starts.h"

#include <inttypes.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "harness/superblock.h"

#define FILE_MAX (4 * KIB)

static char *
starts_path(const char *superblock)
{
	return str_format("%s.starts", superblock);
}

/* Empty if the file is missing or damaged. */
static struct start_history
load(const char *superblock)
{
	_cleanup_(freep) char *path = starts_path(superblock);
	_cleanup_(freep) char *text = NULL;
	struct start_history   h    = {0};
	char                  *save = NULL;

	if (path == NULL || fs_read_file(path, FILE_MAX, &text, NULL) < 0 || !str_ends(text, "\n"))
		return h;
	for (char *line = strtok_r(text, "\n", &save); line != NULL;
	     line       = strtok_r(NULL, "\n", &save))
                if (h.n == START_HISTORY_MAX || str_to_u64(line, 10, &h.v[h.n++]) < 0)
                        return (struct start_history){0};
	return h;
}

struct start_history
har_starts_read(const char *superblock, uint64_t last)
{
	struct start_history h = load(superblock);

	if (last == 0) /* new storage, or that of DAOS 2.6 */
		return (struct start_history){0};
	/* The superblock alone may have been restored from a copy, so it need not name the newest. */
	for (size_t i = 0; i < h.n; i++)
		if (h.v[i] == last)
			return h;
	return h.n > 0 && last < h.v[0] ? h : (struct start_history){.v = {last}, .n = 1};
}

int
har_starts_add(const char *superblock, uint64_t last, uint64_t incarnation)
{
	_cleanup_(freep) char               *path = starts_path(superblock);
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct start_history                 h    = har_starts_read(superblock, last);

	for (size_t i = h.n == START_HISTORY_MAX; i < h.n; i++)
		strbuf_addf(&text, "%" PRIu64 "\n", h.v[i]);
	strbuf_addf(&text, "%" PRIu64 "\n", incarnation);
	if (path == NULL || strbuf_error(&text) < 0)
		return -ENOMEM;
	return fs_write_atomic(path, strbuf_str(&text), text.len, HAR_SUPERBLOCK_MODE);
}
