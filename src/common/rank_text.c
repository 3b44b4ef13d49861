/* Reads folded rank sets without the limits of common/ranks.h. */
#include "common/rank_text.h"

#include <ctype.h>

#include "common/str.h"

static bool
read_rank(const char **p, uint32_t *ret)
{
	uint64_t value = 0;

	if (!isdigit((unsigned char)**p))
		return false;
	for (; isdigit((unsigned char)**p) && value <= RANK_MAX; (*p)++)
		value = value * 10 + (uint64_t)(**p - '0');
	*ret = (uint32_t)value;
	return value <= RANK_MAX;
}

bool
rank_text_read(const char *text, struct rank_set *set)
{
	while (*text != '\0') {
		uint32_t lo;
		uint32_t hi;

		if (!read_rank(&text, &lo))
			return false;
		hi = lo;
		if (*text == '-') {
			text++;
			if (!read_rank(&text, &hi))
				return false;
		}
		if (rank_set_add_range(set, lo, hi) < 0)
			return false;
		text += *text == ',';
	}
	return true;
}

bool
rank_text_overlaps(const char *text, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;

	if (!rank_text_read(text, &set) && set.n > 0 && str_ends(text, RANK_TEXT_MORE))
		set.v[set.n - 1].hi = RANK_MAX;
	for (size_t i = 0; i < set.n; i++) {
		uint64_t next = set.v[i].lo;

		if (rank_set_next(ranks, &next) && next <= set.v[i].hi)
			return true;
	}
	return false;
}
