/*
 * Output that many commands share: tables and texts, and lists of JSON.
 */
#include <unistd.h>

#include "common/escape.h"
#include "common/host_names.h"
#include "common/ranks.h"
#include "common/size.h"
#include "dmg.h"

int
dmg_print_text(const struct cli_call *call, const struct strbuf *text, struct cli_error *e)
{
	if (strbuf_error(text) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	cli_print(call, strbuf_str(text));
	return 0;
}

int
dmg_print_table(const struct cli_call *call, const struct cli_table *t, const char *after,
		struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (t == NULL || cli_table_print(t, 0, &out) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	strbuf_add(&out, after);
	return dmg_print_text(call, &out, e);
}

void
dmg_add_warning(const struct cli_call *call, struct strbuf *out, const char *text)
{
	escape_addf(out, "%s\n", text);
	cli_warn_if_json(call, text);
}

char *
dmg_host_name(const char *address)
{
	_cleanup_(freep) char *name = terminal_is_used(STDOUT_FILENO) ? host_names_text(address) : NULL;

	return str_eq(name, address) ? NULL : TAKE_PTR(name);
}

bool
dmg_has_host_name(const char *address)
{
	_cleanup_(freep) char *name = dmg_host_name(address);

	return name != NULL;
}

void
dmg_host_name_cell(struct cli_table *t, size_t column, const char *address)
{
	_cleanup_(freep) char *name = dmg_host_name(address);

	cli_table_cell(t, column, "%s", name ?: "-");
}

const char *
dmg_size(uint64_t bytes)
{
	static char     buffers[8][SIZE_TEXT_MAX];
	static unsigned next;

	return size_format_si(bytes, buffers[next++ % ARRAY_SIZE(buffers)]);
}

char *
dmg_ranks_text(const uint32_t *v, size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;

	for (size_t i = 0; i < n; i++)
		if (rank_set_add(&set, v[i]) != 0)
			return NULL;
	return rank_set_ranged(&set);
}

void
dmg_json_ranks(struct cli_json *j, const char *key, const uint32_t *v, size_t n)
{
	cli_json_list(j, key, n);
	for (size_t i = 0; i < n; i++)
		cli_json_u64(j, v[i]);
	cli_json_list_end(j, n);
}

void
dmg_json_rank_set(struct cli_json *j, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;

	(void)rank_set_parse(&set, text, NULL);
	cli_json_array(j);
	rank_set_foreach(&set, rank) cli_json_u64(j, rank);
	cli_json_array_end(j);
}

int
dmg_report_success(struct cli_call *call, const char *line, int r,
		   const struct daosctl_error *error, struct cli_error *e)
{
	if (r != 0)
		return dmg_error(e, r, error);
	cli_print(call, line);
	return 0;
}
