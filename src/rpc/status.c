/*
 * Statuses: the only place where faults, DAOS statuses and typed errors become gRPC statuses and
 * back. The bytes of the details are details.c's.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/foreign_phrases.h"
#include "common/str.h"
#include "status_private.h"
#include "text_private.h"

/* Keeps a whole error below the 8 KiB of headers that some stacks accept. */
#define MAX_MESSAGE_BYTES 4096
/* nghttp2 does not send headers above 64 KiB. Larger details are left out; the message remains. */
#define MAX_DETAILS_BYTES (32 * KIB)

const char *
rpc_code_name(enum rpc_code code)
{
	static const char *const names[] = {
	    "OK",
	    "Canceled",
	    "Unknown",
	    "InvalidArgument",
	    "DeadlineExceeded",
	    "NotFound",
	    "AlreadyExists",
	    "PermissionDenied",
	    "ResourceExhausted",
	    "FailedPrecondition",
	    "Aborted",
	    "OutOfRange",
	    "Unimplemented",
	    "Internal",
	    "Unavailable",
	    "DataLoss",
	    "Unauthenticated",
	};

	return (unsigned)code < ARRAY_SIZE(names) ? names[code] : "Unknown";
}

void
rpc_status_fini(struct rpc_status *s)
{
	free(s->message);
	free(s->leader_hint);
	str_list_free(s->replicas, s->n_replicas);
	free(s->pool_uuid);
	free(s->pool_label);
	*s = (struct rpc_status)RPC_STATUS_INIT;
}

static int
copy_text(char **dst, const char *src)
{
	*dst = src != NULL ? strdup(src) : NULL;
	return src != NULL && *dst == NULL ? -ENOMEM : 0;
}

static int
copy_replicas(struct rpc_status *s, const char *const *replicas, size_t n)
{
	if (n == 0)
		return 0;
	s->replicas = calloc(n, sizeof(*s->replicas));
	if (s->replicas == NULL)
		return -ENOMEM;
	for (; s->n_replicas < n; s->n_replicas++)
		if (copy_text(&s->replicas[s->n_replicas], replicas[s->n_replicas]) < 0)
			return -ENOMEM;
	return 0;
}

int
rpc_status_copy(struct rpc_status *dst, const struct rpc_status *src)
{
	struct rpc_status s = *src;

	s.message = s.leader_hint = s.pool_uuid = s.pool_label = NULL;
	s.replicas                                             = NULL;
	s.n_replicas                                           = 0;
	if (copy_text(&s.message, src->message) < 0 ||
	    copy_text(&s.leader_hint, src->leader_hint) < 0 ||
	    copy_text(&s.pool_uuid, src->pool_uuid) < 0 ||
	    copy_text(&s.pool_label, src->pool_label) < 0 ||
	    copy_replicas(&s, (const char *const *)src->replicas, src->n_replicas) < 0) {
		rpc_status_fini(&s);
		return -ENOMEM;
	}
	rpc_status_fini(dst);
	*dst = s;
	return 0;
}

bool
rpc_status_has_fault(const struct rpc_status *s, uint32_t code)
{
	return s->detail == RPC_DETAIL_FAULT && s->fault.code == code;
}

void
rpc_status_set(struct rpc_status *s, enum rpc_code code, const char *fmt, ...)
{
	struct strbuf text = STRBUF_INIT;
	va_list       ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap); /* before *s is emptied: the arguments may point into it */
	va_end(ap);
	rpc_status_fini(s);
	s->code    = code;
	s->message = strbuf_take(&text); /* NULL without memory: the code remains */
	strbuf_fini(&text);
}

void
rpc_status_from_fault(struct rpc_status *s, const struct fault *f)
{
	struct fault copy = *f; /* f may be the one inside *s */
	char         text[sizeof(copy.description) + 64];

	if (!fault_is_coded(&copy)) {
		bool advises = !str_empty(copy.advice);

		rpc_status_set(s, RPC_UNKNOWN, "%s%s%s", copy.description,
			       advises ? "; " MARK_FIX : "", advises ? copy.resolution : "");
		if (advises)
			s->fault = copy;
		return;
	}
	rpc_status_set(s, RPC_INTERNAL, "%s", fault_format(&copy, text, sizeof(text)));
	s->detail = RPC_DETAIL_FAULT;
	s->fault  = copy;
}

