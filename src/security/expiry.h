/* When certificates expire. Times are seconds since 1970. */
#pragma once

#include "common/fault.h"

struct sec_tls;

/* The earliest ends in the loaded chain. Files that changed after the last load do not count. */
struct sec_expiry {
	int64_t own; /* the certificate and the intermediates that came with it */
	int64_t ca;  /* 0: the chain leads to no CA */
};

/* No I/O in a server. 0 or -ENOMEM. */
int sec_tls_expiry(struct sec_tls *tls, struct sec_expiry *ret);
/* Of the first certificate in a file. The fault names the file. */
int sec_file_expiry(const char *path, int64_t *ret, struct fault *f);
