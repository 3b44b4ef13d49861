/*
 * JSON writer for command output: two blanks a level, keys in the order written, `<`, `>` and `&`
 * escaped.
 *
 * Memory errors stick in the buffer (strbuf_error). Every value inside an object needs its key
 * first.
 */
#pragma once

#include "cli/cli.h"

#define CLI_JSON_DEPTH 24

struct cli_envelope;

struct cli_json {
	struct strbuf *out;
	unsigned       depth;
	bool           filled[CLI_JSON_DEPTH]; /* the level has an element */
	bool           keyed;                  /* a key was written, its value is due */
	bool           names_hosts;            /* for people: strings get names for addresses */

	struct cli_envelope *envelope; /* whose response is being written; may be NULL */
};

void cli_json_init(struct cli_json *j, struct strbuf *out);
void cli_json_object(struct cli_json *j);
void cli_json_object_end(struct cli_json *j);
void cli_json_array(struct cli_json *j);
void cli_json_array_end(struct cli_json *j);
void cli_json_key(struct cli_json *j, const char *key);
void cli_json_string(struct cli_json *j, const char *s); /* NULL prints null */
/* A pair whose key and value are a user's data, and not messages. */
void cli_json_set_data(struct cli_json *j, const char *key, const char *value);
void cli_json_u64(struct cli_json *j, uint64_t v);
void cli_json_i64(struct cli_json *j, int64_t v);
void cli_json_bool(struct cli_json *j, bool v);
void cli_json_null(struct cli_json *j);
/* A complete value in this writer's own layout, begun at the left margin; it is moved to where it stands. */
void cli_json_raw(struct cli_json *j, const char *text);
/* Shortest form that reads back as the same float. */
void cli_json_float(struct cli_json *j, float v);
void cli_json_double(struct cli_json *j, double v);

/* Key and value in one. */
void cli_json_set_string(struct cli_json *j, const char *key, const char *s);
/* An array of the steps in a list of common/advice.h. */
void cli_json_set_actions(struct cli_json *j, const char *key, const char *advice);
void cli_json_set_u64(struct cli_json *j, const char *key, uint64_t v);
void cli_json_set_i64(struct cli_json *j, const char *key, int64_t v);
void cli_json_set_bool(struct cli_json *j, const char *key, bool v);
void cli_json_set_null(struct cli_json *j, const char *key);
/* An array of strings, `null` when n is 0. */
void cli_json_set_strings(struct cli_json *j, const char *key, const char *const *v, size_t n);
/* The same, but `[]` when n is 0. */
void cli_json_set_string_array(struct cli_json *j, const char *key, const char *const *v, size_t n);
/* Around the n elements of an array that is `null` when it has none. The first returns n > 0. */
bool cli_json_list(struct cli_json *j, const char *key, size_t n);
void cli_json_list_end(struct cli_json *j, size_t n);

/* In a response: it has the key "warnings" also if there is no warning. */
void cli_json_set_warnings(struct cli_json *j);

/* Writes the response value. */
typedef void (*cli_json_fn)(struct cli_json *j, const void *data);
/*
 * Appends `{"response": …, "error": …, "status": …}` and a newline. `write` NULL: response null. e
 * may be NULL. Collected warnings (cli/warnings.h) go into the response, or beside one that is no object.
 */
void cli_json_envelope(cli_json_fn write, const void *data, const struct cli_error *e,
		       struct strbuf *out);

/* An envelope that lacks only its warnings. */
struct cli_envelope {
	struct strbuf text;
	size_t        from, to; /* the end of the object that gets them */
	unsigned      depth;    /* of that object; 0: none has ended yet */
	bool          is_filled, always_has_key;
};
/* cli_json_envelope() in two steps, so that it also gets the warnings that come between them. */
void cli_envelope_init(struct cli_envelope *x, cli_json_fn write, const void *data,
		       const struct cli_error *e);
void cli_envelope_finish(struct cli_envelope *x, bool has_failed, struct strbuf *out);

/*
 * Prints `{"response": …, "error": …, "status": …}` on stdout, once a call. `write` NULL: response
 * null. e (may be NULL) goes into error and status; it is printed without prefixes added later.
 * It goes out when the command ends, with all warnings.
 */
void cli_print_envelope(struct cli_call *call, cli_json_fn write, const void *data,
			const struct cli_error *e);
/* For a command that runs until it is stopped: sends it now. */
void cli_flush_envelope(void);
