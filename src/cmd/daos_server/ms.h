/*
 * What the commands of `daos_server ms` share: the database of this stopped server.
 */
#pragma once

#include "common/str.h"
#include "config/config.h"
#include "daos_server.h"
#include "server/daemon/live.h"
#include "system/ms_status.h"

struct ds_ms {
	struct cfg_server *cfg;
	struct stor_host  *storage;
	char              *dir;   /* of the database */
	char              *local; /* this replica, "ip:port" */
	char              *peers; /* the others, separated by commas; may be empty */
};

/* Loads a configuration whole and right; refuses a host that is no replica, and one whose server runs. */
int  ds_ms_open(const struct ds_config_args *args, struct ds_ms *ret, struct cli_error *e);
void ds_ms_close(struct ds_ms *ms);
/* Prints the text and asks whether to go on. */
int ds_ms_confirm(const char *text, struct cli_error *e);

/* The other replicas, configured or in the stored group, and further hosts, with their answers. */
struct ds_ms_others {
	char                  **hosts;
	struct srv_host_answer *answers;
	size_t                  n;
};
/* more is a host list, or NULL. *ret is to be finalized also on failure. */
int  ds_ms_ask_others(const struct ds_ms *ms, const char *more, struct ds_ms_others *ret,
		      struct fault *f);
void ds_ms_others_fini(struct ds_ms_others *others);

/* The lines about a snapshot of dir. */
void ds_ms_add_snapshot(const struct sys_ms_snapshot *s, const char *dir, unsigned indent,
			struct strbuf *b);

/* Appends a paragraph, which may have marks, wrapped for standard output. */
void ds_ms_add_paragraph(struct strbuf *out, const char *fmt, ...) _printf_(2, 3);
