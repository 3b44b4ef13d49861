/*
 * The helper's side: one request from a descriptor, one answer to another.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "common/version.h"
#include "envelope.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"

#define CALLER  "daos_server"
#define DELETED " (deleted)" /* the kernel appends this once an upgrade replaced the file */

int
pbin_caller(char *buf, size_t size)
{
	char    path[64], exe[4096];
	ssize_t n;

	(void)snprintf(path, sizeof(path), "/proc/%d/exe", (int)getppid()); /* fits */
	n = readlink(path, exe, sizeof(exe) - 1);
	if (n < 0)
		return -errno;
	exe[n] = '\0';
	if (str_ends(exe, DELETED))
		exe[(size_t)n - strlen(DELETED)] = '\0';
	(void)snprintf(buf, size, "%s", basename(exe)); /* a longer name is not the caller's */
	return 0;
}

static int
read_all(int fd, char *buf, size_t size, size_t *ret)
{
	size_t used = 0;

	while (used < size) {
		ssize_t n = read(fd, buf + used, size - used);

		if (n == 0) {
			*ret = used;
			return 0;
		}
		if (n < 0 && errno != EINTR)
			return -errno;
		used += n > 0 ? (size_t)n : 0;
	}
	return -EMSGSIZE;
}

static int
write_all(int fd, const char *text)
{
	size_t left = strlen(text);

	while (left > 0) {
		ssize_t n = write(fd, text, left);

		if (n < 0 && errno != EINTR)
			return -errno;
		text += n > 0 ? n : 0;
		left -= n > 0 ? (size_t)n : 0;
	}
	return 0;
}

static int
answer(const struct pbin_serve_opts *o, const struct pbin_message *type, const void *resp,
       const struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	char                   why[1200];
	int                    r = pbin_write_response(type, resp, f, &text);

	if (r == 0)
		r = write_all(o->out, text);
	if (r < 0)
		(void)fprintf(stderr, "ERROR: cannot answer: %s\n", strerror(-r));
	else if (f->set)
		(void)fprintf(stderr, "ERROR: %s\n", fault_format(f, why, sizeof(why)));
	return r < 0 || f->set ? 1 : 0;
}

static int
run_method(const struct pbin_serve_opts *o, const struct pbin_method *m, const char *payload)
{
	void        *req  = calloc(1, m->req_type->size);
	void        *resp = calloc(1, m->resp_type->size);
	struct fault f    = FAULT_INIT;
	int          r    = req && resp ? 0 : -ENOMEM;

	if (r == 0)
		r = pbin_decode(m->req_type, payload, strlen(payload), req, &f);
	if (r == 0) {
		r = m->run(req, resp, o->arg, &f);
		pbin_fini(m->req_type, req);
	}
	if (r < 0 && !f.set)
		(void)fault_plain(&f, r, "%s: %s", m->name, strerror(-r)); /* r is in the text */
	r = answer(o, m->resp_type, resp, &f);
	if (resp != NULL)
		pbin_fini(m->resp_type, resp);
	free(req);
	free(resp);
	return r;
}

static int
ping(const struct pbin_serve_opts *o)
{
	struct pbin_ping_resp resp = {.version     = (char *)(uintptr_t)DAOS_VERSION,
				      .app_name    = (char *)(uintptr_t)o->name,
				      .kernel_nvme = o->kernel_nvme};
	struct fault          none = FAULT_INIT;

	return answer(o, &PBIN_PING_RESP, &resp, &none);
}

static int
dispatch(const struct pbin_serve_opts *o, const char *method, const char *payload)
{
	struct fault f = FAULT_INIT;

	if (str_eq(method, PBIN_PING))
		return ping(o);
	for (size_t i = 0; i < o->n_methods; i++) {
		if (str_eq(o->methods[i].name, method))
			return run_method(o, &o->methods[i], payload);
	}
	(void)fault_plain(&f, -ENOSYS, "unhandled method \"%s\"", method); /* f is the answer */
	return answer(o, &PBIN_NOTHING, NULL, &f);
}

int
pbin_serve(const struct pbin_serve_opts *o)
{
	_cleanup_(freep) char *text    = NULL;
	_cleanup_(freep) char *method  = NULL;
	_cleanup_(freep) char *payload = NULL;
	struct fault           f       = FAULT_INIT;
	size_t                 len     = 0;
	int                    r;

	if (!str_eq(o->caller, CALLER)) {
		(void)fprintf(stderr, "ERROR: %s (version %s) may only be invoked by: %s\n",
			      o->name, DAOS_VERSION, CALLER);
		return 1;
	}
	if (!o->privileged) {
		(void)fault_set(&f, FAULT_PRIVILEGED_HELPER_NOT_PRIVILEGED,
				"the privileged helper (%s) does not have root permissions",
				o->name);
		return answer(o, &PBIN_NOTHING, NULL, &f);
	}
	text = malloc(PBIN_MESSAGE_MAX);
	r    = text ? read_all(o->in, text, PBIN_MESSAGE_MAX, &len) : -ENOMEM;
	if (r == 0)
		r = pbin_read_request(text, len, &method, &payload, &f);
	if (r < 0) {
		if (!f.set)
			(void)fault_plain(&f, r, "cannot read the request: %s", strerror(-r));
		return answer(o, &PBIN_NOTHING, NULL, &f);
	}
	log_debug("request %s %s", method, payload);
	r = dispatch(o, method, payload);
	log_debug("%s ended with %d", method, r);
	return r;
}
