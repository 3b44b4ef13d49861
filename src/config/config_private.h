/* Shared inside the room: the field table, the problem collector, places of keys. */
#pragma once

#include "common/str.h"
#include "common/vec.h"
#include "config/config.h"

/* ---- the field table (fields.c) ---- */

enum cfg_type {
	CFG_TYPE_STRING,
	CFG_TYPE_BOOL,
	CFG_TYPE_OPT_BOOL, /* enum cfg_opt_bool */
	CFG_TYPE_INT,      /* int64_t */
	CFG_TYPE_OPT_INT,  /* struct cfg_opt_int */
	CFG_TYPE_U64,
	CFG_TYPE_U32,
	CFG_TYPE_U8,
	CFG_TYPE_LIST,     /* struct cfg_list */
	CFG_TYPE_INT_LIST, /* struct cfg_int_list */
	CFG_TYPE_MAP,
	CFG_TYPE_ENGINES, /* list of maps; null is an empty engine */
	CFG_TYPE_TIERS,   /* list of maps; null is dropped */
	CFG_TYPE_RECORDS, /* struct cfg_records, from a list of maps; null is dropped */
	CFG_TYPE_KEYED_RECORDS, /* the same from a map of maps; a record begins with its key */
	/* texts with a meaning */
	CFG_TYPE_CLASS,
	CFG_TYPE_LOG_LEVEL,
	CFG_TYPE_ROLES,
	CFG_TYPE_ACCEL_OPTIONS,
	CFG_TYPE_BUS_RANGE,
	CFG_TYPE_BDEV_LIST, /* struct cfg_list; sorted, canonical */
	_CFG_TYPE_MAX
};

enum cfg_field_flag {
	CFG_FIELD_ALWAYS     = 1, /* printed even when zero */
	CFG_FIELD_DEPRECATED = 2, /* not in samples, never printed */
	CFG_FIELD_OURS       = 4, /* DAOS 2.8 does not know it */
	/* Health judges it by the corrections that an engine has, and not by its value at the launch. */
	CFG_FIELD_CORRECTIONS = 8,
	/* Formatted storage depends on it. Of a list of maps: on the number of its entries. */
	CFG_FIELD_FORMATTED = 16,
	/* A server with another value cannot work with the others. */
	CFG_FIELD_COMMON = 32,
};

/* When a changed key of daos_server.yml takes effect. For the agent, CFG_LIVE means a reload. */
enum cfg_applies {
	CFG_AT_RESTART, /* of the server; a reexec refuses the change */
	CFG_AT_LAUNCH,  /* a reexec accepts it, and each engine gets it at its next start */
	CFG_LIVE,       /* with the reexec */
};

struct cfg_schema;

/* A VEC of the structs that the field's schema describes. */
struct cfg_records {
	void  *v;
	size_t n;
	size_t cap;
};

struct cfg_field {
	const char   *name;
	enum cfg_type type;
	size_t        offset;
	const char   *def;   /* default as it would be written; NULL: zero, empty, unset */
	const char   *range; /* what is allowed, for samples and messages; NULL: the type says it */
	const char   *help;  /* one sentence for samples */
	unsigned      flags;
	enum cfg_applies applies; /* unless a map needs a restart, its own rows decide */
	const struct cfg_schema *schema; /* of maps and lists of maps */
	int64_t                  min;    /* CFG_TYPE_OPT_INT: smallest value the type takes */
	/* Without def, for samples: what the code that reads the key does when it is absent. */
	const char *implied; /* as a value */
	const char *unset;   /* in words */
};

#define CFG_MAX_FIELDS 64 /* of one map */

struct cfg_schema {
	const char             *what; /* "the server", for messages */
	size_t                  size; /* of the struct */
	const struct cfg_field *fields;
	size_t                  n;
};

