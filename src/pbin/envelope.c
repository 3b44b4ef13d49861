/*
 * Requests and answers in their frames.
 */
#include "envelope.h"

#include <stdio.h>
#include <string.h>

#include "codec_private.h"
#include "common/json_integers.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"

#define ADVICE_KEY "Advice" /* the actions of a fault; not in DAOS 2.8 */

/* Consumes j. */
static int
dump(json_t *j, char **ret)
{
	char *text = j ? json_dumps(j, JSON_COMPACT) : NULL;

	json_decref(j);
	if (text == NULL)
		return -ENOMEM;
	if (strlen(text) >= PBIN_MESSAGE_MAX) {
		free(text);
		return -EMSGSIZE;
	}
	*ret = text;
	return 0;
}

int
pbin_write_request(const char *method, const struct pbin_message *type, const void *req, char **ret)
{
	return dump(json_pack("{s:s, s:o}", "Method", method, "Payload", pbin_to_json(type, req)),
		    ret);
}

static json_t *
parse_response(const char *text, size_t len)
{
	_cleanup_(strbuf_fini) struct strbuf quoted = STRBUF_INIT;

	json_quote_large_integers(text, len, &quoted);
	if (strbuf_error(&quoted) < 0)
		return NULL;
	return json_loadb(strbuf_str(&quoted), quoted.len, JSON_ALLOW_NUL, NULL);
}

int
pbin_read_response(const char *text, size_t len, const struct pbin_message *type, void *resp,
		   struct fault *f)
{
	const char       *first = memchr(text, '{', len);
	const char       *last  = memrchr(text, '}', len);
	struct pbin_fault error = {0};
	json_t           *j     = NULL, *e;
	int               r;

	memset(resp, 0, type->size);
	if (first != NULL && last > first)
		j = parse_response(first, (size_t)(last - first) + 1);
	if (j == NULL)
		return fault_plain(f, -EBADMSG, "the answer is not JSON");
	e = json_object_get(j, "Error");
	if (e != NULL && !json_is_null(e)) {
		r = pbin_from_json(&PBIN_FAULT, e, &error, f);
		if (r == 0) {
			if (f != NULL) {
				pbin_fault_get(&error, f);
				(void)snprintf(f->advice, sizeof(f->advice), "%s",
					       json_string_value(json_object_get(e, ADVICE_KEY))
						   ?: "");
			}
			r = -EREMOTEIO;
		}
		pbin_fini(&PBIN_FAULT, &error);
	} else {
		json_t *payload = json_object_get(j, "Payload");

		r = payload ? pbin_from_json(type, payload, resp, f)
			    : fault_plain(f, -EBADMSG, "the answer has no payload");
	}
	json_decref(j);
	return r;
}

int
pbin_read_request(const char *text, size_t len, char **ret_method, char **ret_payload,
		  struct fault *f)
{
	json_error_t e;
	json_t      *j      = json_loadb(text, len, 0, &e);
	const char  *method = json_string_value(json_object_get(j, "Method"));
	json_t      *body   = json_object_get(j, "Payload");
	int          r      = 0;

	if (j == NULL)
		return fault_plain(f, -EBADMSG, "the request is not JSON: %s", e.text);
	if (method == NULL) {
		r = fault_plain(f, -EBADMSG, "the request has no method");
	} else {
		*ret_method = strdup(method);
		*ret_payload =
		    body ? json_dumps(body, JSON_COMPACT | JSON_ENCODE_ANY) : strdup("null");
		if (*ret_method == NULL || *ret_payload == NULL) {
			free(*ret_method);
			free(*ret_payload);
			r = -ENOMEM;
		}
	}
	json_decref(j);
	return r;
}

/* A fault without a code of its own crosses as "request failed". */
static json_t *
fault_json(const struct fault *f)
{
	struct fault      own = *f;
	struct pbin_fault e;
	json_t           *j;

	if (!fault_is_coded(f)) {
		own = (struct fault)FAULT_INIT;
		(void)fault_set(&own, FAULT_PRIVILEGED_HELPER_REQUEST_FAILED, "%s", f->description);
		if (fault_has_resolution(f))
			fault_resolve(&own, "%s", f->resolution);
	}
	e = (struct pbin_fault){
	    .domain      = own.domain,
	    .code        = own.code,
	    .description = own.description,
	    .reason      = own.reason,
	    .resolution  = own.resolution,
	};
	j = pbin_to_json(&PBIN_FAULT, &e);
	if (marks_enabled() && !str_empty(f->advice)) /* without memory, the text must do */
		(void)json_object_set_new(j, ADVICE_KEY, json_string(f->advice));
	return j;
}

int
pbin_write_response(const struct pbin_message *type, const void *resp, const struct fault *f,
		    char **ret)
{
	bool bad = f != NULL && f->set;

	return dump(json_pack("{s:o, s:o}", "Error", bad ? fault_json(f) : json_null(), "Payload",
			      bad ? json_null() : pbin_to_json(type, resp)),
		    ret);
}
