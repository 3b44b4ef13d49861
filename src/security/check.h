/* Checking a server's certificate files without starting it. */
#pragma once

#include "common/fault.h"

struct cfg_transport;

enum sec_problem {
	SEC_PROBLEM_INVALID,      /* the file is there and a server refuses it */
	SEC_PROBLEM_INACCESSIBLE, /* missing on this host, or not readable by this user */
	SEC_PROBLEM_NOTICE,       /* a server starts anyway */
};

/* `key` is the key of transport_config that the problem concerns. */
typedef void (*sec_problem_cb)(enum sec_problem kind, const char *key, const struct fault *f,
			       void *arg);

/* Runs the checks of sec_tls_load() for a server and reports every problem, not only the first. */
void sec_tls_check(const struct cfg_transport *t, sec_problem_cb cb, void *arg);
/* Logs a notice for each certificate in client_cert_dir that expires soon. Any thread. */
void sec_log_client_expiry(const struct cfg_transport *t);
