/*
 * A text file. The first line is "1 DATABASE OTHER_RUNNING_ID", with the version of the format, and each
 * further one is "ADDRESS SYSTEM DATABASE".
 */
#include "system/superseded.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"
#include "replica/replica.h"

#define SUFFIX    ".deserted"
#define MAX_BYTES 4096

int
sys_superseded_write(const char *dir, const struct sys_generation *g,
		     const struct sys_superseded *d)
{
	_cleanup_(freep) char               *path = str_format("%s" SUFFIX, dir);
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	char                                 ref[DB_REF_TEXT_SIZE];

	if (path == NULL)
		return -ENOMEM;
	if (d->n == 0)
		return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
	strbuf_addf(&text, "1 %016" PRIx64 " %016" PRIx64 "\n", sys_generation_ref(g).id,
		    d->other_running_id);
	for (const struct sys_superseded_host *h = d->hosts; h < d->hosts + d->n; h++)
		strbuf_addf(&text, "%s %016" PRIx64 " %s\n", h->address, h->system_id,
			    db_ref_text(h->follows, ref));
	return strbuf_error(&text)
		   ?: fs_write_atomic(path, strbuf_str(&text), text.len, REP_FILE_MODE);
}

static const char *
next_word(char **rest)
{
	return strsep(rest, " \n") ?: "";
}

void
sys_superseded_read(const char *dir, const struct sys_generation *g, struct sys_superseded *ret)
{
	_cleanup_(freep) char *path = str_format("%s" SUFFIX, dir);
	_cleanup_(freep) char *text = NULL;
	char                  *rest;

	*ret = (struct sys_superseded){0};
	if (path == NULL || fs_read_file(path, MAX_BYTES, &text, NULL) < 0)
		return;
	rest = text;
	if (!str_eq(next_word(&rest), "1") ||
	    sys_identity_parse(next_word(&rest)) != sys_generation_ref(g).id)
		return;
	ret->other_running_id = sys_identity_parse(next_word(&rest));
	while (!str_empty(rest) && ret->n < SYS_SUPERSEDED_HOSTS) {
		struct sys_superseded_host *h = &ret->hosts[ret->n++];
		const char                 *ref;

		(void)snprintf(h->address, sizeof(h->address), "%s", next_word(&rest));
		h->system_id = sys_identity_parse(next_word(&rest));
		ref          = next_word(&rest);
		(void)db_ref_parse(ref, strlen(ref), &h->follows); /* else it follows none */
	}
}

bool
sys_superseded_is_equal(const struct sys_superseded *a, const struct sys_superseded *b)
{
	for (size_t i = 0; i < MIN(a->n, b->n); i++) {
		const struct sys_superseded_host *x = &a->hosts[i], *y = &b->hosts[i];

		if (!str_eq(x->address, y->address) || x->system_id != y->system_id ||
		    x->follows.id != y->follows.id || x->follows.number != y->follows.number)
			return false;
	}
	return a->n == b->n && a->other_running_id == b->other_running_id;
}
