/*
 * YAML text to a libyaml document. The document is built here from the parser's events, because
 * libyaml's loader has no limits and refuses an anchor name that is used again.
 */
#include <string.h>
#include <yaml.h>

#include "common/user_file.h"
#include "common/vec.h"
#include "config/config_private.h"
#include "config/diagnose.h"
#include "config/tag.h"

static int
report(struct cfg_problems *problems, size_t line, size_t column, const char *text)
{
	struct cfg_problem q = {.severity = CFG_ERROR,
				.stage    = CFG_STAGE_PARSE,
				.line     = (unsigned)line + 1,
				.column   = (unsigned)column + 1};

	(void)fault_plain(&q.fault, -EINVAL, "%s", text);
	return cfg_problems_add_hard(problems, &q) < 0 ? -ENOMEM : -EINVAL;
}

static int
notice(struct cfg_problems *problems, yaml_mark_t at, const char *text)
{
	struct cfg_problem q = {.severity = CFG_NOTICE,
				.stage    = CFG_STAGE_PARSE,
				.line     = (unsigned)at.line + 1,
				.column   = (unsigned)at.column + 1};

	(void)fault_plain(&q.fault, -EINVAL, "%s", text);
	return cfg_problems_add(problems, &q);
}

/* A value that aliases may stand for. */
struct anchor {
	char *name;
	size_t
	    values; /* it is made of, aliases inside written out; the count before it while it is open */
	unsigned depth;
	bool     open;
	int      node;
};

struct scan {
	struct cfg_problems *problems;
	unsigned             depth;
	size_t               values; /* so far, with aliases written out */
	VEC(struct anchor) anchors;
	yaml_document_t *doc;
	struct {
		int node;
		int key; /* of a map: the key that waits for its value, or 0 */
	} parents[CFG_MAX_DEPTH + 1];
	struct cfg_last_scalar last;
};

static void
scan_fini(struct scan *s)
{
	vec_foreach (&s->anchors, a)
		free(a->name);
	vec_fini(&s->anchors);
}

/* The latest anchor of a name counts. */
static struct anchor *
find_anchor(struct scan *s, const yaml_char_t *name)
{
	for (size_t i = s->anchors.n; i > 0; i--)
		if (str_eq(s->anchors.v[i - 1].name, (const char *)name))
			return &s->anchors.v[i - 1];
	return NULL;
}

static int
add_anchor(struct scan *s, const yaml_event_t *e, const yaml_char_t *name, int node)
{
	bool          scalar = e->type == YAML_SCALAR_EVENT;
	struct anchor a = {.values = scalar ? 1 : s->values, .depth = s->depth, .open = !scalar};

	if (s->anchors.n == CFG_MAX_ANCHORS)
		return report(s->problems, e->start_mark.line, e->start_mark.column,
			      "more anchors (&name) than a configuration needs");
	a.node = node;
	a.name = strdup((const char *)name);
	if (a.name == NULL || vec_push(&s->anchors, a) < 0) {
		free(a.name);
		return -ENOMEM;
	}
	return 0;
}

/* Puts a node into the list or map that is open. */
static int
attach(struct scan *s, int node)
{
	int parent, key;

	if (s->depth == 0)
		return 0;
	parent = s->parents[s->depth - 1].node;
	key    = s->parents[s->depth - 1].key;
	if (yaml_document_get_node(s->doc, parent)->type == YAML_SEQUENCE_NODE)
		return yaml_document_append_sequence_item(s->doc, parent, node) ? 0 : -ENOMEM;
	s->parents[s->depth - 1].key = key == 0 ? node : 0;
	if (key == 0)
		return 0;
	return yaml_document_append_mapping_pair(s->doc, parent, key, node) ? 0 : -ENOMEM;
}

/* An alias counts as what it stands for, so that a short text cannot mean a huge configuration. */
static int
use_alias(struct scan *s, const yaml_event_t *e)
{
	const struct anchor *a = find_anchor(s, e->data.alias.anchor);

	if (a == NULL || a->open)
		return report(s->problems, e->start_mark.line, e->start_mark.column,
			      "no anchor (&name) of this alias (*name) ends before it");
	s->values += a->values;
	return attach(s, a->node);
}

