/* Typed access to the fields of upstream's JSON, on top of jansson. */
#include "migrate/json_private.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "common/json_integers.h"
#include "common/str.h"

#define NS_PER_S 1000000000ULL

struct mig_json
mig_json_parse(struct mig_bytes text, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf quoted = STRBUF_INIT;
	struct mig_json                      j      = {.f = f};
	json_error_t                         error;

	json_quote_large_integers(text.p, text.len, &quoted);
	j.err  = strbuf_error(&quoted);
	j.root = json_loadb(strbuf_str(&quoted), quoted.len, JSON_DECODE_ANY, &error);
	if (j.root == NULL)
		mig_json_fail(&j, "invalid JSON: %s", error.text);
	return j;
}

void
mig_json_fini(struct mig_json *j)
{
	json_decref(TAKE_PTR(j->root));
}

void
mig_json_check(struct mig_json *j, int r)
{
	if (j->err == 0)
		j->err = r;
}

void
mig_json_fail(struct mig_json *j, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	if (j->err < 0)
		return;
	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	j->err = fault_plain(j->f, -EPROTO, "%s", strbuf_str(&text));
}

static void
invalid(struct mig_json *j, const char *name)
{
	mig_json_fail(j, "the field \"%.64s\" is missing or invalid", name);
}

static json_t *
lookup(json_t *object, const char *name)
{
	json_t *value = json_object_get(object, name);

	for (void *i = json_object_iter(object); value == NULL && i != NULL;
	     i       = json_object_iter_next(object, i))
                if (str_eq_nocase(json_object_iter_key(i), name))
                        value = json_object_iter_value(i);
	return value;
}

json_t *
mig_json_find(json_t *object, const char *name)
{
	json_t *value = lookup(object, name);

	return json_is_null(value) ? NULL : value;
}

json_t *
mig_json_optional(struct mig_json *j, json_t *object, const char *name, json_type type)
{
	json_t *value = mig_json_find(object, name);

	if (value == NULL || json_typeof(value) == type)
		return value;
	invalid(j, name);
	return NULL;
}

json_t *
mig_json_get(struct mig_json *j, json_t *object, const char *name, json_type type)
{
	if (lookup(object, name) == NULL)
		invalid(j, name);
	return mig_json_optional(j, object, name, type);
}

char *
mig_json_as_text(struct mig_json *j, const json_t *value, const char *name)
{
	if (json_is_string(value))
		return (char *)json_string_value(value);
	invalid(j, name);
	return (char *)"";
}

uint64_t
mig_json_as_uint(struct mig_json *j, const json_t *value, const char *name, uint64_t max)
{
	uint64_t n     = (uint64_t)json_integer_value(value);
	bool     valid = json_is_integer(value) && n <= INT64_MAX;

	if (json_is_string(value))
		valid = str_to_u64(json_string_value(value), 10, &n) == 0 && n > INT64_MAX;
	if (valid && n <= max)
		return n;
	invalid(j, name);
	return 0;
}

char *
mig_json_text(struct mig_json *j, json_t *object, const char *name)
{
	return mig_json_as_text(j, lookup(object, name), name);
}

uint64_t
mig_json_u64(struct mig_json *j, json_t *object, const char *name)
{
	return mig_json_as_uint(j, lookup(object, name), name, UINT64_MAX);
}

uint32_t
mig_json_u32(struct mig_json *j, json_t *object, const char *name)
{
	return (uint32_t)mig_json_as_uint(j, lookup(object, name), name, UINT32_MAX);
}

struct uuid
mig_json_uuid(struct mig_json *j, json_t *object, const char *name)
{
	struct uuid uuid = {""};

	if (uuid_from_text(mig_json_text(j, object, name), &uuid) < 0)
		invalid(j, name);
	return uuid;
}

uint64_t
mig_json_time(struct mig_json *j, json_t *object, const char *name)
{
	struct tm   tm   = {0};
	struct tm   zone = {0};
	const char *p    = strptime(mig_json_text(j, object, name), "%Y-%m-%dT%H:%M:%S", &tm);
	uint64_t    ns   = 0;
	time_t      seconds;

	if (p != NULL && *p == '.')
		for (uint64_t unit = NS_PER_S / 10; isdigit((unsigned char)*++p); unit /= 10)
			ns += unit * (uint64_t)(*p - '0');
	if (p != NULL)
		p = strptime(p, "%z", &zone);
	seconds = timegm(&tm) - zone.tm_gmtoff;
	if (p == NULL || *p != '\0' || seconds >= (time_t)(INT64_MAX / NS_PER_S)) {
		invalid(j, name);
		return 0;
	}
	return seconds < 0 ? 0 : (uint64_t)seconds * NS_PER_S + ns;
}
