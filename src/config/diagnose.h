/* Explanations for what editors and template engines leave in YAML files. Private to the module. */
#pragma once

#include <yaml.h>

#include "common/fault.h"

/* The tag of a node whose text the file marked as literal, with !unsafe or !!str. */
#define CFG_TAG_LITERAL "!literal"

#define CFG_TEMPLATE_TEXT "an unrendered template expression; render the file before using it"

/* The last scalar that the parser delivered. One that spans lines often explains the next error. */
struct cfg_last_scalar {
	yaml_mark_t         start;
	yaml_mark_t         end;
	yaml_scalar_style_t style;
};

/* Describes the error of a parser that read `text`, and returns the position to correct. */
yaml_mark_t cfg_diagnose_syntax(const char *text, size_t len, const yaml_parser_t *parser,
				const struct cfg_last_scalar *last, struct fault *f);
/* Whether a scalar is valid YAML but hardly what its author meant; *f then says why. */
bool cfg_diagnose_scalar(const yaml_node_t *node, struct fault *f);
/* Whether text contains a Jinja or ERB expression. */
bool cfg_is_template(const char *text);
