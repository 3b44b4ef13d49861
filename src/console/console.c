/*
 * Routes the requests of the console; the README lists them. The page's files are public. Everything
 * about the system needs a session key in the Authorization header. Cookies are not used, because
 * browsers send them to every port of a host.
 */
#include "console/console.h"

#include <string.h>

#include "common/vec.h"
#include "console/access.h"
#include "console/files.h"
#include "http/http.h"
#include "loop/job.h"

#define ADDRESS    "127.0.0.1"
#define API_PREFIX "/api/"
#define TYPE_JSON  "application/json"

struct console {
	struct loop          *loop;
	struct http_server   *server;
	uint16_t              port;
	const char           *system, *role, *person;
	struct console_access access;
	VEC(struct console_section *) sections;
	void (*on_sign_in)(void *arg);
	void *arg;
};

static void
respond(struct http_request *req, unsigned status, const char *type, const void *body, size_t len)
{
	/* Trusted types without a policy make the browser refuse every way to parse markup. */
	const struct http_header headers[] = {
	    {"Content-Security-Policy",
	     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
	     "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
	     "require-trusted-types-for 'script'; trusted-types 'none'"},
	    {"Cross-Origin-Opener-Policy", "same-origin"},
	    {"Cross-Origin-Resource-Policy", "same-origin"},
	    {"X-Content-Type-Options", "nosniff"},
	    {"Referrer-Policy", "no-referrer"},
	    {"Cache-Control", "no-store"},
	};

	http_respond(req, &(struct http_response){.status       = status,
						  .content_type = type,
						  .headers      = headers,
						  .n_headers    = ARRAY_SIZE(headers),
						  .body         = body,
						  .body_len     = len});
}

static void
refuse(struct http_request *req, unsigned status, const char *text)
{
	respond(req, status, "text/plain; charset=utf-8", text, strlen(text));
}

static void
respond_json(struct http_request *req, const struct strbuf *json)
{
	if (strbuf_error(json) != 0)
		refuse(req, 500, "Out of memory.\n");
	else
		respond(req, 200, TYPE_JSON, json->s, json->len);
}

static const char *
bearer(const struct http_request *req)
{
	static const char scheme[] = "Bearer ";
	const char       *value    = http_request_header(req, "Authorization");

	return value != NULL && str_starts(value, scheme) ? value + strlen(scheme) : NULL;
}

static void
serve_file(struct http_request *req, const char *path)
{
	const char *name = str_eq(path, "/") ? "index.html" : path + (path[0] == '/');

	for (size_t i = 0; i < console_n_files; i++) {
		const struct console_file *file = &console_files[i];

		if (str_eq(file->name, name)) {
			respond(req, 200, file->content_type, console_file_bytes + file->offset,
				file->size);
			return;
		}
	}
	refuse(req, 404, "Not found.\n");
}

static void
sign_in(struct console *c, struct http_request *req)
{
	_cleanup_(strbuf_fini) struct strbuf json = STRBUF_INIT;
	struct console_secret                key;
	int r = console_access_exchange(&c->access, bearer(req), loop_now_ms(c->loop), &key);

	if (r == -EACCES) {
		refuse(req, 401, "The link is used, expired or wrong.\n");
	} else if (r != 0) {
		refuse(req, 500, "No random numbers are available for a session.\n");
	} else {
		c->on_sign_in(c->arg);
		strbuf_addf(&json, "{\"key\": \"%s\"}\n", key.text);
		respond_json(req, &json);
	}
}

