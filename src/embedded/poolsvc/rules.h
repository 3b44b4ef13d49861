/*
 * What may be done with a pool, by whom, and what it changes. Each rule looks at the state as committed and puts effects
 * into an edit; nothing is changed before those are committed. Pure: time and randomness are given.
 *
 * Answers are DAOS statuses. 0 with an empty edit: all is as wanted already.
 */
#pragma once

#include "poolsvc/state.h"

/* ---- a new pool ---- */

struct ps_new_pool {
	const char                 *uuid;
	const char                 *owner; /* NULL or "": NOBODY@ */
	const char                 *owner_group;
	char *const                *acl; /* n_acl 0: the default */
	size_t                      n_acl;
	const struct ps_prop_value *props;
	size_t                      n_props;
	uint32_t                    n_replicas; /* wished; 0: by the property svc_rf */
	uint64_t                    tier_bytes[PS_TIERS];
	struct fault               *why; /* receives the reason for a refusal; may be NULL */
};

/*
 * Checks what can be checked before anything is made on any rank; ret has no map yet. -DER_INVAL, -DER_NOMEM.
 */
int32_t ps_new_pool_check(const struct ps_new_pool *n, const struct ps_places *places,
			  struct ps_pool *ret);
/* Targets of each place, in its order. */
int32_t ps_pool_add_ranks(struct ps_pool *p, const struct ps_places *places,
			  const uint32_t *n_targets);

/* ---- the administrator's requests ---- */

int32_t ps_rule_set_props(const struct ps_state *s, struct ps_edit *e,
			  const struct ps_prop_value *v, size_t n);

enum ps_acl_change { PS_ACL_OVERWRITE, PS_ACL_UPDATE, PS_ACL_DELETE };
/* PS_ACL_DELETE: entries[0] is the principal. */
int32_t ps_rule_change_acl(const struct ps_state *s, struct ps_edit *e, enum ps_acl_change how,
			   char *const *entries, size_t n);

/*
 * Excludes, drains or reintegrates targets of a rank. An exclusion after which more than max_failed fault domains have
 * lost targets with data is refused with -DER_RF. dead: the rank does not answer any more.
 */
int32_t ps_rule_change_map(const struct ps_state *s, struct ps_edit *e, enum ps_map_op op,
			   const struct ps_selection *sel, size_t max_failed, bool dead);
/* Adds ranks; those that are there stay as they are. */
int32_t ps_rule_extend(const struct ps_state *s, struct ps_edit *e, const struct ps_places *places,
		       const uint32_t *n_targets);

/*
 * Ranks that are added or come back get shards before the map changes. So that a new leader knows of shards nobody will use, the state
 * says who gets some: begin() before, end() in one edit with the map's change. What was given up never ends, whatever an
 * old leader still tries; it is forgotten when the shards have been removed. begun_ms names the request.
 */
/* -DER_AGAIN: for one of the ranks another request is not over. */
int32_t ps_rule_growth_begin(const struct ps_state *s, struct ps_edit *e, uint64_t begun_ms,
			     const uint32_t *ranks, size_t n);
/* -DER_AGAIN: it was given up. */
int32_t ps_rule_growth_end(const struct ps_state *s, struct ps_edit *e, uint64_t begun_ms);
int32_t ps_rule_growth_give_up(const struct ps_state *s, struct ps_edit *e, uint64_t begun_ms);
/* As far as they were given up. */
int32_t ps_rule_growth_forget(const struct ps_state *s, struct ps_edit *e, const uint32_t *ranks,
			      size_t n);

struct ps_eviction {
	char *const *handles; /* n_handles > 0: these, as far as they are there */
	size_t       n_handles;
	const char  *machine; /* NULL: of all */
	bool         destroy; /* and no new ones: -DER_BUSY when there are any and not forced */
	bool         force;
};
int32_t ps_rule_evict(const struct ps_state *s, struct ps_edit *e, const struct ps_eviction *v,
		      uint32_t *ret_count);
/* Takes connections again after an eviction for a destroy. */
int32_t ps_rule_reopen(const struct ps_state *s, struct ps_edit *e);

/* -DER_NONEXIST: no such container; empty names stay as they are. */
int32_t ps_rule_cont_set_owner(const struct ps_state *s, struct ps_edit *e, const char *cont,
			       const char *owner, const char *owner_group);

/* ---- clients ---- */

/* How a pool or container is opened. */
enum ps_access_flag { PS_ACCESS_READ = 1, PS_ACCESS_READ_WRITE = 2, PS_ACCESS_EXCLUSIVE = 4 };

struct ps_connection {
	const char        *uuid; /* the client's choice */
	const char        *machine;
	struct ps_identity who;
	uint32_t           flags;
};
/*
 * -DER_NO_PERM: the ACL does not allow it. -DER_BUSY: the pool is about to be destroyed, or exclusive use meets other
 * use.
 */
int32_t ps_rule_connect(const struct ps_state *s, struct ps_edit *e, const struct ps_connection *c);
int32_t ps_rule_disconnect(const struct ps_state *s, struct ps_edit *e, const char *handle);

struct ps_new_cont {
	const char                *handle;
	const char                *uuid;  /* the client's choice; one that is there is fine */
	const char                *label; /* "": none */
	const struct ps_cont_prop *props;
	size_t                     n_props;
	uint64_t                   now_ns;
	uint32_t                   seed; /* any number */
};
#define PS_CONT_TARGETS_MAX 256 /* over which one container is spread */
/* -DER_EXIST: the label is used. -DER_NO_HDL, -DER_NO_PERM, -DER_INVAL. */
int32_t ps_rule_cont_create(const struct ps_state *s, struct ps_edit *e,
			    const struct ps_new_cont *n);
/*
 * Destruction has two steps, so that a container whose data are half gone is never opened: begin marks it and closes
 * what is open (-DER_BUSY when there is and not forced); finish forgets it when its data are gone everywhere.
 */
int32_t ps_rule_cont_destroy_begin(const struct ps_state *s, struct ps_edit *e, const char *handle,
				   const char *cont, bool force, struct uuid *ret_cont);
int32_t ps_rule_cont_destroy_finish(const struct ps_state *s, struct ps_edit *e, const char *cont);

struct ps_cont_opening {
	const char *handle;
	const char *uuid; /* the client's choice */
	const char *cont; /* UUID or label */
	uint32_t    flags;
};
int32_t ps_rule_cont_open(const struct ps_state *s, struct ps_edit *e,
			  const struct ps_cont_opening *o);
int32_t ps_rule_cont_close(const struct ps_state *s, struct ps_edit *e, const char *opening);
