/*
 * The grammar of host lists: text to ranges of hosts with a common prefix and suffix. Sets
 * (hostset.c) decide what is joined, sorted or dropped.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/hostlist.h"
#include "common/hostlist_private.h"

#define BLANKS     "\t\r\n "
#define SEPARATORS BLANKS ","

uint64_t
host_range_count(const struct host_range *r)
{
	return r->numbered ? r->hi - r->lo + 1 : 1;
}

bool
host_range_akin(const struct host_range *a, const struct host_range *b)
{
	return a->numbered && b->numbered && str_eq(a->prefix, b->prefix) &&
	       str_eq(a->suffix, b->suffix);
}

uint32_t
host_number_len(uint64_t n, uint32_t width)
{
	uint32_t digits = 1;

	while (n >= 10) {
		n /= 10;
		digits++;
	}
	return MAX(digits, width);
}

static void
add_number(uint64_t n, uint32_t width, struct strbuf *out)
{
	uint32_t digits = host_number_len(n, 0);

	if (width > digits)
		strbuf_pad(out, '0', width - digits);
	strbuf_addf(out, "%" PRIu64, n);
}

void
host_range_name(const struct host_range *r, uint64_t n, struct strbuf *out)
{
	strbuf_add(out, r->prefix);
	if (r->numbered) {
		add_number(n, r->width, out);
		strbuf_add(out, r->suffix);
	}
}

void
host_range_numbers(const struct host_range *r, struct strbuf *out)
{
	add_number(r->lo, r->width, out);
	if (r->hi > r->lo) {
		strbuf_add_char(out, '-');
		add_number(r->hi, r->width, out);
	}
}

void
host_range_fini(struct host_range *r)
{
	free(r->prefix);
	free(r->suffix);
}

void
host_ranges_cut(struct host_ranges *ranges, size_t n)
{
	while (ranges->n > n)
		host_range_fini(&ranges->v[--ranges->n]);
}

void
host_ranges_fini(struct host_ranges *ranges)
{
	host_ranges_cut(ranges, 0);
	vec_fini(ranges);
}

/* Appends a range whose prefix and suffix are copied from the given stretches of text. */
static int
add_range(struct host_ranges *ranges, struct host_range r, const char *prefix, size_t prefix_len,
	  const char *suffix)
{
	r.prefix = strndup(prefix, prefix_len);
	r.suffix = strdup(suffix);
	if (r.prefix == NULL || r.suffix == NULL || vec_push(ranges, r) < 0) {
		host_range_fini(&r);
		return -ENOMEM;
	}
	return 0;
}

int
host_ranges_add(struct host_ranges *ranges, const struct host_range *r)
{
	return add_range(ranges, *r, r->prefix, strlen(r->prefix), r->suffix);
}

/* Parts of an unbracketed host; lengths of prefix and number, the rest is the suffix. */
struct host_parts {
	size_t prefix;
	size_t number;
};

static size_t
count_digits(const char *s)
{
	return strspn(s, "0123456789");
}

/* Letters, digits and hyphens up to the last hyphen of the leading run; at least one character
 * before it. */
static bool
split_hyphenated(const char *host, struct host_parts *parts)
{
	size_t run = 0;

	while (isalnum((unsigned char)host[run]) || host[run] == '-')
		run++;
	while (run > 0 && host[run - 1] != '-')
		run--;
	if (run < 2)
		return false;
	parts->prefix = run;
	parts->number = count_digits(host + run);
	return true;
}

static bool
split_letters(const char *host, struct host_parts *parts)
{
	size_t n = 0;

	while (isalpha((unsigned char)host[n]))
		n++;
	parts->prefix = n;
	parts->number = count_digits(host + n);
	return n > 0;
}

/* Three octets are the prefix, the fourth the number; after it a separator and an unsigned number
 * may stand. */