extern const struct cfg_schema cfg_server_schema;
extern const struct cfg_schema cfg_control_schema;
extern const struct cfg_schema cfg_agent_schema;
extern const struct cfg_schema cfg_engine_schema;
extern const struct cfg_schema cfg_tier_schema;

/* Sets every field to its default; the struct is zeroed before. Frees nothing. 0 or -ENOMEM. */
int cfg_schema_defaults(const struct cfg_schema *schema, void *obj);
/* Frees what the fields own. */
void cfg_schema_fini(const struct cfg_schema *schema, void *obj);
/* "a number", "a list": for messages and samples. */
const char *cfg_type_name(enum cfg_type type);

static inline void *
cfg_field_ptr(const struct cfg_field *field, void *obj)
{
	return (char *)obj + field->offset;
}

/* Names of the bits of bdev_roles and acceleration.options, in printing order. */
struct cfg_flag_name {
	const char *name;
	unsigned    bit;
};
extern const struct cfg_flag_name cfg_role_names[3];
extern const struct cfg_flag_name cfg_accel_names[2];

enum cfg_class cfg_class_parse(const char *text);

/* print.c: appends one key and its value as YAML. */
void cfg_field_print(const struct cfg_field *f, const void *obj, struct strbuf *out);
/* Whether the value is zero, empty or unset. */
bool cfg_field_is_zero(const struct cfg_field *f, const void *obj);

/* changed_keys.c: whether the key is an engine's env_vars or env_pass_through. */
bool cfg_field_has_variables(const struct cfg_field *f);
/* When the variables in which such a key differs take effect; CFG_LIVE if none does. 0 or -ENOMEM. */
int cfg_variables_apply(const struct cfg_field *f, const struct cfg_engine *a,
			const struct cfg_engine *b, enum cfg_applies *ret);

/* compare.c: 1 if the key's values differ, else 0; -ENOMEM. */
int cfg_field_differs(const struct cfg_field *f, const void *a, const void *b);

/* sample.c: a key's allowed values and its default, in words. A plain map has no default: NULL. */
void        cfg_field_add_values(const struct cfg_field *f, struct strbuf *out);
const char *cfg_field_default(const struct cfg_field *f);

/* ---- places (source.c) ---- */

/* Keeps a copy for cfg_server_text(). 0 or -ENOMEM. */
int cfg_source_set_text(struct cfg_source *s, const char *text, size_t len);
int                cfg_source_new(struct cfg_source **ret);
struct cfg_source *cfg_source_free(struct cfg_source *s);
/* Remembers where a key stands; lines and columns from 1. 0 or -ENOMEM. */
int cfg_source_add(struct cfg_source *s, const char *key, unsigned line, unsigned column);
/* The place of a key, or of the nearest key around it that is in the file; 0, 0 when there is none.
 */
void cfg_source_find(const struct cfg_source *s, const char *key, unsigned *ret_line,
		     unsigned *ret_column);

/* ---- problems (problem.c) ---- */

/* Appends; *add is consumed (its texts are freed even on failure). 0 or -ENOMEM. */
int cfg_problems_add(struct cfg_problems *p, struct cfg_problem *add);
/* One that was found while loading, at the place of its key. */
int cfg_problems_add_load(struct cfg_problems *p, const struct cfg_source *source,
			  enum cfg_severity severity, const char *key, const struct fault *f);
/*
 * Appends in front of all soft problems of the parse stage: upstream's decoder stops at a hard one
 * and says nothing of soft ones before it.
 */
int cfg_problems_add_hard(struct cfg_problems *p, struct cfg_problem *add);
/* Notes which file is read. */
int cfg_problems_set_file(struct cfg_problems *p, const char *file);
/* Appends to a list of keys that commas separate. */
void cfg_add_key(struct strbuf *out, const char *prefix, const char *key);

/* ---- decoding (decode.c, document.c) ---- */

/* Deepest nesting, most anchors and values. */
#define CFG_MAX_DEPTH   32
#define CFG_MAX_ANCHORS 256
#define CFG_MAX_VALUES  (1024U * 1024U) /* with aliases written out */

