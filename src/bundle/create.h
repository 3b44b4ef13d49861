/* Makes a CA, unless the directory has one, and beside it ROLE.bundle for each role. */
#pragma once

#include "bundle/bundle.h"

/* What is not given stays as the directory's bundles have it. */
struct bundle_create_opts {
	const char *dir;
	const char *servers; /* as for bundle_hosts_parse(); NULL: only the certificates change */
	const char
	    *replicas; /* likewise; the default is the first three servers, or the first one */
	const char *template; /* path of a server configuration; NULL: each host generates one */
	const char *name;     /* of the system; may be NULL */
	uint32_t    port;     /* may be 0 */
	const char *key_type; /* this and days as in struct sec_authority_opts */
	unsigned    days;
	bool        force; /* replace bundles that differ, and make no CA */
	/* No certificates and no CA. What is not given stays as each host has it instead. */
	bool             config_only;
	bundle_report_cb cb;
	void            *arg;
	bundle_notice_cb notice;
};

/* The system that the bundles set up. */
struct bundle_summary {
	char    *name;
	uint32_t port;
	char    *servers, *replicas; /* host lists */
	bool     config_only;
	unsigned keeps; /* as in struct bundle; those members say nothing */
};

/* The arguments and the template are checked before the CA is made. */
int  bundle_create(const struct bundle_create_opts *opts, struct bundle_summary *ret,
		   struct fault *f);
void bundle_summary_fini(struct bundle_summary *s);