static bool
split_ipv4(const char *host, struct host_parts *parts)
{
	const char *s = host;
	uint64_t    port;

	for (int i = 0; i < 3; i++) {
		size_t n = count_digits(s);

		if (n < 1 || n > 3 || s[n] != '.')
			return false;
		s += n + 1;
	}
	parts->prefix = (size_t)(s - host);
	parts->number = MIN(count_digits(s), 3U);
	s += parts->number;
	return parts->number > 0 && (*s == '\0' || str_to_u64(s + 1, 10, &port) == 0);
}

/* DNS allows a leading digit, but no last label of digits alone. */
static bool
is_dns_name(const char *host)
{
	size_t len        = strcspn(host, ":");
	bool   has_letter = false;

	for (size_t i = 0; i < len; i++) {
		if (!isalnum((unsigned char)host[i]) && (i == 0 || strchr("._-", host[i]) == NULL))
			return false;
		if (host[i] == '.' && i + 1 < len)
			has_letter = false;
		has_letter |= isalpha((unsigned char)host[i]) != 0;
	}
	return has_letter;
}

static bool
split_host(const char *host, struct host_parts *parts)
{
	if (strstr(host, ":-") != NULL) /* a negative port */
		return false;
	if (split_hyphenated(host, parts) || split_letters(host, parts) || split_ipv4(host, parts))
		return true;
	(void)split_letters(host + count_digits(host), parts); /* or it has no number */
	parts->prefix += count_digits(host);
	return is_dns_name(host);
}

int
hostlist_refuse_count(struct fault *f)
{
	return fault_plain(f, -ERANGE, "a host list may name at most %d hosts", HOSTLIST_MAX_HOSTS);
}

static int
refuse_long_name(const char *name, struct fault *f)
{
	return fault_plain(f, -EINVAL, "host name \"%.40s...\" is too long: at most %d bytes", name,
			   HOSTLIST_MAX_NAME);
}

static int
parse_host(struct host_ranges *ranges, const char *host, struct fault *f)
{
	struct host_range r     = {.next = HOST_RANGE_END};
	struct host_parts parts = {0};
	char              digits[24];

	if (strlen(host) > HOSTLIST_MAX_NAME)
		return refuse_long_name(host, f);
	if (!split_host(host, &parts))
		return fault_plain(f, -EINVAL, "invalid hostname \"%.200s\"", host);
	if (parts.number == 0) /* a name without a number is kept whole */
		return add_range(ranges, r, host, strlen(host), "");
	(void)snprintf(digits, sizeof(digits), "%.*s", (int)MIN(parts.number, sizeof(digits) - 1),
		       host + parts.prefix);
	if (parts.number >= sizeof(digits) || str_to_u64(digits, 10, &r.lo) < 0)
		return fault_plain(f, -EINVAL, "the number in host name \"%.200s\" is too large",
				   host);
	r.hi       = r.lo;
	r.width    = (uint32_t)parts.number;
	r.numbered = true;
	return add_range(ranges, r, host, parts.prefix, host + parts.prefix + parts.number);
}

static int
parse_number(const char *s, uint64_t *ret)
{
	char *copy = strdup(s);
	int   r;

	if (copy == NULL)
		return -ENOMEM;
	r = str_to_u64(str_trim(copy), 10, ret);
	free(copy);
	return r;
}

/* One item between the brackets. The width is that of the first number's text, blanks counted as
 * upstream does. */