void
rpc_status_from_daos(struct rpc_status *s, int32_t status)
{
	char text[256];

	rpc_status_set(s, RPC_INTERNAL, "%s", der_format(status, text, sizeof(text)));
	s->detail      = RPC_DETAIL_DAOS_STATUS;
	s->daos_status = status;
}

static void
set_daos_message(struct rpc_status *s)
{
	char text[256];

	free(s->message);
	s->message = str_format("%s%s%s", der_format(s->daos_status, text, sizeof(text)),
				s->fault.set ? ": " : "", s->fault.description);
}

void
rpc_status_from_daos_reason(struct rpc_status *s, int32_t status, const char *reason)
{
	rpc_status_from_daos(s, status);
	if (str_empty(reason))
		return;
	(void)fault_plain(&s->fault, -EREMOTEIO, "%s", reason);
	set_daos_message(s);
}

/* Rewrites the message of a typed error from its parts; a peer's own wording is not shown. */
static void
set_replica_message(struct rpc_status *s)
{
	struct strbuf text     = STRBUF_INIT;
	bool          has_hint = s->detail != RPC_DETAIL_NOT_REPLICA && !str_empty(s->leader_hint);

	if (s->detail == RPC_DETAIL_NOT_REPLICA)
		strbuf_add(&text, "not a DAOS Management Service replica");
	else
		strbuf_add(&text, "not the DAOS Management Service leader");
	if (has_hint)
		strbuf_addf(&text, " (try %s", s->leader_hint);
	if (s->n_replicas > 0)
		strbuf_add(&text, has_hint ? " or one of " : " (try one of ");
	for (size_t i = 0; i < s->n_replicas; i++)
		strbuf_addf(&text, "%s%s", i > 0 ? "," : "", s->replicas[i]);
	if (has_hint || s->n_replicas > 0)
		strbuf_add_char(&text, ')');
	free(s->message);
	s->message = strbuf_take(&text);
	strbuf_fini(&text);
}

static void
set_replicas(struct rpc_status *s, enum rpc_detail detail, const char *hint,
	     const char *const *replicas, size_t n)
{
	struct rpc_status made = {.code = RPC_INTERNAL, .detail = detail};

	/* without memory the error stays typed, only with fewer addresses to try */
	(void)copy_text(&made.leader_hint, hint);
	(void)copy_replicas(&made, replicas, n);
	set_replica_message(&made);
	rpc_status_fini(s);
	*s = made;
}

void
rpc_status_not_replica(struct rpc_status *s, const char *const *replicas, size_t n)
{
	set_replicas(s, RPC_DETAIL_NOT_REPLICA, NULL, replicas, n);
}

void
rpc_status_not_leader(struct rpc_status *s, const char *hint, const char *const *replicas, size_t n)
{
	set_replicas(s, RPC_DETAIL_NOT_LEADER, hint, replicas, n);
}

static void
set_pool_message(struct rpc_status *s)
{
	free(s->message);
	if (s->has_pool_rank)
		s->message =
		    str_format("unable to find pool service with rank %" PRIu32, s->pool_rank);
	else if (s->pool_uuid != NULL)
		s->message = str_format("unable to find pool service with uuid %s", s->pool_uuid);
	else
		s->message = str_format(FOREIGN_NO_SUCH_LABEL "\"%s\"",
					s->pool_label != NULL ? s->pool_label : "");
}

void
rpc_status_pool_not_found(struct rpc_status *s, const char *uuid, const char *label,
			  const uint32_t *rank)
{
	struct rpc_status made = {.code = RPC_INTERNAL, .detail = RPC_DETAIL_POOL_NOT_FOUND};

	if (rank != NULL) {
		made.has_pool_rank = true;
		made.pool_rank     = *rank;
	} else {
		(void)copy_text(uuid != NULL ? &made.pool_uuid : &made.pool_label,
				uuid != NULL ? uuid : label); /* without memory: an empty label */
	}
	set_pool_message(&made);
	rpc_status_fini(s);
	*s = made;
}

