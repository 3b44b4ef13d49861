/*
 * A pool on three ranks of three hosts, and a way to apply rules to it as a leader does. Include after cmocka.h.
 */
#pragma once

#include <string.h>

#include "poolsvc/rules.h"

#define POOL_UUID "aaaaaaaa-0000-4000-8000-000000000001"
#define UUID(n)   "bbbbbbbb-0000-4000-8000-00000000000" #n

static inline int32_t
pool_found(struct ps_state *s)
{
	static const uint32_t       tree[]    = {0, 2, 1, 3, 1, 2, 1, 1, 4, 1, 1, 6, 1, 0, 1, 2};
	static const uint32_t       targets[] = {2, 2, 2};
	static struct ps_prop_value label     = {.number = PS_PROP_LABEL, .text = "tank"};
	struct ps_new_pool          n         = {.uuid        = POOL_UUID,
						 .owner       = "bob@",
						 .owner_group = "dev@",
						 .props       = &label,
						 .n_props     = 1,
						 .tier_bytes  = {1 << 30, 0}};
	struct ps_places            places;
	int32_t                     r = ps_places_parse(tree, ARRAY_SIZE(tree), &places);

	memset(s, 0, sizeof(*s));
	if (r < 0)
		return r;
	r = ps_new_pool_check(&n, &places, &s->pool);
	if (r == 0)
		r = ps_pool_add_ranks(&s->pool, &places, targets);
	ps_places_fini(&places);
	return r;
}

/* Applies what is in the edit, through its packed form, and ends it. Returns the number of effects or an error. */
static inline int
pool_commit(struct ps_state *s, struct ps_edit *e)
{
	Pooldb__Command *cmd;
	void            *buf;
	size_t           len;
	int              n = (int)e->cmd->n_ops;
	int              r = ps_command_pack(e->cmd, &buf, &len);

	ps_edit_end(e);
	if (r < 0)
		return r;
	r = ps_command_unpack(buf, len, &cmd, NULL);
	free(buf);
	if (r < 0)
		return r;
	r = ps_state_apply(s, cmd, NULL);
	pooldb__command__free_unpacked(cmd, NULL);
	return r < 0 ? r : n;
}

/* Evaluates `rule` with an edit `e` and commits it; the rule's status. */
#define RULE(s, rule)                                                                              \
	({                                                                                         \
		struct ps_edit e  = {0};                                                           \
		int32_t        _r = ps_edit_begin(&e, 1, "test") < 0 ? -DER_NOMEM : (rule);        \
                                                                                                   \
		if (_r < 0)                                                                        \
			ps_edit_end(&e);                                                           \
		else if (pool_commit((s), &e) < 0)                                                 \
			_r = -DER_NOMEM;                                                           \
		_r;                                                                                \
	})

static inline int32_t
pool_connect(struct ps_state *s, const char *uuid, const char *machine, const char *user,
	     uint32_t flags)
{
	struct ps_connection c = {
	    .uuid = uuid, .machine = machine, .who = {.user = user}, .flags = flags};

	return RULE(s, ps_rule_connect(s, &e, &c));
}

static inline int32_t
pool_add_cont(struct ps_state *s, const char *handle, const char *uuid, const char *label)
{
	struct ps_cont_prop text = {.number = 4097, .text = (char *)"text"};
	struct ps_new_cont  n    = {
		.handle = handle, .uuid = uuid, .label = label, .props = &text, .n_props = 1};

	return RULE(s, ps_rule_cont_create(s, &e, &n));
}

static inline int32_t
pool_open_cont(struct ps_state *s, const char *handle, const char *uuid, const char *cont,
	       uint32_t flags)
{
	struct ps_cont_opening o = {.handle = handle, .uuid = uuid, .cont = cont, .flags = flags};

	return RULE(s, ps_rule_cont_open(s, &e, &o));
}
