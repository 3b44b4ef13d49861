/*
 * JSON writer. Layout is that of the programs this one replaces: two blanks a level, `{}` and `[]`
 * for empty values.
 */
#include "cli/json.h"

#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "cli/warnings.h"
#include "common/advice.h"
#include "common/der.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "common/pasted.h"

#define RESPONSE_DEPTH 2 /* of the keys of an envelope's response */

void
cli_json_init(struct cli_json *j, struct strbuf *out)
{
	*j = (struct cli_json){.out = out};
}

static void
new_line(struct cli_json *j)
{
	strbuf_add_char(j->out, '\n');
	strbuf_pad(j->out, ' ', 2 * j->depth);
}

/* Before each key and each element of an array: comma and line. */
static void
next_item(struct cli_json *j)
{
	if (j->depth == 0)
		return;
	if (j->filled[j->depth])
		strbuf_add_char(j->out, ',');
	j->filled[j->depth] = true;
	new_line(j);
}

static void
before_value(struct cli_json *j)
{
	if (!j->keyed)
		next_item(j);
	j->keyed = false;
}

static void
open_level(struct cli_json *j, char bracket)
{
	before_value(j);
	strbuf_add_char(j->out, bracket);
	assert(j->depth + 1 < CLI_JSON_DEPTH);
	j->filled[++j->depth] = false;
}

static void
close_level(struct cli_json *j, char bracket)
{
	bool filled;

	assert(j->depth > 0 && !j->keyed);
	filled = j->filled[j->depth--];
	if (filled)
		new_line(j);
	strbuf_add_char(j->out, bracket);
}

void
cli_json_object(struct cli_json *j)
{
	open_level(j, '{');
}

/* The warnings go into a response that is an object, or else into the envelope. */
void
cli_json_object_end(struct cli_json *j)
{
	struct cli_envelope *x = j->envelope;
	bool gets_warnings     = x != NULL && x->depth == 0 && j->depth <= RESPONSE_DEPTH;

	if (gets_warnings) {
		x->from      = j->out->len;
		x->depth     = j->depth;
		x->is_filled = j->filled[j->depth];
	}
	close_level(j, '}');
	if (gets_warnings)
		x->to = j->out->len;
}

void
cli_json_array(struct cli_json *j)
{
	open_level(j, '[');
}

void
cli_json_array_end(struct cli_json *j)
{
	close_level(j, ']');
}

static void
add_quoted(const struct cli_json *j, const char *text)
{
	_cleanup_(freep) char *named = j->names_hosts ? host_names_text(text) : NULL;
	_cleanup_(strbuf_fini) struct strbuf shown = STRBUF_INIT;

	if (named != NULL)
		pasted_add_text(&shown, named, strlen(named));
	else if (marks_find(text) != NULL)
		pasted_add_kept(&shown, text, strlen(text));
	j->out->error = j->out->error ?: shown.error;
	escape_add_json(j->out, shown.s ?: text, "<>&");
}

void
cli_json_key(struct cli_json *j, const char *key)
{
	assert(!j->keyed);
	next_item(j);
	add_quoted(j, key);
	strbuf_add(j->out, ": ");
	j->keyed = true;
}

void
cli_json_string(struct cli_json *j, const char *s)
{
	if (s == NULL) {
		cli_json_null(j);
		return;
	}
	before_value(j);
	add_quoted(j, s);
}

void
cli_json_set_data(struct cli_json *j, const char *key, const char *value)
{
	assert(!j->keyed);
	next_item(j);
	escape_add_json_data(j->out, key, "<>&");
	strbuf_add(j->out, ": ");
	escape_add_json_data(j->out, value, "<>&");
}

void
cli_json_u64(struct cli_json *j, uint64_t v)
{
	before_value(j);
	strbuf_addf(j->out, "%" PRIu64, v);
}

void
cli_json_i64(struct cli_json *j, int64_t v)
{
	before_value(j);
	strbuf_addf(j->out, "%" PRId64, v);
}

void
cli_json_bool(struct cli_json *j, bool v)
{
	before_value(j);
	strbuf_add(j->out, v ? "true" : "false");
}

void
cli_json_null(struct cli_json *j)
{
	before_value(j);
	strbuf_add(j->out, "null");
}

void
cli_json_raw(struct cli_json *j, const char *text)
{
	size_t len = strlen(text);

	before_value(j);
	while (len > 0 && text[len - 1] == '\n')
		len--;
	for (size_t i = 0; i < len; i++)
		if (text[i] == '\n')
			new_line(j);
		else
			strbuf_add_char(j->out, text[i]);
}

/* The exponent of "1.5e+09". */
static int
decimal_exponent(const char *text)
{
	const char *sign  = strchr(text, 'e') + 1;
	int         value = 0;

	for (const char *s = sign + 1; *s != '\0'; s++)
		value = value * 10 + (*s - '0');
	return *sign == '-' ? -value : value;
}