static int
parse_item(char *item, struct host_range *ret, struct fault *f)
{
	char *hi = strchr(item, '-');
	int   r;

	if (hi != NULL)
		*hi++ = '\0';
	if (hi != NULL && strchr(hi, '-') != NULL)
		return fault_plain(f, -EINVAL, "a range has one '-', not \"%.100s-%.100s\"", item,
				   hi);
	r = parse_number(item, &ret->lo);
	if (r < 0)
		return r == -ENOMEM
			   ? r
			   : fault_plain(f, -EINVAL, "\"%.100s\" in a host range is not a number",
					 item);
	ret->hi = ret->lo;
	r       = hi != NULL ? parse_number(hi, &ret->hi) : 0;
	if (r < 0)
		return r == -ENOMEM ? r
				    : fault_plain(f, -EINVAL,
						  "\"%.100s\" in a host range is not a number", hi);
	if (ret->hi < ret->lo)
		return fault_plain(f, -EINVAL, "host range %s-%s runs backwards", item, hi);
	if (ret->hi - ret->lo >= HOSTLIST_MAX_RANGE)
		return fault_plain(f, -ERANGE, "host range %s-%s is longer than %d hosts", item, hi,
				   HOSTLIST_MAX_RANGE);
	ret->width = (uint32_t)strlen(item);
	return 0;
}

/* A pair of brackets, and the text up to the next pair. The items have no prefix and no suffix. */
struct bracket {
	struct host_ranges items;
	uint64_t           count;
	uint32_t           longest; /* the digits of a number */
	const char        *after;
};

/* `r[1-2]n[1-4].dom`: each combination of the numbers is a host. */
struct pattern {
	const char    *start;
	struct bracket brackets[HOSTLIST_MAX_BRACKETS];
	size_t         n;
};

static void
pattern_fini(struct pattern *p)
{
	for (size_t i = 0; i < p->n; i++)
		host_ranges_fini(&p->brackets[i].items);
}

/* An item may end in a step, as in `1-9/2`. It then gives a range for each number. */
static int
add_item(struct bracket *b, char *item, struct fault *f)
{
	struct host_range range = {.numbered = true, .next = HOST_RANGE_END};
	char             *slash = strchr(item, '/');
	uint64_t          step  = 1, n_pieces;
	int               r;

	if (slash != NULL) {
		*slash = '\0';
		if (strchr(item, '-') == NULL || str_to_u64(slash + 1, 10, &step) < 0 || step == 0)
			return fault_plain(
			    f, -EINVAL, "\"%.100s/%.100s\" is no range with a step, such as 1-9/2",
			    item, slash + 1);
	}
	r = parse_item(item, &range, f);
	if (r < 0)
		return r;
	b->longest = MAX(b->longest, host_number_len(range.hi, range.width));
	n_pieces   = step > 1 ? (range.hi - range.lo) / step + 1 : 1;
	for (uint64_t i = 0; r == 0 && i < n_pieces; i++) {
		struct host_range piece = range;

		if (step > 1)
			piece.lo = piece.hi = range.lo + i * step;
		b->count += host_range_count(&piece);
		r = b->count > HOSTLIST_MAX_HOSTS ? hostlist_refuse_count(f)
						  : vec_push(&b->items, piece);
	}
	return r;
}

/* Cuts `copy`, a copy of the token, up in place. The pattern borrows its texts. */
static int
parse_pattern(struct pattern *p, char *copy, const char *token, struct fault *f)
{
	char *open = strchr(copy, '[');
	int   r    = 0;

	p->start = copy;
	while (r == 0 && open != NULL) {
		char           *close = strchr(copy, ']'), *items = open + 1;
		struct bracket *b;

		if (close == NULL || close < open)
			return fault_plain(f, -EINVAL, "unbalanced brackets in \"%.200s\"", token);
		if (open == p->start)
			return fault_plain(f, -EINVAL,
					   "no host name before the bracket in \"%.200s\"", token);
		if (p->n == HOSTLIST_MAX_BRACKETS)
			return fault_plain(f, -EINVAL, "\"%.200s\" has more than %d ranges", token,
					   HOSTLIST_MAX_BRACKETS);
		*open = *close = '\0';
		b              = &p->brackets[p->n++];
		b->after = copy = close + 1;
		while (r == 0 && items != NULL)
			r = add_item(b, strsep(&items, ","), f);
		open = strchr(copy, '[');
	}
	return r;
}

