/* Reads folded rank sets without the limits of common/ranks.h. */
#include "common/rank_text.h"

#include <ctype.h>

#include "common/str.h"
#include "common/vec.h"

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

static bool
read_range(const char **p, struct rank_range *ret)
{
	if (!read_rank(p, &ret->lo))
		return false;
	ret->hi = ret->lo;
	if (**p == '-') {
		(*p)++;
		if (!read_rank(p, &ret->hi))
			return false;
	}
	*p += **p == ',';
	return ret->lo <= ret->hi;
}

bool
rank_text_read(const char *text, struct rank_set *set)
{
	VEC(struct rank_range) ranges = {0};
	bool whole                    = true;

	while (whole && *text != '\0') {
		struct rank_range range = {0};

		whole = read_range(&text, &range) && vec_push(&ranges, range) == 0;
	}
	whole &= rank_set_add_ranges(set, ranges.v, ranges.n) == 0;
	vec_fini(&ranges);
	return whole;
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