struct yaml_document_s;
/*
 * Text → its first document; refuses what a configuration has no use for: deep
 * nesting, aliases that stand for more than a configuration holds. -EINVAL with a problem added.
 */
int cfg_document_load(const char *text, size_t len, struct yaml_document_s *ret,
		      struct cfg_problems *problems);
/* NULL when the schema has no such key. */
const struct cfg_field *cfg_field_find(const struct cfg_schema *schema, const char *name);
/* What to say about an unknown key: fresh memory, or NULL for nothing (or no memory). */
char *cfg_suggest_key(const struct cfg_schema *file, const struct cfg_schema *schema,
		      const char *name);
/* Decodes into obj, which holds the defaults. Problems are added; the rest is decoded. 0 or
 * -ENOMEM. */
int cfg_decode(const char *text, size_t len, const struct cfg_schema *schema, void *obj,
	       struct cfg_source *source, struct cfg_problems *problems);
/* Reads a file for decoding, and names it in `problems`; a failure is added as a problem. */
int cfg_read_file(const char *path, char **ret, size_t *ret_len, struct cfg_problems *problems);

/* ---- loading (server.c) ---- */
/* Finds a file in the build's configuration directory or /etc/daos; `option` would name another. */
int cfg_find_in_config_dirs(const char *name, const char *option, char **ret_path, struct fault *f);
/* Steps after decoding that upstream does while loading. */
int cfg_server_finish_load(struct cfg_server *cfg, struct cfg_problems *problems);
/* Hands the top level's fabric keys and hotplug down to the engines. 0 or -ENOMEM. */
int cfg_server_propagate(struct cfg_server *cfg);

/* ---- validation (validate.c, validate_engine.c, validate_multi.c) ---- */

struct cfg_check {
	struct cfg_server   *cfg;
	struct cfg_problems *problems;
	int                  error; /* -ENOMEM once memory ran out */
	bool                 strict;
};

#define CFG_HOST_ENGINES_MAX 8
#define CFG_REPLICAS_MAX     16

/*
 * cfg_server_validate() for `config check` and `config generate`. It also refuses what a start
 * refuses only at a later step, and what a start tolerates so that an existing system keeps running.
 */
int cfg_server_validate_strict(struct cfg_server *cfg, struct cfg_problems *problems);
/* The rules of validate_limits.c, validate_start.c and validate_ignored.c. */
void cfg_check_limits(struct cfg_check *c);
void cfg_check_start(struct cfg_check *c);
void cfg_check_ignored(struct cfg_check *c);
/* The key that contradicts disable_hugepages, with its fault; NULL if there is none. */
const char *cfg_hugepages_conflict(const struct cfg_server *cfg, struct fault *f);

/*
 * Reports a broken rule at `key`. A plain fault becomes SERVER_BAD_CONFIG. `context` (may be NULL)
 * is put before the text in summaries: "I/O Engine 0 failed config validation".
 */
void cfg_check_report(struct cfg_check *c, const char *key, const char *context,
		      const struct fault *f);
void cfg_check_notice(struct cfg_check *c, const char *key, const struct fault *f);
/* The rules of one engine, and those between engines. */
void cfg_check_engine(struct cfg_check *c, size_t index);
void cfg_check_engines(struct cfg_check *c);
/*
 * Port of `host:port` or `[address]:port`; 0 when there is none. -EINVAL: not one host and one port, -ERANGE: not a usable
 * port.
 */
int cfg_replica_port(const char *addr, int64_t *ret);

/* ---- lists (list.c) ---- */
/* Replaces a string field; s may be NULL. 0 or -ENOMEM. */
int cfg_set_string(char **field, const char *s);

/* fs_join() that keeps "..": after a symbolic link, it does not cancel the component before it. */
char *cfg_path_below(const char *dir, const char *name);