/* Before anything is expanded. */
static int
check_size(const struct pattern *p, const char *token, struct fault *f)
{
	uint64_t hosts = 1;
	size_t   len   = strlen(p->start);

	for (size_t i = 0; i < p->n; i++) {
		len += p->brackets[i].longest + strlen(p->brackets[i].after);
		hosts *= p->brackets[i].count;
		if (hosts > HOSTLIST_MAX_HOSTS)
			return hostlist_refuse_count(f);
	}
	return len > HOSTLIST_MAX_NAME ? refuse_long_name(token, f) : 0;
}

/* Only the last bracket stays a range. The numbers of the others become a part of its prefix. */
// NOLINTBEGIN(misc-no-recursion): HOSTLIST_MAX_BRACKETS limits it
static int
expand(struct host_ranges *ranges, const struct pattern *p, size_t at, const char *prefix)
{
	_cleanup_(strbuf_fini) struct strbuf longer = STRBUF_INIT;
	const struct bracket                *b      = &p->brackets[at];
	int                                  r      = 0;

	for (size_t i = 0; r == 0 && i < b->items.n; i++) {
		const struct host_range *item = &b->items.v[i];

		if (at + 1 == p->n) {
			r = add_range(ranges, *item, prefix, strlen(prefix), b->after);
			continue;
		}
		for (uint64_t k = 0; r == 0 && k < host_range_count(item); k++) {
			strbuf_reset(&longer);
			strbuf_add(&longer, prefix);
			add_number(item->lo + k, item->width, &longer);
			strbuf_add(&longer, b->after);
			r = strbuf_error(&longer) ?: expand(ranges, p, at + 1, strbuf_str(&longer));
		}
	}
	return r;
}
// NOLINTEND(misc-no-recursion)

static int
parse_bracketed(struct host_ranges *ranges, const char *token, struct fault *f)
{
	_cleanup_(freep) char                 *copy = strdup(token);
	_cleanup_(pattern_fini) struct pattern p    = {0};

	if (copy == NULL)
		return -ENOMEM;
	return parse_pattern(&p, copy, token, f)
		   ?: check_size(&p, token, f) ?: expand(ranges, &p, 0, p.start);
}

/* Length of the token at s: up to a separator that stands outside brackets. */
static size_t
token_len(const char *s)
{
	size_t n     = 0;
	int    depth = 0;

	for (; s[n] != '\0'; n++) {
		if (s[n] == '[')
			depth++;
		else if (s[n] == ']')
			depth--;
		else if (depth <= 0 && strchr(SEPARATORS, s[n]) != NULL)
			break;
	}
	return n;
}

int
host_ranges_parse(struct host_ranges *ranges, const char *text, struct fault *f)
{
	size_t before = ranges->n, counted = before, hosts = 0;

	if (strlen(text) > HOSTLIST_MAX_TEXT)
		return fault_plain(f, -EINVAL, "a host list longer than %u bytes is not accepted",
				   HOSTLIST_MAX_TEXT);
	/* Blanks and one comma may end the list; what follows a second comma has no name. */
	while (*text != '\0') {
		size_t                 n     = token_len(text += strspn(text, SEPARATORS));
		_cleanup_(freep) char *token = strndup(text, n);
		int                    r     = -ENOMEM;

		if (token != NULL)
			r = strchr(token, '[') ? parse_bracketed(ranges, token, f)
					       : parse_host(ranges, token, f);
		for (; counted < ranges->n; counted++)
			hosts += ranges->v[counted].hi - ranges->v[counted].lo + 1;
		if (r == 0 && hosts > HOSTLIST_MAX_HOSTS)
			r = hostlist_refuse_count(f);
		if (r < 0) {
			host_ranges_cut(ranges, before);
			return r;
		}
		text += n + strspn(text + n, BLANKS);
		text += *text == ',' ? 1 + strspn(text + 1, BLANKS) : 0;
	}
	return 0;
}
