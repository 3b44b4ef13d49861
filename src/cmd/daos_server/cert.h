/* `daos_server cert create|issue|renew|revoke|show|unrevoke`. */
#pragma once

#include "daos_server.h"

struct ds_cert_args {
	struct ds_config_args config;
	const char           *path;
	const char           *key_type;
	uint32_t              days; /* 0: the default */
	const char           *role;
	const char           *name;
	const char           *request;
	const char           *pool_prefix;
};

extern const struct cli_option ds_cert_create_options[], ds_cert_issue_options[],
    ds_cert_renew_options[];
extern const struct cli_word ds_cert_dir_words[], ds_cert_show_words[], ds_cert_revoke_words[];

int ds_cert_create(struct cli_call *call, void *args, struct cli_error *e);
int ds_cert_issue(struct cli_call *call, void *args, struct cli_error *e);
int ds_cert_renew(struct cli_call *call, void *args, struct cli_error *e);
int ds_cert_revoke(struct cli_call *call, void *args, struct cli_error *e);
int ds_cert_show(struct cli_call *call, void *args, struct cli_error *e);
int ds_cert_unrevoke(struct cli_call *call, void *args, struct cli_error *e);
/* The parser of --days; target is a uint32_t. */
int ds_cert_parse_days(const char *value, void *target, struct strbuf *why);
