/*
 * dmg pool, dmg container: what their files share.
 */
#pragma once

#include <daos_control/pool.h>

#include "common/acl.h"
#include "common/names.h"
#include "control/pool/pool_size.h"
#include "dmg.h"

/* ---- words and options ---- */

/* A pool or container as it is sent: a label, or a UUID in lower case. */
struct dmg_id {
	char s[LABEL_MAX + 1];
};
/* For the word that names a pool. */
int dmg_parse_id(const char *value, void *target, struct strbuf *why);
/* Every spelling of a UUID counts as one, because no request lists the labels of containers. */
int dmg_parse_container_id(const char *value, void *target, struct strbuf *why);

/* Texts of an option that may be given several times. */
#define DMG_TEXTS_MAX 32
struct dmg_texts {
	const char *v[DMG_TEXTS_MAX];
	size_t      n;
};

/* Commands that need little more than a pool. */
struct dmg_pool_args {
	struct dmg_id pool;
	const char   *ranks, *rank_hosts, *targets;
	bool          recursive, force, dry_run, keep_data;

	struct dmg_wait rebuild;
};

struct dmg_pool_query_args {
	struct dmg_id pool;
	bool          health_only, enabled_ranks, no_self_heal;
};

struct dmg_pool_targets_args {
	struct dmg_id pool;
	uint32_t      rank;
	const char   *targets;
};

struct dmg_pool_list_args {
	bool verbose, no_query, rebuild_only;
};

struct dmg_pool_create_args {
	struct pool_size_options size;
	uint32_t                 n_svc;
	const char              *user, *group, *ranks, *rank_hosts, *acl_file, *label;
	struct dmg_texts         properties;
	bool                     dry_run;
};
/* Each checked and kept as text. */
int dmg_parse_size(const char *value, void *target, struct strbuf *why);
int dmg_parse_pool_size(const char *value, void *target, struct strbuf *why);
int dmg_parse_ratios(const char *value, void *target, struct strbuf *why);
/* One more list for struct dmg_texts, checked together with those before. */
int dmg_parse_new_pool_settings(const char *value, void *target, struct strbuf *why);

struct dmg_owner_args {
	struct dmg_id pool, cont;
	const char   *user, *group;
};
/* A user or group; kept as text, `@` is added later. */
int dmg_parse_principal(const char *value, void *target, struct strbuf *why);

struct dmg_acl_args {
	struct dmg_id pool;
	const char   *file, *entry, *principal;
	bool          force, verbose;
};

/* Invalid entries have the status DER_INVAL, as if an engine had refused them. */
int dmg_read_acl_file(const char *path, struct acl *ret, struct cli_error *e);

struct dmg_prop_args {
	struct dmg_id pool;
	const char   *list; /* NULL when not given */
};
/* Checked and kept as text. */
int dmg_parse_pool_settings(const char *value, void *target, struct strbuf *why);
int dmg_parse_pool_prop_names(const char *value, void *target, struct strbuf *why);

/* ---- output ---- */

/* Pools and ranks with what was done to them, equal outcomes of a pool in one row. */
int dmg_print_pool_ranks(const struct cli_call *call, const struct daosctl_pool_results *r,
			 struct cli_error *e);
/* The same for a dry run of an exclusion or a reintegration: its failures, and what would be done. */
int dmg_conclude_planned_ranks(const struct cli_call *call, const struct daosctl_pool_results *r,
			       const char *verb, struct cli_error *e);
/* `"results": [...]` of the pool whose results begin at i; returns where the next pool begins. */
size_t dmg_json_pool_ranks(struct cli_json *j, const struct daosctl_pool_results *r, size_t i);
/* `ranks [0-1] failed on pool p`, for each pool with failures; 0 when there is none. */
int dmg_pool_ranks_error(const struct cli_call *call, struct cli_error *e, const struct daosctl_pool_results *r);
/* Sets the error that names these failures of `r`, and returns it. 0 if there are none. */
struct name_list;
int dmg_pool_failures_error(struct cli_error *e, const struct name_list *failures, const struct daosctl_pool_results *r);
#define DMG_JSON_LISTS_ALL "--json lists all"

/* `SCM`: the storage of a tier in capitals, cut to the buffer. */
void dmg_tier_name(const struct daosctl_pool_tier *t, char buf[16]);
/* A pool as JSON, the value of a key or an element. A condition of NULL is left out. */
void dmg_json_pool(struct cli_json *j, const struct daosctl_pool *p, const char *condition);

/* ---- commands ---- */

int dmg_pool_create(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_list(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_query(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_query_targets(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_destroy(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_evict(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_extend(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_exclude(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_drain(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_reintegrate(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_upgrade(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_rebuild_start(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_rebuild_stop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_get_acl(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_overwrite_acl(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_update_acl(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_delete_acl(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_get_prop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_set_prop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_cont_set_owner(struct cli_call *call, void *args, struct cli_error *e);

/* Before a drain that leaves too few fault domains for a default class. A NULL pool stands for all. */
void dmg_warn_of_drained_classes(struct cli_call *call, const char *pool,
				 struct daosctl_rank_filter filter);
/* After a pool has got these properties, which were checked before. */
void dmg_warn_of_settings(const char *list);