/* A query parameter that is named after a section requests a read of it. */
static void
serve_status(struct console *c, struct http_request *req)
{
	_cleanup_(strbuf_fini) struct strbuf json   = STRBUF_INIT;
	uint64_t                             now_ms = loop_now_ms(c->loop);
	struct cli_json                      j;

	cli_json_init(&j, &json);
	cli_json_object(&j);
	cli_json_set_string(&j, "system", c->system);
	cli_json_set_string(&j, "role", c->role);
	cli_json_set_string(&j, "person", c->person);
	cli_json_key(&j, "sections");
	cli_json_object(&j);
	vec_foreach (&c->sections, s) {
		const char *request = http_request_query(req, console_section_name(*s));

		if (request != NULL && console_section_request(*s, request) != 0)
			json.error = -ENOMEM;
		console_section_poll(*s, now_ms);
		cli_json_key(&j, console_section_name(*s));
		console_section_write_status(*s, now_ms, &j);
	}
	cli_json_object_end(&j);
	cli_json_object_end(&j);
	respond_json(req, &json);
}

static void
serve_section(struct console *c, struct http_request *req, const char *name)
{
	vec_foreach (&c->sections, s) {
		const char *data = console_section_data(*s) ?: "null";

		if (str_eq(console_section_name(*s), name)) {
			respond(req, 200, TYPE_JSON, data, strlen(data));
			return;
		}
	}
	refuse(req, 404, "Not found.\n");
}

static void
on_request(struct http_request *req, void *arg)
{
	struct console *c    = arg;
	const char     *path = http_request_path(req);

	if (!console_access_is_own_origin(http_request_header(req, "Host"),
					  http_request_header(req, "Origin")))
		refuse(req, 403,
		       "The console answers only its own page, at " ADDRESS " or localhost. "
		       "From another machine, use an SSH tunnel.\n");
	else if (str_eq(path, API_PREFIX "session") && str_eq(http_request_method(req), "POST"))
		sign_in(c, req);
	else if (http_reject_unless_get(req))
		return;
	else if (!str_starts(path, API_PREFIX))
		serve_file(req, path);
	else if (!console_access_has_session(&c->access, bearer(req)))
		refuse(req, 401, "Open a link that dmg console printed.\n");
	else if (str_eq(path, API_PREFIX "status"))
		serve_status(c, req);
	else
		serve_section(c, req, path + strlen(API_PREFIX));
}

int
console_new_link(struct console *c, struct strbuf *ret_url)
{
	int r = console_access_new_token(&c->access, loop_now_ms(c->loop));

	if (r != 0)
		return r;
	/* Browsers do not send the fragment, so a link preview or a proxy cannot use it up. */
	strbuf_addf(ret_url, "http://" ADDRESS ":%u/#token=%s", c->port, c->access.token.text);
	return strbuf_error(ret_url);
}

static int
add_sections(struct console *c, const struct console_opts *opts, struct fault *f)
{
	int r = vec_reserve(&c->sections, opts->n_sources);

	for (size_t i = 0; r == 0 && i < opts->n_sources; i++) {
		r = console_section_new(c->loop, &opts->sources[i], &c->sections.v[i]);
		c->sections.n += r == 0;
	}
	return r == 0 ? 0 : fault_plain(f, r, "%s", strerror(-r));
}

int
console_new(struct loop *l, const struct console_opts *opts, struct console **ret, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	struct console       *c  = calloc(1, sizeof(*c));
	int                   r;

	if (c == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	c->loop       = l;
	c->system     = opts->system;
	c->role       = opts->role;
	c->person     = opts->person;
	c->on_sign_in = opts->on_sign_in;
	c->arg        = opts->arg;
	r             = add_sections(c, opts, f);
	if (r == 0)
		r = http_listen(ADDRESS, opts->port, &fd, f);
	if (r == 0)
		r = http_server_new(
		    l, &(struct http_server_opts){.fd = fd, .on_request = on_request, .arg = c},
		    &c->server, f);
	if (r != 0) {
		(void)console_free(c);
		return r;
	}
	c->port = http_socket_port(fd);
	*ret    = c;
	return 0;
}

struct console *
console_free(struct console *c)
{
	if (c == NULL)
		return NULL;
	(void)http_server_free(c->server);
	loop_drain(c->loop);
	vec_foreach (&c->sections, s)
		(void)console_section_free(*s);
	vec_fini(&c->sections);
	free(c);
	return NULL;
}
