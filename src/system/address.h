/* Changes the control address of a host's members. */
#pragma once

#include "system/system.h"

#define SYS_HOST_ENGINES_MAX 8

enum sys_contact {
	SYS_CONTACT_NONE,    /* the host may be down, hung or cut off */
	SYS_CONTACT_REFUSED, /* no server listens there, and engines exit with their server */
	SYS_CONTACT_ANSWERED,
};

/* What the server at an address has reported. */
struct sys_host_report {
	char             address[SYS_ADDR_SIZE];
	enum sys_contact contact;
	size_t           n_engines;
	struct sys_engine_report {
		uint32_t rank;
		bool     running;
	} engines[SYS_HOST_ENGINES_MAX];
};

struct sys_move {
	struct sys_host_report from;
	struct sys_host_report to;
	uint64_t               asked_ns; /* wall clock, before the reports were requested */
	bool                   force;    /* an old host without contact counts as down */
};

/*
 * 1: members must move. 0: they have moved already. -EPERM: a rank may be running at the old
 * address. -ENOENT: the host at the new address is another one. Pure.
 */
int sys_move_check(const struct sys_members *ms, const struct sys_move *move, struct fault *f);
/* Whether a member belongs to the host that moves. Pure. */
bool sys_move_includes(const struct sys_move *move, const struct sys_member *m);
/* Checks the move and stores it as one log entry; see system.h for changes. move is copied. */
int sys_db_move_host(struct sys_db *db, const struct sys_move *move, sys_done_cb cb, void *arg);