char *
rpc_status_format(const struct rpc_status *s, char *buf, size_t size)
{
	const char *message = s->message != NULL ? s->message : "";

	if (s->detail == RPC_DETAIL_FAULT)
		return fault_format(&s->fault, buf, size);
	if (s->detail != RPC_DETAIL_NONE)
		(void)snprintf(buf, size, "%s", message);
	else
		(void)snprintf(buf, size, "rpc error: code = %s desc = %s", rpc_code_name(s->code),
			       message);
	return buf;
}

/* ---- wire ---- */

/* Returns text if it fits into buf, or else its first whole UTF-8 characters in buf. */
static char *
shorten(char *text, char *buf, size_t size)
{
	size_t len = size - 1;

	if (text == NULL || strlen(text) <= len)
		return text;
	while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80)
		len--;
	buf[len] = '\0';
	return memcpy(buf, text, len);
}

static char *
encode_details(const struct rpc_status *s)
{
	_cleanup_(freep) uint8_t *data = NULL;
	struct strbuf             text = STRBUF_INIT;
	size_t                    len;
	char                     *ret;
	char                      message[MAX_MESSAGE_BYTES], label[MAX_MESSAGE_BYTES];
	struct rpc_status         bounded = *s;

	bounded.message    = shorten(s->message, message, sizeof(message));
	bounded.pool_label = shorten(s->pool_label, label, sizeof(label));
	if (rpc_details_encode(&bounded, &data, &len) < 0 || len > MAX_DETAILS_BYTES)
		return NULL;
	rpc_base64_encode(&text, data, len);
	ret = strbuf_take(&text);
	strbuf_fini(&text);
	return ret;
}

void
rpc_status_encode(const struct rpc_status *s, struct rpc_status_headers *ret)
{
	struct strbuf text = STRBUF_INIT;

	(void)snprintf(ret->code, sizeof(ret->code), "%d", (int)s->code);
	if (!str_empty(s->message))
		rpc_percent_encode(&text, s->message, MAX_MESSAGE_BYTES);
	ret->message = text.len > 0 ? strbuf_take(&text) : NULL;
	strbuf_fini(&text);
	ret->details = encode_details(s);
}

static void
strip_fault(struct fault *f)
{
	(void)marks_strip(f->description);
	(void)marks_strip(f->reason);
	(void)marks_strip(f->resolution);
}

void
rpc_status_encode_unmarked(const struct rpc_status *s, struct rpc_status_headers *ret)
{
	_cleanup_(strbuf_fini) struct strbuf message = STRBUF_INIT;
	struct rpc_status                    plain   = *s;

	if (s->message != NULL && marks_find(s->message) != NULL) {
		marks_add_stripped(&message, s->message);
		plain.message = message.s; /* NULL without memory: the code remains */
	}
	strip_fault(&plain.fault);
	rpc_status_encode(&plain, ret);
}

void
rpc_status_defuse(struct rpc_status *s)
{
	char *texts[] = {s->message,      s->leader_hint,      s->pool_uuid,
			 s->pool_label,   s->fault.domain,     s->fault.description,
			 s->fault.reason, s->fault.resolution, s->fault.advice};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		(void)marks_defuse(texts[i]);
}

void
rpc_status_headers_fini(struct rpc_status_headers *h)
{
	free(h->message);
	free(h->details);
	h->message = NULL;
	h->details = NULL;
}

static void
decode_details(struct rpc_status *s, const char *details)
{
	_cleanup_(freep) uint8_t *data = NULL;
	char                      text[sizeof(s->fault.description) + 64];
	size_t                    len;

	if (rpc_base64_decode(details, strlen(details), &data, &len) < 0 ||
	    rpc_details_decode(data, len, s) < 0)
		return;
	switch (s->detail) {
	case RPC_DETAIL_FAULT:
		free(s->message);
		s->message = strdup(fault_format(&s->fault, text, sizeof(text)));
		break;
	case RPC_DETAIL_DAOS_STATUS:
		set_daos_message(s);
		break;
	case RPC_DETAIL_NOT_REPLICA:
	case RPC_DETAIL_NOT_LEADER:
		set_replica_message(s);
		break;
	case RPC_DETAIL_POOL_NOT_FOUND:
		set_pool_message(s);
		break;
	case RPC_DETAIL_NONE:
		break;
	}
}