/* Shortest form that reads back as the same double or, with `single`, as the same float. */
static void
put_real(struct cli_json *j, double v, bool single)
{
	char     text[32];
	char     digits[24];
	int      exponent, precision;
	size_t   n = 0;
	unsigned i;

	before_value(j);
	if (!isfinite(v)) { /* JSON has no word for it */
		strbuf_add(j->out, "null");
		return;
	}
	for (precision = 0; precision < 17; precision++) {
		(void)snprintf(text, sizeof(text), "%.*e", precision, fabs(v));
		if (single ? strtof(text, NULL) == fabsf((float)v) : strtod(text, NULL) == fabs(v))
			break;
	}
	exponent = decimal_exponent(text);
	for (i = 0; text[i] != 'e' && n < sizeof(digits) - 1; i++)
		if (text[i] != '.')
			digits[n++] = text[i];
	digits[n] = '\0';
	if (signbit(v))
		strbuf_add_char(j->out, '-');
	if (exponent < -6 || exponent > 20) {
		strbuf_addf(j->out, "%c%s%se%+d", digits[0], n > 1 ? "." : "", digits + 1,
			    exponent);
	} else if (exponent < 0) {
		strbuf_add(j->out, "0.");
		strbuf_pad(j->out, '0', (size_t)(-exponent - 1));
		strbuf_add(j->out, digits);
	} else if (n <= (size_t)exponent + 1) {
		strbuf_add(j->out, digits);
		strbuf_pad(j->out, '0', (size_t)exponent + 1 - n);
	} else {
		strbuf_add_len(j->out, digits, (size_t)exponent + 1);
		strbuf_addf(j->out, ".%s", digits + exponent + 1);
	}
}

void
cli_json_float(struct cli_json *j, float v)
{
	put_real(j, (double)v, true);
}

void
cli_json_double(struct cli_json *j, double v)
{
	put_real(j, v, false);
}

void
cli_json_set_string(struct cli_json *j, const char *key, const char *s)
{
	cli_json_key(j, key);
	cli_json_string(j, s);
}

void
cli_json_set_u64(struct cli_json *j, const char *key, uint64_t v)
{
	cli_json_key(j, key);
	cli_json_u64(j, v);
}

void
cli_json_set_i64(struct cli_json *j, const char *key, int64_t v)
{
	cli_json_key(j, key);
	cli_json_i64(j, v);
}

void
cli_json_set_bool(struct cli_json *j, const char *key, bool v)
{
	cli_json_key(j, key);
	cli_json_bool(j, v);
}

void
cli_json_set_null(struct cli_json *j, const char *key)
{
	cli_json_key(j, key);
	cli_json_null(j);
}

bool
cli_json_list(struct cli_json *j, const char *key, size_t n)
{
	cli_json_key(j, key);
	if (n == 0)
		cli_json_null(j);
	else
		cli_json_array(j);
	return n > 0;
}

void
cli_json_list_end(struct cli_json *j, size_t n)
{
	if (n > 0)
		cli_json_array_end(j);
}

void
cli_json_set_string_array(struct cli_json *j, const char *key, const char *const *v, size_t n)
{
	cli_json_key(j, key);
	cli_json_array(j);
	for (size_t i = 0; i < n; i++)
		cli_json_string(j, v[i]);
	cli_json_array_end(j);
}

void
cli_json_set_strings(struct cli_json *j, const char *key, const char *const *v, size_t n)
{
	if (n == 0)
		cli_json_set_null(j, key);
	else
		cli_json_set_string_array(j, key, v, n);
}

void
cli_json_set_actions(struct cli_json *j, const char *key, const char *advice)
{
	_cleanup_(freep) char *list   = strdup(advice);
	char                  *cursor = list;
	struct advice_step     step;

	if (list == NULL)
		j->out->error = -ENOMEM;
	cli_json_key(j, key);
	cli_json_array(j);
	while (advice_list_next(&cursor, &step)) {
		cli_json_object(j);
		cli_json_set_string(j, "action", advice_name(step.action));
		cli_json_set_string(j, "hosts", step.hosts);
		cli_json_set_string(j, "ranks", step.ranks);
		cli_json_set_string(j, "pool", step.pool);
		cli_json_set_string(j, "destroys", advice_destroys(step.action));
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
}

void
cli_json_set_warnings(struct cli_json *j)
{
	if (j->envelope != NULL)
		j->envelope->always_has_key = true;
}

void
cli_envelope_init(struct cli_envelope *x, cli_json_fn write, const void *data,
		  const struct cli_error *e)
{
	struct cli_json j;
	bool            failed;

	*x = (struct cli_envelope){.text = STRBUF_INIT};
	cli_json_init(&j, &x->text);
	j.envelope = x;
	cli_json_object(&j);
	cli_json_key(&j, "response");
	if (write != NULL)
		write(&j, data);
	else
		cli_json_null(&j);
	failed = e != NULL && e->set; /* write() may have set it */
	cli_json_set_string(&j, "error", failed ? (e->text ? e->text : "out of memory") : NULL);
	cli_json_set_i64(&j, "status",
			 !failed ? 0 : (e->daos_status != 0 ? e->daos_status : -DER_MISC));
	if (failed && e->cause != NULL)
		cli_json_set_string(&j, "cause", e->cause);
	if (failed && !str_empty(e->advice))
		cli_json_set_actions(&j, "actions", e->advice);
	cli_json_object_end(&j);
	strbuf_add_char(&x->text, '\n');
}

void
cli_envelope_finish(struct cli_envelope *x, bool has_failed, struct strbuf *out)
{
	struct cli_json j = {.out = out, .depth = x->depth};

	out->error = out->error ?: strbuf_error(&x->text);
	if (strbuf_error(out) == 0) {
		j.filled[j.depth] = x->is_filled;
		strbuf_add_len(out, x->text.s, x->from);
		cli_warnings_write(&j, has_failed, x->always_has_key);
		close_level(&j, '}');
		strbuf_add_len(out, x->text.s + x->to, x->text.len - x->to);
	}
	strbuf_fini(&x->text);
	*x = (struct cli_envelope){.text = STRBUF_INIT};
}

void
cli_json_envelope(cli_json_fn write, const void *data, const struct cli_error *e,
		  struct strbuf *out)
{
	struct cli_envelope x;

	cli_envelope_init(&x, write, data, e);
	cli_envelope_finish(&x, e != NULL && e->set, out);
}
