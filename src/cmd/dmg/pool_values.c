/*
 * Prints warnings of the embedded engine, and the unavailable and lost values of its pools.
 */
#include "pool_values.h"
#include "common/escape.h"

#define CONTAINERS_SHOWN 8

static void
print_warning(const char *text, void *arg)
{
	cli_print_notice(text);
}

void
dmg_show_pool_warnings(struct daosctl *c)
{
	daosctl_pool_on_warning(c, print_warning, NULL);
}

/* ---- the same warning of many pools ---- */

#define OF_POOL " of pool "

/* NULL if the text names no pool. */
static const char *
find_label(const char *text, size_t *ret_len)
{
	const char *label = strstr(text, OF_POOL);

	if (label == NULL)
		return NULL;
	label += strlen(OF_POOL);
	*ret_len = strcspn(label, " ;,");
	return label;
}

static bool
differs_only_in_label(const char *first, const char *text, const char *label, size_t len)
{
	size_t      own_len = 0;
	const char *own     = find_label(first, &own_len);

	return own != NULL && own - first == label - text &&
	       memcmp(first, text, (size_t)(own - first)) == 0 &&
	       str_eq(own + own_len, label + len);
}

static void
fold_warning(const char *text, void *arg)
{
	struct dmg_folded_warnings *folded = arg;
	size_t                      len    = 0;
	const char                 *label  = find_label(text, &len);
	struct dmg_folded_warning   first  = {.others.shows_all = folded->shows_all};

	vec_foreach (&folded->v, known) {
		if (str_eq(known->text, text))
			return;
		if (label != NULL && differs_only_in_label(known->text, text, label, len)) {
			name_list_addf(&known->others, "%.*s", (int)len, label);
			return;
		}
	}
	first.text = strdup(text);
	if (first.text == NULL || vec_push(&folded->v, first) < 0) {
		free(first.text);
		print_warning(text, NULL);
	}
}

void
dmg_fold_pool_warnings(const struct cli_call *call, struct dmg_folded_warnings *folded)
{
	*folded = (struct dmg_folded_warnings){.shows_all = call->json};
	daosctl_pool_on_warning(dmg_control(call), fold_warning, folded);
}

void
dmg_print_folded_warnings(const struct cli_call *call, struct dmg_folded_warnings *folded)
{
	vec_foreach (&folded->v, known) {
		_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

		strbuf_addf(&text, "%s%s", known->text, known->others.n > 0 ? "; likewise " : "");
		name_list_write(&known->others, NULL, &text);
		print_warning(strbuf_str(&text), NULL);
		name_list_fini(&known->others);
		free(known->text);
	}
	vec_fini(&folded->v);
	dmg_show_pool_warnings(dmg_control(call));
}

/* ---- values ---- */

static void
write_set(struct cli_json *j, const char *key, const struct daosctl_value_set *set)
{
	cli_json_key(j, key);
	cli_json_object(j);
	cli_json_key(j, "ranks");
	dmg_json_rank_set(j, set->ranks);
	cli_json_set_string_array(j, "containers", set->containers, set->n_containers);
	cli_json_set_u64(j, "container_count", set->container_count);
	cli_json_object_end(j);
}

void
dmg_json_pool_values(struct cli_json *j, const struct daosctl_pool *p)
{
	const struct daosctl_pool_values *v = daosctl_pool_get_values(p);

	if (v == NULL)
		return;
	cli_json_key(j, "values");
	cli_json_object(j);
	cli_json_set_u64(j, "copies", v->copies);
	write_set(j, "unavailable", &v->unavailable);
	write_set(j, "lost", &v->lost);
	cli_json_key(j, "draining_ranks");
	dmg_json_rank_set(j, v->draining_ranks);
	cli_json_object_end(j);
}

static void
add_set(struct strbuf *out, const char *state, const struct daosctl_value_set *set)
{
	size_t shown = MIN(set->n_containers, (size_t)CONTAINERS_SHOWN);

	if (str_empty(set->ranks))
		return;
	escape_addf(out, "- Values %s: on ranks %s, in containers", state, set->ranks);
	for (size_t i = 0; i < shown; i++)
		escape_addf(out, "%s %s", i > 0 ? "," : "", set->containers[i]);
	if (set->container_count > shown)
		strbuf_addf(out, " and %zu more", set->container_count - shown);
	strbuf_add_char(out, '\n');
}

bool
dmg_add_pool_values(struct strbuf *out, const struct daosctl_pool *p)
{
	const struct daosctl_pool_values *v = daosctl_pool_get_values(p);

	if (v == NULL)
		return false;
	escape_addf(out,
		    "- Data redundancy: %s (the embedded engine keeps one copy of each value)\n",
		    p->rebuild->degraded ? "degraded" : "none");
	add_set(out, "unavailable", &v->unavailable);
	add_set(out, "lost", &v->lost);
	if (!str_empty(v->draining_ranks))
		escape_addf(out,
			    "- Draining ranks: %s (still needed: their values are not moved)\n",
			    v->draining_ranks);
	return true;
}

/* What the pool's values are at worst; NULL: readable. */
static const char *
worst_state(const struct daosctl_pool *p)
{
	const struct daosctl_pool_values *v = daosctl_pool_get_values(p);

	if (v != NULL && !str_empty(v->lost.ranks))
		return "lost";
	return v != NULL && !str_empty(v->unavailable.ranks) ? "unavailable" : NULL;
}

static void
warn_of_state(const struct daosctl_pool *const *pools, size_t n, const char *state)
{
	_cleanup_(name_list_fini) struct name_list names = {0};
	_cleanup_(strbuf_fini) struct strbuf       text  = STRBUF_INIT;
	const char                                *first = NULL;

	for (size_t i = 0; i < n; i++) {
		const char *name = str_empty(pools[i]->label) ? pools[i]->uuid : pools[i]->label;

		if (!str_eq(worst_state(pools[i]) ?: "", state))
			continue;
		first = first ?: name;
		name_list_add(&names, name);
	}
	if (first == NULL)
		return;
	strbuf_add(&text, names.n == 1 ? "pool " : "pools ");
	name_list_write(&names, DMG_JSON_LISTS_ALL, &text);
	strbuf_addf(&text, " %s %s values; see `" CMD("dmg pool query " ARG) "`",
		    names.n == 1 ? "has" : "have", state, first);
	print_warning(strbuf_str(&text), NULL);
}

void
dmg_warn_pool_values(const struct daosctl_pool *const *pools, size_t n)
{
	warn_of_state(pools, n, "lost");
	warn_of_state(pools, n, "unavailable");
}