static int
add_value(struct scan *s, const yaml_event_t *e, const yaml_char_t *anchor, int node)
{
	int r;

	if (node <= 0)
		return -ENOMEM;
	yaml_document_get_node(s->doc, node)->start_mark = e->start_mark;
	r = anchor != NULL ? add_anchor(s, e, anchor, node) : 0;
	s->values++;
	if (r == 0)
		r = attach(s, node);
	if (e->type != YAML_SCALAR_EVENT)
		s->parents[s->depth++].node = node;
	return r;
}

static int
add_scalar(struct scan *s, const yaml_event_t *e)
{
	struct fault f    = FAULT_INIT;
	int          node = cfg_tag_add_scalar(s->doc, e, &f);

	if (node == -EINVAL)
		return report(s->problems, e->start_mark.line, e->start_mark.column, f.description);
	if (f.set && notice(s->problems, e->start_mark, f.description) < 0)
		return -ENOMEM;
	s->last = (struct cfg_last_scalar){e->start_mark, e->end_mark, e->data.scalar.style};
	return add_value(s, e, e->data.scalar.anchor, node);
}

static void
end_collection(struct scan *s)
{
	s->depth--;
	vec_foreach (&s->anchors, a)
		if (a->open && a->depth == s->depth) {
			a->open   = false;
			a->values = s->values - a->values;
		}
}

static int
check_event(struct scan *s, const yaml_event_t *e)
{
	int r = 0;

	switch (e->type) {
	case YAML_MAPPING_START_EVENT:
		r = add_value(s, e, e->data.mapping_start.anchor,
			      yaml_document_add_mapping(s->doc, NULL, e->data.mapping_start.style));
		break;
	case YAML_SEQUENCE_START_EVENT:
		r = add_value(s, e, e->data.sequence_start.anchor,
			      yaml_document_add_sequence(s->doc, NULL, YAML_ANY_SEQUENCE_STYLE));
		break;
	case YAML_MAPPING_END_EVENT:
	case YAML_SEQUENCE_END_EVENT:
		end_collection(s);
		break;
	case YAML_SCALAR_EVENT:
		r = add_scalar(s, e);
		break;
	case YAML_ALIAS_EVENT:
		r = use_alias(s, e);
		break;
	default:
		break;
	}
	if (r == 0 && s->depth > CFG_MAX_DEPTH)
		r = report(s->problems, e->start_mark.line, e->start_mark.column,
			   "nested too deeply for a configuration");
	if (r == 0 && s->values > CFG_MAX_VALUES)
		r = report(s->problems, e->start_mark.line, e->start_mark.column,
			   "more values than a configuration has, aliases written out");
	return r;
}

static int
report_parser(const struct scan *s, const char *text, size_t len, const yaml_parser_t *parser)
{
	struct fault f = FAULT_INIT;
	yaml_mark_t  at;

	if (parser->error == YAML_MEMORY_ERROR || parser->problem == NULL)
		return -ENOMEM;
	at = cfg_diagnose_syntax(text, len, parser, &s->last, &f);
	fault_wrap(&f, "not YAML");
	return report(s->problems, at.line, at.column, f.description);
}

/*
 * Like DAOS 2.8, ignores whatever follows a document marker; content there gets a notice. Text that
 * follows without a marker is an error: an indented first line ends the document early.
 */
static int
check_rest(const struct scan *s, const char *text, size_t len, yaml_parser_t *parser, bool marker)
{
	static const char ignored[] = "a second document is ignored: only the text up to the first "
				      "closing --- or ... is used";
	yaml_event_t      e;

	while (yaml_parser_parse(parser, &e)) {
		yaml_event_type_t type  = e.type;
		yaml_mark_t       at    = e.start_mark;
		bool              empty = type == YAML_SCALAR_EVENT && e.data.scalar.length == 0;

		yaml_event_delete(&e);
		if (type == YAML_STREAM_END_EVENT || type == YAML_NO_EVENT)
			return 0;
		if (type != YAML_DOCUMENT_START_EVENT && type != YAML_DOCUMENT_END_EVENT && !empty)
			return notice(s->problems, at, ignored);
		marker = true;
	}
	if (!marker || parser->error == YAML_MEMORY_ERROR)
		return report_parser(s, text, len, parser);
	return notice(s->problems, parser->problem_mark, ignored);
}

