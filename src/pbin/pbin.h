/*
 * The privileged helper: a program that does for daos_server what needs root or large libraries.
 *
 * One process does one request: JSON `{"Method": …, "Payload": …}` on its standard input, `{"Error":
 * …, "Payload": …}` on its standard output, text for people on standard error (storage.md §2). The
 * messages are in messages.h. Both sides of upstream's protocol are spoken: its server may use our
 * helper, and ours its helper.
 */
#pragma once

#include "pbin/codec.h"

#define PBIN_HELPER          "daos_server_helper"
#define PBIN_FIRMWARE_HELPER "daos_firmware_helper" /* the same program by another name */
#define PBIN_MESSAGE_MAX     (1 * MIB)

/* ---- the server's side ---- */

struct pbin_opts {
	const char *name; /* NULL: PBIN_HELPER, searched beside the running program, then on PATH */
	const char *program;    /* a path instead of the search */
	uint64_t    timeout_ms; /* 0: PBIN_TIMEOUT_MS */
};

#define PBIN_TIMEOUT_MS 120000
#define PBIN_NO_TIMEOUT UINT64_MAX

/*
 * BLOCKING, any thread. Runs the helper for one request. *resp is filled and owns its memory
 * (pbin_fini()). Errors: the helper's own fault with -EREMOTEIO; fault 4 when there is no helper or
 * it may not be run; fault 5 when it ended without an answer, answered something else, or gave none
 * in time, which alone returns -ETIMEDOUT.
 */
int pbin_call(const struct pbin_opts *o, const char *method, const struct pbin_message *req_type,
	      const void *req, const struct pbin_message *resp_type, void *resp, struct fault *f);

struct pbin_ping_resp;
/*
 * BLOCKING. Whether the helper can be used: it is there, has its rights and is of our version. ret
 * may be NULL.
 */
int pbin_check(const struct pbin_opts *o, struct pbin_ping_resp *ret, struct fault *f);
/* Path of a helper in fresh memory; fault 4 when there is none. */
int pbin_find(const char *name, char **ret, struct fault *f);
/*
 * The last place of that search, or NULL. The RPM keeps its helper there, so that upstream's is
 * found first. The package with the SPDK module adds a link beside the server, which precedes both.
 */
char *pbin_find_in_libexec(const char *name);

/* ---- the helper's side ---- */

struct pbin_method {
	const char                *name;
	const struct pbin_message *req_type;
	const struct pbin_message *resp_type;
	/* Fills *resp, which is zeroed; it is released with pbin_fini(), also after a failure. */
	int (*run)(const void *req, void *resp, void *arg, struct fault *f);
};

struct pbin_serve_opts {
	const char               *name; /* of this program, for answers and messages */
	const struct pbin_method *methods;
	size_t                    n_methods;
	void                     *arg;
	int                       in;
	int                       out;
	const char               *caller; /* base name of the program that started us */
	bool                      privileged;
	bool                      kernel_nvme; /* goes into the answer to Ping */
};

/*
 * Reads one request, does it, writes the answer. Refuses callers that are not daos_server before
 * anything is read. Returns the exit code: 0, or 1 when the answer is an error or none was given.
 */
int pbin_serve(const struct pbin_serve_opts *o);
/* Base name of the parent's executable into buf; -ENOENT and the like. */
int pbin_caller(char *buf, size_t size);
