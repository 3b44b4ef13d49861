/*
 * Tags as YAML writers emit them. The decoder takes a scalar's type from its style: a plain one is
 * resolved, any other is text. A tag therefore becomes a style here. As in DAOS 2.8, a value with
 * an unknown tag is read as it stands.
 */
#include "config/tag.h"

#include <ctype.h>
#include <string.h>

#include "common/marks.h"
#include "common/str.h"
#include "config/diagnose.h"
#include "config/scalar.h"

#define STANDARD "tag:yaml.org,2002:"

static bool
is_typed(const char *name)
{
	static const char *const names[] = {"int",         "bool",        "float",
					    "null",        "merge",       "python/int",
					    "python/long", "python/bool", "python/none"};

	return str_is_among(name, names, ARRAY_SIZE(names));
}

static int
add_node(yaml_document_t *doc, const char *tag, const void *text, size_t len,
	 yaml_scalar_style_t style)
{
	/* libyaml 0.2.2 and older copy both too, but do not declare them const. */
	int id =
	    yaml_document_add_scalar(doc, (yaml_char_t *)tag, (yaml_char_t *)text, (int)len, style);

	return id > 0 ? id : -ENOMEM;
}

/* Python writes byte strings, such as the output of a command, as !!binary. */
static int
add_binary(yaml_document_t *doc, const char *text, struct fault *f)
{
	static const char digits[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	unsigned                             bits = 0, n_bits = 0;

	for (; *text != '\0'; text++) {
		const char *digit = strchr(digits, *text);

		if (isspace((unsigned char)*text))
			continue;
		if (digit == NULL)
			break;
		bits = bits << 6 | (unsigned)(digit - digits);
		n_bits += 6;
		if (n_bits < 8)
			continue;
		n_bits -= 8;
		if ((bits >> n_bits & 0x80) != 0)
			break;
		strbuf_add_char(&out, (char)(bits >> n_bits & 0x7f));
	}
	if (text[strspn(text, "= \n")] != '\0')
		return fault_plain(f, -EINVAL,
				   "the !!binary value is not ASCII text in base64; " MARK_FIX
				   "write it as text");
	if (strbuf_error(&out) < 0)
		return -ENOMEM;
	return add_node(doc, CFG_TAG_LITERAL, strbuf_str(&out), out.len,
			YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

int
cfg_tag_add_scalar(yaml_document_t *doc, const yaml_event_t *e, struct fault *f)
{
	const char         *tag   = (const char *)e->data.scalar.tag;
	const char         *text  = (const char *)e->data.scalar.value;
	size_t              len   = e->data.scalar.length;
	yaml_scalar_style_t style = e->data.scalar.style;
	const char         *name;
	struct scalar       value;

	if (tag == NULL || str_eq(tag, "!"))
		return add_node(doc, NULL, text, len, style);
	name = str_starts(tag, STANDARD) ? tag + strlen(STANDARD) : "";
	if (is_typed(name))
		return add_node(doc, NULL, text, len, YAML_PLAIN_SCALAR_STYLE);
	if (str_eq(name, "binary"))
		return add_binary(doc, text, f);
	if (str_starts(tag, "!vault"))
		return fault_plain(f, -EINVAL,
				   "the value is encrypted (!vault); " MARK_FIX
				   "deploy it through a template, so that Ansible decrypts it");
	scalar_resolve(text, true, &value);
	if (value.kind == SCALAR_NULL)
		style = YAML_DOUBLE_QUOTED_SCALAR_STYLE;
	if (str_eq(name, "str") || str_eq(tag, "!unsafe"))
		return add_node(doc, CFG_TAG_LITERAL, text, len, style);
	if (*name == '\0')
		(void)fault_plain(
		    f, -EINVAL, "the tag %.60s has no effect: the value is read as it stands", tag);
	return add_node(doc, NULL, text, len, style);
}