static int
scan_events(const char *text, size_t len, yaml_document_t *doc, struct cfg_problems *problems)
{
	struct scan   s = {.problems = problems, .doc = doc};
	yaml_parser_t parser;
	yaml_event_t  event;
	bool          end = false;
	int           r   = 0;

	if (!yaml_parser_initialize(&parser))
		return -ENOMEM;
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
	while (r == 0 && !end) {
		if (!yaml_parser_parse(&parser, &event)) {
			r = report_parser(&s, text, len, &parser);
			break;
		}
		end = event.type == YAML_STREAM_END_EVENT || event.type == YAML_DOCUMENT_END_EVENT;
		if (event.type == YAML_DOCUMENT_END_EVENT)
			r = check_rest(&s, text, len, &parser, !event.data.document_end.implicit);
		else
			r = check_event(&s, &event);
		yaml_event_delete(&event);
	}
	yaml_parser_delete(&parser);
	scan_fini(&s);
	return r;
}

/* An unquoted {{ name }} is valid YAML: a map whose key is a map. */
static bool
is_bare_template(yaml_document_t *doc, const yaml_node_t *node)
{
	return node->type == YAML_MAPPING_NODE &&
	       node->data.mapping.style == YAML_FLOW_MAPPING_STYLE &&
	       node->data.mapping.pairs.start < node->data.mapping.pairs.top &&
	       yaml_document_get_node(doc, node->data.mapping.pairs.start->key)->type ==
		   YAML_MAPPING_NODE;
}

/* Paths and environment variables work with any character, so existing systems may rely on them. */
static bool
is_free_text(const char *text)
{
	return text[0] == '/' || (text[0] >= 'A' && text[0] <= 'Z' && strchr(text, '=') != NULL);
}

/* Reports every key and value that an editor or a template engine has spoilt. */
static int
check_nodes(yaml_document_t *doc, struct cfg_problems *problems)
{
	struct fault f = FAULT_INIT;
	int          r = 0;

	for (const yaml_node_t *n = doc->nodes.start; n < doc->nodes.top && r != -ENOMEM; n++) {
		const yaml_mark_t *at = &n->start_mark;

		if (is_bare_template(doc, n))
			r = report(problems, at->line, at->column, CFG_TEMPLATE_TEXT);
		else if (n->type != YAML_SCALAR_NODE || !cfg_diagnose_scalar(n, &f))
			continue;
		else if (!is_free_text((const char *)n->data.scalar.value))
			r = report(problems, at->line, at->column, f.description);
		else if (notice(problems, *at, f.description) < 0)
			r = -ENOMEM;
	}
	return r;
}

int
cfg_document_load(const char *text, size_t len, yaml_document_t *ret, struct cfg_problems *problems)
{
	int r;

	if (len > CFG_MAX_BYTES)
		return report(problems, 0, 0, "larger than 1 MiB, which no configuration is");
	if (!yaml_document_initialize(ret, NULL, NULL, NULL, 1, 1))
		return -ENOMEM;
	r = scan_events(text, len, ret, problems);
	if (r == 0)
		r = check_nodes(ret, problems);
	if (r < 0)
		yaml_document_delete(ret);
	return r;
}

int
cfg_read_file(const char *path, char **ret, size_t *ret_len, struct cfg_problems *problems)
{
	struct cfg_problem q = {.severity = CFG_ERROR, .stage = CFG_STAGE_READ};
	off_t offset         = user_file_is_stdin(path) ? lseek(STDIN_FILENO, 0, SEEK_CUR) : -1;
	int   r              = cfg_problems_set_file(problems, path)
				   ?: user_file_read(path, CFG_MAX_BYTES, ret, ret_len);

	if (offset >= 0) /* a server reads its file again after reexec */
		(void)lseek(STDIN_FILENO, offset, SEEK_SET);
	if (r == 0 || r == -ENOMEM)
		return r;
	if (r == -ENOENT)
		(void)fault_plain(&q.fault, r, "stat %s: no such file or directory", path);
	else if (r == -EFBIG)
		(void)fault_plain(&q.fault, r, "%s is larger than 1 MiB, which no configuration is",
				  path);
	else
		(void)fault_plain(&q.fault, r, "reading %s: %s", path, user_file_strerror(r));
	return cfg_problems_add(problems, &q) < 0 ? -ENOMEM : r;
}
