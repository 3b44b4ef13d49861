/*
 * The rules of earlier releases. The linker puts them in front of today's, to show that the simulator finds
 * their faults. Release 0.2 chose by clocks and by the list of replicas. In 0.3, a majority or any successor
 * replaced a copy, and hosts obeyed every database of their system.
 */
#include "server/request/gate.h"
#include "sim.h"

static struct world *world;
static enum rules    rules;

void
use_rules(struct world *w, enum rules which)
{
	world = w;
	rules = which;
}

/* ---- release 0.2 ---- */

struct tally {
	const struct sys_generation *generation;
	uint64_t                     last_action_ns;
	bool                         has_quorum, has_majority, provisional;
};

static struct tally
count(const struct srv_copy *copies, size_t n, const struct srv_copy *of)
{
	const struct truth *truth = truth_of(world, of->generation.id);
	size_t       replicas     = (size_t)__builtin_popcount(world->hosts[of->host - 1].replicas);
	size_t       voters = 0, hosts = 0;
	struct tally t = {.generation     = &of->generation,
			  .last_action_ns = MAX(of->generation.started_ns, truth->admin_ns)};

	for (size_t i = 0; i < n; i++) {
		if (copies[i].generation.id != of->generation.id)
			continue;
		hosts++;
		t.has_quorum = t.has_quorum || copies[i].leader != 0;
		voters       = MAX(voters, copies[i].n_voters);
	}
	replicas       = MAX(replicas, n);
	t.has_quorum   = t.has_quorum || hosts > voters / 2;
	t.has_majority = t.has_quorum && voters > replicas / 2;
	t.provisional  = truth->provisional && voters <= replicas / 2;
	return t;
}

static bool
is_later(const struct tally *a, const struct tally *b)
{
	if (a->last_action_ns != b->last_action_ns)
		return a->last_action_ns > b->last_action_ns;
	return a->generation->id > b->generation->id;
}

static bool
later_prevails(const struct tally *later, const struct tally *earlier)
{
	return later->has_majority ||
	       (later->has_quorum &&
		(later->generation->origin != SYS_ORIGIN_FORMAT || !earlier->has_majority));
}

static bool
beats(const struct tally *a, const struct tally *b)
{
	if (a->provisional != b->provisional)
		return b->provisional;
	if (a->generation->system_id == b->generation->system_id)
		return is_later(a, b);
	return is_later(a, b) ? later_prevails(a, b) : a->has_majority && !later_prevails(b, a);
}

/* ---- release 0.3 ---- */

static struct srv_discard
discard_of_0_3(const struct srv_copy *copies, size_t n, const struct srv_copy *own)
{
	bool has_leader = false, in_use = false;

	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		has_leader = has_leader || (srv_history_same_group(c, own) && c->leader != 0);
		in_use =
		    in_use || (srv_history_same_group(c, own) && world->hosts[c->host - 1].in_use);
	}
	for (const struct srv_copy *c = copies; c < copies + n; c++) {
		size_t hosts = 0;

		for (const struct srv_copy *k = copies; k < copies + n; k++)
			hosts += srv_history_same_group(k, c) && srv_copy_has_voter(own, k->host);
		if (sys_generation_replaces(&c->generation, own->generation.id) &&
		    c->generation.system_id == own->generation.system_id && !(in_use && has_leader))
			return (struct srv_discard){.reason = SRV_DISCARD_SUCCESSOR, .winner = c};
		if (c->generation.id != own->generation.id && c->leader != 0 && !has_leader &&
		    hosts > own->n_voters / 2)
			return (struct srv_discard){.reason = SRV_DISCARD_SUCCESSOR, .winner = c};
	}
	return (struct srv_discard){.reason = SRV_DISCARD_NONE};
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
__typeof__(srv_split_brain_assess)    __real_srv_split_brain_assess, __wrap_srv_split_brain_assess;
__typeof__(srv_gate_is_foreign_order) __real_srv_gate_is_foreign_order,
    __wrap_srv_gate_is_foreign_order;
struct srv_discard     __real_srv_history_must_discard(const struct srv_copy *copies, size_t n,
						       size_t index);
struct srv_discard     __wrap_srv_history_must_discard(const struct srv_copy *copies, size_t n,
						       size_t index);
enum srv_begin_verdict __real_srv_begin_decide(const struct srv_begin_view *v);
enum srv_begin_verdict __wrap_srv_begin_decide(const struct srv_begin_view *v);

struct srv_discard
__wrap_srv_history_must_discard(const struct srv_copy *copies, size_t n, size_t index)
{
	struct tally own;

	if (rules == RULES_TODAY)
		return __real_srv_history_must_discard(copies, n, index);
	if (rules == RULES_0_3)
		return discard_of_0_3(copies, n, &copies[index]);
	own = count(copies, n, &copies[index]);
	for (size_t i = 0; i < n; i++) {
		struct tally other = count(copies, n, &copies[i]);

		if (other.generation->id != own.generation->id && beats(&other, &own))
			return (struct srv_discard){.reason = SRV_DISCARD_SUCCESSOR,
						    .winner = &copies[i]};
	}
	return (struct srv_discard){.reason = SRV_DISCARD_NONE};
}

/* A rank did not keep a host from bootstrapping, and a list could shrink the group. */
enum srv_begin_verdict
__wrap_srv_begin_decide(const struct srv_begin_view *v)
{
	struct srv_begin_view old = *v;

	if (rules == RULES_0_2) {
		old.has_rank = false;
		old.n_voters = 1;
	}
	return __real_srv_begin_decide(&old);
}

struct srv_split_brain
__wrap_srv_split_brain_assess(const struct srv_member_report *hosts, size_t n,
			      const struct sys_generation *own, uint64_t other_running_id)
{
	return __real_srv_split_brain_assess(hosts, rules == RULES_TODAY ? n : 0, own,
					     other_running_id);
}

bool
__wrap_srv_gate_is_foreign_order(const struct srv_gate_request *q, const struct srv_gate_self *self)
{
	return rules == RULES_TODAY && __real_srv_gate_is_foreign_order(q, self);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
