/*
 * How the database of a replica begins, decided from what the other replicas say: a pure function.
 *
 * A replica that has lost its directory looks like one of a new system. Were it to begin a database of its
 * own, there would be two systems.
 */
#pragma once

#include "system/system.h"

struct srv_begin_view {
	enum sys_db_found found;
	bool              is_bootstrap;   /* this replica begins the database of a new system */
	bool              is_fresh;       /* its storage was formatted since the server's start */
	bool              is_replacement; /* engine 0 was formatted to get a rank back */
	bool              had_database;   /* since the server's start, or one lies set aside */
	bool              has_rank;       /* an engine of this host has been a member of a system */
	bool              is_in_group;    /* the stored group has this host's address */
	bool              has_successor;  /* a configured replica holds a later database of its system */
	size_t            n_voters;       /* of the stored group */
	unsigned          rounds;         /* how often the others were asked before */
	size_t n_running;  /* others that have a database, or had one when they last answered */
	size_t n_blank;    /* others that have none */
	size_t n_members;  /* those of them whose hosts belong to a system */
	size_t n_starting; /* others that cannot tell yet */
	size_t n_away;     /* others that gave no answer */
};

enum srv_begin_verdict {
	SRV_BEGIN_AS_IT_IS, /* open what is there; nothing there: wait for the leader to add this one */
	SRV_BEGIN_ANEW,     /* begin a database, or move the only replica to this address */
	SRV_BEGIN_ASK,      /* ask again */
	SRV_BEGIN_REFUSE, /* the configuration leaves out the rest of the stored group */
	_SRV_BEGIN_VERDICT_MAX
};
enum srv_begin_verdict srv_begin_decide(const struct srv_begin_view *v);
