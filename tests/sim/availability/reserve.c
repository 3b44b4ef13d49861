/* The shell around the commands for reservations, as in the server's reserve.c. */
#include "server/absence/reservations.h"
#include "sim.h"

struct change {
	struct sys_reservations table;
	struct avail_edit_input in;
	struct avail_edits      edits;
	struct fault            fault;
};

static void
change_init(struct world *w, struct change *c)
{
	*c = (struct change){.fault = FAULT_INIT};
	leader_read_table(w, &c->table);
	c->in = (struct avail_edit_input){db_members(w), &c->table,
					  host_wall_ms(w, next_rank(w->leader.host, 0)), "admin"};
}

/* Stores the edits, and frees the change. Returns r, the outcome of the command. */
static int
change_commit(struct world *w, struct change *c, int r)
{
	must(r != -ENOMEM && r != -EINVAL);
	if (r < 0)
		note(w, "the leader refuses: %s",
		     c->fault.set ? c->fault.description : "ask again");
	if (c->edits.pause) {
		w->db.exclusion = SYS_POOL_EXCLUSION_PAUSED;
		leader_wake(w);
	}
	vec_foreach (&c->edits.put, msg)
		db_put(w, slot_of((*msg)->name), *msg);
	vec_foreach (&c->edits.drop, name)
		db_put(w, slot_of(*name), NULL);
	avail_edits_fini(&c->edits);
	sys_reservations_fini(&c->table);
	return r;
}

int
leader_reserve(struct world *w, Admin__ReserveReq req)
{
	char          digest[SYS_DIGEST_SIZE];
	struct change c;
	int           r;

	change_init(w, &c);
	req.seen.data = (uint8_t *)sys_reservations_digest_text(&c.table, digest);
	req.seen.len  = strlen(digest);
	r             = avail_reserve(&c.in, &req, &c.edits, &c.fault);
	if (req.n_addresses > 0)
		vec_foreach (&c.edits.put, msg)
			promise_command(w, *msg, SECONDS(req.duration_s));
	return change_commit(w, &c, r);
}

int
leader_release(struct world *w, unsigned slot, bool force)
{
	char             *name = TEXT(slot_name(slot));
	Admin__ReleaseReq req  = ADMIN__RELEASE_REQ__INIT;
	struct change     c;
	int               r;

	req.names   = &name;
	req.n_names = 1;
	req.force   = force;
	note(w, "dmg: release %s%s", name, force ? " --force" : "");
	change_init(w, &c);
	r = avail_release(&c.in, &req, &c.edits, &c.fault);
	if (r == 0 && slot < HOSTS)
		w->promises[slot].until_ms = 0;
	if (r == 0 && slot < HOSTS && force)
		w->hosts[slot].forced_ms = w->now_ms;
	return change_commit(w, &c, r);
}