void
rpc_status_decode(struct rpc_status *s, int code, const char *message, const char *details)
{
	struct rpc_status made = {.code = code >= 0 && code <= RPC_UNAUTHENTICATED ? code
										   : RPC_UNKNOWN};

	if (made.code != RPC_OK && message != NULL)
		made.message = rpc_percent_decode(message, strlen(message));
	if (made.code != RPC_OK && details != NULL)
		decode_details(&made, details);
	rpc_status_fini(s);
	*s = made;
}

/* ---- failures of a connection ---- */

enum rpc_failure
rpc_failure_from_errno(int err)
{
	switch (err) {
	case -ECONNREFUSED:
		return RPC_FAILURE_REFUSED;
	case -EHOSTUNREACH:
	case -ENETUNREACH:
		return RPC_FAILURE_NO_ROUTE;
	case -ETIMEDOUT:
		return RPC_FAILURE_TIMED_OUT;
	case -ECONNRESET:
		return RPC_FAILURE_CLOSED;
	case -EMFILE:
	case -ENFILE:
		return RPC_FAILURE_NO_FILES;
	default:
		return RPC_FAILURE_OTHER;
	}
}

static void
raise_failure(struct fault *f, enum rpc_failure failure, const char *host, unsigned port,
	      const char *text)
{
	switch (failure) {
	case RPC_FAILURE_BAD_HOST:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_BAD_HOST,
				"the server address (%s:%u) could not be resolved", host, port);
		return;
	case RPC_FAILURE_NO_ROUTE:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_NO_ROUTE,
				"the server could not be reached at the configured address (%s:%u)",
				host, port);
		return;
	case RPC_FAILURE_REFUSED:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_REFUSED,
				"the server at %s:%u refused the connection", host, port);
		return;
	case RPC_FAILURE_CLOSED:
		(void)fault_set(
		    f, FAULT_CLIENT_CONNECTION_CLOSED,
		    "the server at %s:%u closed the connection without accepting a request", host,
		    port);
		return;
	case RPC_FAILURE_TIMED_OUT:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_TIMED_OUT,
				"the connection to the server at %s:%u timed out", host, port);
		return;
	case RPC_FAILURE_EXPIRED:
		(void)fault_set(f, FAULT_SECURITY_INVALID_CERT,
				"the certificate of the server at %s:%u is not valid: %s", host,
				port, text);
		return;
	case RPC_FAILURE_CLOSED_PLAINTEXT:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_CLOSED,
				"the server at %s:%u closed the connection without accepting a "
				"request: it stopped, or it requires TLS",
				host, port);
		return;
	case RPC_FAILURE_INTERRUPTED:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_CLOSED,
				"the server at %s:%u closed the connection before it answered: the "
				"request may have taken effect",
				host, port);
		fault_resolve(f, "check that daos_server runs on %s, and read its log", host);
		return;
	case RPC_FAILURE_LOOKUP_TIMED_OUT:
		(void)fault_set(f, FAULT_CLIENT_CONNECTION_TIMED_OUT,
				"the name lookup for the server at %s:%u timed out", host, port);
		fault_resolve(f, "check the name service: " CMD("getent hosts " ARG), host);
		return;
	case RPC_FAILURE_NO_FILES:
	case RPC_FAILURE_SILENT:
	case RPC_FAILURE_OTHER:
		return;
	}
}

void
rpc_status_from_failure(struct rpc_status *s, enum rpc_failure failure, const char *host,
			uint16_t port, const char *text)
{
	rpc_status_set(s, RPC_UNAVAILABLE, "connection error: desc = \"%s\"", text);
	s->local = true;
	s->cause = failure == RPC_FAILURE_SILENT ? RPC_CAUSE_SILENT_SERVER : RPC_CAUSE_NONE;
	raise_failure(&s->fault, failure, host, port, text);
	if (s->fault.set)
		s->detail = RPC_DETAIL_FAULT;
}
