/* The functions of libmicrohttpd, resolved at run time. */
#pragma once

#include <microhttpd.h>

#include "common/fault.h"

#define HTTP_LIBRARY "libmicrohttpd.so.12"

#define HTTP_LIBRARY_FUNCTIONS(X)                                                                  \
	X(start_daemon)                                                                            \
	X(stop_daemon)                                                                             \
	X(get_daemon_info)                                                                         \
	X(get_connection_info)                                                                     \
	X(run)                                                                                     \
	X(get_timeout)                                                                             \
	X(get_connection_values)                                                                   \
	X(lookup_connection_value_n)                                                               \
	X(create_response_from_buffer)                                                             \
	X(add_response_header)                                                                     \
	X(queue_response)                                                                          \
	X(destroy_response)                                                                        \
	X(suspend_connection)                                                                      \
	X(resume_connection)

struct http_library {
#define X(name) __typeof__(MHD_##name) *name; /* NOLINT(bugprone-macro-parentheses) */
	HTTP_LIBRARY_FUNCTIONS(X)
#undef X
};

/* Valid after http_library_load() has succeeded. */
extern struct http_library http_mhd;

/* Loads the library unless it is loaded; it is never unloaded. Returns 0 or -ELIBACC. */
int http_library_load(struct fault *f);
