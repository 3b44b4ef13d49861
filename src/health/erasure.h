/*
 * The one rule for steps that erase what a pool has left on its excluded ranks. Upstream's engine
 * closes a container that has lost more fault domains than its rd_fac, and those ranks then have the
 * only copy of its data. No I/O.
 */
#pragma once

#include "common/fault.h"
#include "common/name_list.h"
#include "health/facts.pb-c.h"
#include "health/rank_sets.h"

enum health_erasing_step {
	HEALTH_BY_REINTEGRATION,
	HEALTH_BY_MAINTENANCE_END, /* which reintegrates */
	HEALTH_BY_FORMAT,
	HEALTH_BY_DRIVE_REPLACEMENT,
	HEALTH_BY_EXTENSION, /* which changes the layouts, so that no client finds that data again */
	HEALTH_BY_DRAIN,     /* which leaves the data behind if the pool moves none */
};

/* All borrowed. */
struct health_erasure {
	enum health_erasing_step step;
	const Health__Pool      *pool;  /* without a status, its history decides */
	const struct rank_set   *ranks; /* of the step; those that the pool has excluded count */
	const struct rank_set   *down;  /* the ranks that the pool uses and that do not serve it */
	health_domain_fn         domain_of;
	const void              *arg;
};

enum health_erasure_risk {
	HEALTH_ERASURE_SAFE,
	/* Only a container with less redundancy than its pool can be closed. That gets a notice. */
	HEALTH_ERASURE_UNCHECKED,
	/* The others are refused. */
	HEALTH_ERASURE_PREMATURE, /* other ranks are down, and a rebuild needs them */
	HEALTH_ERASURE_LAST_COPIES,
	HEALTH_ERASURE_UNMOVED, /* a drain with reintegration:no_data_sync */
};

/* Zero it first. */
struct health_erasure_verdict {
	enum health_erasure_risk risk;
	struct rank_set          ranks; /* that the step erases */
	/* The history lacks the failure so far, so an acknowledgement would not cover it. */
	bool is_unrecorded;
};

void health_erasure_verdict_fini(struct health_erasure_verdict *v);
/* 0, -ENOMEM or -EBADMSG. */
int health_judge_erasure(const struct health_erasure *x, struct health_erasure_verdict *ret);
/* Raises the refusal of a verdict that is one, with the ways on. Returns -EPERM. */
int health_refuse_erasure(const struct health_erasure *x, const struct health_erasure_verdict *v,
			  struct fault *f);
/* Appends the escaped notice about the pools that are unchecked, if any, with `joint` between its parts. */
void health_note_erasure(enum health_erasing_step step, const struct name_list *pools,
			 const char *joint, struct strbuf *out);
