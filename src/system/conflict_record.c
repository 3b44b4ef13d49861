/*
 * A text file in printable ASCII. The first line is "1 DATABASE", with the version of the format, and each
 * further one is "ADDRESS DESCRIPTION".
 */
#include "system/conflict_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"
#include "replica/replica.h"
#include "system/membership.h"

#define SUFFIX    ".conflicts"
#define MAX_BYTES (2 * sizeof(struct sys_conflicts))

static bool
is_printable(char c)
{
	return c >= ' ' && c <= '~';
}

int
sys_conflicts_remove(const char *dir)
{
	_cleanup_(freep) char *path = str_format("%s" SUFFIX, dir);

	if (path == NULL)
		return -ENOMEM;
	return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
}

int
sys_conflicts_write(const char *dir, const struct sys_generation *g, const struct sys_conflicts *c)
{
	_cleanup_(freep) char               *path = str_format("%s" SUFFIX, dir);
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (path == NULL)
		return -ENOMEM;
	if (c->n == 0)
		return sys_conflicts_remove(dir);
	strbuf_addf(&text, "1 %016" PRIx64 "\n", sys_generation_ref(g).id);
	for (const struct sys_conflict *p = c->v; p < c->v + c->n; p++) {
		strbuf_addf(&text, "%s ", p->address);
		for (const char *s = p->copy; *s != '\0'; s++)
			strbuf_add_len(&text, is_printable(*s) ? s : "?", 1);
		strbuf_add(&text, "\n");
	}
	return strbuf_error(&text)
		   ?: fs_write_atomic(path, strbuf_str(&text), text.len, REP_FILE_MODE);
}

static bool
is_whole_text(const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (!is_printable(text[i]) && text[i] != '\n')
			return false;
	return str_ends(text, "\n");
}

static int
parse_line(char *line, struct sys_conflict *ret)
{
	const char *address = strsep(&line, " ");

	if (str_empty(line) || sys_join_addr(address, "", ret->address) < 0)
		return -EPROTO;
	(void)snprintf(ret->copy, sizeof(ret->copy), "%s", line);
	ret->is_silent = true;
	return 0;
}

int
sys_conflicts_read(const char *dir, const struct sys_generation *g, struct sys_conflicts *ret)
{
	_cleanup_(freep) char *path = str_format("%s" SUFFIX, dir);
	_cleanup_(freep) char *text = NULL;
	char                  *rest;
	uint64_t               id;
	size_t                 len, n = 0;
	int r = path != NULL ? fs_read_file(path, MAX_BYTES, &text, &len) : -ENOMEM;

	ret->n = 0;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (!is_whole_text(text, len) || !str_starts(text, "1 "))
		return -EPROTO;
	rest = text + strlen("1 ");
	if (str_to_u64(strsep(&rest, "\n"), 16, &id) < 0)
		return -EPROTO;
	if (id != sys_generation_ref(g).id)
		return 0;
	while (!str_empty(rest))
		if (n == ARRAY_SIZE(ret->v) || parse_line(strsep(&rest, "\n"), &ret->v[n++]) < 0)
			return -EPROTO;
	ret->n = n;
	return 0;
}

bool
sys_conflicts_equal(const struct sys_conflicts *a, const struct sys_conflicts *b)
{
	for (size_t i = 0; i < MIN(a->n, b->n); i++)
		if (!str_eq(a->v[i].address, b->v[i].address) ||
		    !str_eq(a->v[i].copy, b->v[i].copy))
			return false;
	return a->n == b->n;
}
