/*
 * The database of a stopped server, as "ms status" shows it.
 */
#include "system/ms_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/ranks.h"
#include "common/str.h"

#include "replica/replica.h"
#include "system/seed_private.h"
#include "system/system.h"

static void
mask_secrets(Sysdb__Command *cmd)
{
	for (size_t i = 0; i < cmd->n_ops; i++) {
		Sysdb__Op *op = cmd->ops[i];

		if (op->op_case == SYSDB__OP__OP_SET_ATTR && str_eq(op->set_attr->key, SYS_ATTR_RANK_KEY))
			memset(op->set_attr->value, '*', strlen(op->set_attr->value));
	}
}

static int
read_entry(const struct rep_dir_content *c, struct sys_ms_entry *ret, struct fault *f)
{
	Sysdb__Command *cmd;
	int             r;

	*ret = (struct sys_ms_entry){.index = c->info.last_index, .term = c->last_term};
	switch (c->last_type) {
	case REP_ENTRY_BARRIER:
		(void)snprintf(ret->op, sizeof(ret->op), "barrier");
		return 0;
	case REP_ENTRY_GROUP:
		(void)snprintf(ret->op, sizeof(ret->op), "configuration");
		return 0;
	case REP_ENTRY_COMMAND:
		r = sys_command_unpack(c->last_data, c->last_len, &cmd, f);
		if (r < 0)
			return r;
		ret->time_ns = cmd->time_ns;
		(void)snprintf(ret->op, sizeof(ret->op), "%s", cmd->action);
		mask_secrets(cmd);
		ret->data = sys_command_json(cmd);
		sysdb__command__free_unpacked(cmd, NULL);
		return ret->data == NULL ? -ENOMEM : 0;
	default:
		*ret = (struct sys_ms_entry){0}; /* the snapshot holds all there is */
		return 0;
	}
}

static int
list_content(const struct sys_state *s, struct sys_ms_snapshot *ret)
{
	struct sys_pools ps    = sys_state_pools(s);
	struct rank_set  ranks = RANK_SET_INIT;
	struct strbuf    pools = STRBUF_INIT;
	int              r     = 0;

	for (size_t i = 0; r == 0 && i < s->members.n; i++)
		r = rank_set_add(&ranks, s->members.v[i]->rank);
	strbuf_add(&pools, "");
	for (size_t i = 0; i < ps.n; i++)
		strbuf_addf(&pools, "%s%s", i == 0 ? "" : ",", ps.v[i]->uuid.s);
	ret->ranks = r == 0 ? rank_set_text(&ranks) : NULL;
	ret->pools = strbuf_take(&pools);
	rank_set_fini(&ranks);
	if (ret->ranks != NULL && ret->pools != NULL)
		return 0;
	sys_ms_snapshot_fini(ret);
	return -ENOMEM;
}

static int
describe(const void *data, size_t len, struct sys_ms_snapshot *ret, struct fault *f)
{
	struct sys_state s;
	int              r = sys_snapshot_unpack(data, len, &s, f);

	if (r < 0)
		return r;
	ret->map_version  = s.map_version;
	ret->data_version = s.data_version;
	r                 = list_content(&s, ret);
	sys_state_fini(&s);
	return r;
}

static int
read_snapshot(const struct rep_dir_content *c, struct sys_ms_snapshot *ret, struct fault *f)
{
	int r;

	*ret = (struct sys_ms_snapshot){0};
	if (c->info.snapshot_index == 0)
		return 0;
	r = describe(c->snapshot, c->snapshot_len, ret, f);
	if (r < 0) {
		fault_wrap(f, "system database file %s", c->snapshot_file);
		return r;
	}
	ret->index   = c->info.snapshot_index;
	ret->term    = c->info.snapshot_term;
	ret->time_ms = c->snapshot_time_ms;
	(void)snprintf(ret->file, sizeof(ret->file), "%s", c->snapshot_file);
	return 0;
}

void
sys_ms_snapshot_fini(struct sys_ms_snapshot *s)
{
	free(s->ranks);
	free(s->pools);
	s->ranks = s->pools = NULL;
}

void
sys_ms_status_fini(struct sys_ms_status *s)
{
	sys_ms_snapshot_fini(&s->snapshot);
	free(s->last_entry.data);
	s->last_entry.data = NULL;
}

static int
read_version(const char *dir, struct sys_ms_status *status, struct fault *f)
{
	struct sys_state s;
	int              r = sys_state_load(dir, &s, f);

	if (r < 0)
		return r;
	status->data_version = s.data_version;
	sys_state_fini(&s);
	return sys_generation_read(dir, &status->generation, f);
}

int
sys_ms_status_read(const char *dir, struct sys_ms_status *ret, struct fault *f)
{
	struct rep_dir_content c;
	struct sys_ms_status   status = {0};
	int                    r      = rep_dir_read(dir, &c, f);

	if (r < 0)
		return r;
	status.term      = c.info.term;
	status.n_servers = MIN(c.info.n_servers, ARRAY_SIZE(status.servers));
	for (size_t i = 0; i < status.n_servers; i++) {
		status.servers[i].id    = c.info.servers[i].id;
		status.servers[i].voter = c.info.servers[i].voter;
		memcpy(status.servers[i].address, c.info.servers[i].address,
		       sizeof(status.servers[i].address));
	}
	r = read_entry(&c, &status.last_entry, f);
	if (r == 0)
		r = read_snapshot(&c, &status.snapshot, f);
	if (r < 0)
		fault_wrap(f, "system database in %s", dir);
	rep_dir_content_fini(&c);
	if (r == 0)
		r = read_version(dir, &status, f);
	if (r == 0)
		*ret = status;
	else
		sys_ms_status_fini(&status);
	return r;
}
