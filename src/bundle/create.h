/* Makes a CA, unless the directory has one, and beside it ROLE.bundle for each role. */
#pragma once

#include "bundle/bundle.h"

struct bundle_create_opts {
	const char *dir;
	const char *servers;   /* a host list expression */
	const char *replicas;  /* another; NULL: the first three servers, or the first one */
	const char *template;  /* path of a server configuration; NULL: each host generates one */
	const char      *name; /* of the system; NULL: the template's, or the default */
	uint32_t         port; /* 0: likewise */
	const char      *key_type; /* this and days as in struct sec_authority_opts */
	unsigned         days;
	bool             force; /* replace bundles that differ */
	bundle_report_cb cb;
	void            *arg;
};

/* The arguments and the template are checked before the CA is made. */
int bundle_create(const struct bundle_create_opts *opts, struct fault *f);
