/*
 * The step for commands that name ranks and make no reservation: which ranks each acts on, by their
 * states. Pure, like machine.h. The caller carries the actions out, and the machine sees the result
 * in the database.
 */
#pragma once

#include "system/reservation.h"

enum avail_command {
	AVAIL_CMD_STOP,
	AVAIL_CMD_START,
	AVAIL_CMD_START_SYSTEM, /* no ranks were named */
	AVAIL_CMD_EXCLUDE,
	AVAIL_CMD_CLEAR_EXCLUDE,
	AVAIL_CMD_DRAIN,       /* from all pools */
	AVAIL_CMD_REINTEGRATE, /* into all pools */
	AVAIL_CMD_POOL_LEAVE,  /* a drain or an exclusion */
	AVAIL_CMD_POOL_REINTEGRATE,
	AVAIL_CMD_POOL_PLACE, /* a creation or an extension */
	AVAIL_CMD_SUPERSEDE,  /* a formatted engine asks for a new rank at their fabric URI */
	_AVAIL_CMD_MAX
};

struct avail_command_event {
	enum avail_command     command;
	const struct rank_set *ranks;   /* those that are no members are left out */
	bool                   lenient; /* a rank that would be refused is left out */
};

struct avail_command_actions {
	struct rank_set       ranks;  /* to act on; the caller frees them */
	enum sys_member_state stores; /* for each of them; 0: what the hosts or the pools answer */
};

/* *ret is always set. Returns 0, -ENOMEM, or another negative errno with the refusal in f. */
int avail_command_step(const struct sys_members *ms, const struct sys_reservations *table,
		       const struct avail_command_event *e, struct avail_command_actions *ret,
		       struct fault *f);
