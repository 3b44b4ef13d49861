/* Explains from the state of the servers why the management service does not answer. No I/O. */
#pragma once

#include "common/util.h"

#define CTL_SURVEY_HOSTS_MAX 32

enum ctl_db_state {
	CTL_DB_UNREACHABLE, /* the server does not answer */
	CTL_DB_UNKNOWN,     /* the server answers but has no HealthSvc */
	CTL_DB_NO_REPLICA,
	CTL_DB_EMPTY,
	CTL_DB_STARTING,
	CTL_DB_RUNNING,
	CTL_DB_FAILED,
};

struct ctl_host_health {
	const char       *host;    /* as it was dialed */
	const char       *address; /* its name in the replica list, or NULL */
	enum ctl_db_state db;
	const char       *db_cause;      /* may be NULL */
	bool              is_superseded; /* its members follow another database; see db_cause */
	bool              is_leader;
	uint64_t          leader_age_ms; /* UINT64_MAX: no contact with a leader */
	uint64_t          members;
	const char *engine_cause; /* why no engine runs or starts; NULL when one does or may */
};

struct ctl_survey {
	struct ctl_host_health hosts[CTL_SURVEY_HOSTS_MAX];
	size_t                 n_hosts;
	const char *const     *replicas;
	size_t                 n_replicas;
	struct ctl_arena      *memory;
};

/* What a request is waiting for. */
enum ctl_need {
	CTL_NEED_LEADER,
	CTL_NEED_MEMBER, /* and at least one rank in the database */
	CTL_NEED_ENGINE, /* and a running engine on a replica */
};

enum ctl_outlook {
	CTL_OUTLOOK_HEALTHY,   /* no cause was found */
	CTL_OUTLOOK_TRANSIENT, /* expected to pass by itself */
	CTL_OUTLOOK_NO_QUORUM, /* passes when replicas return */
	CTL_OUTLOOK_PERMANENT, /* waiting cannot help */
};

struct ctl_diagnosis {
	enum ctl_outlook outlook;
	char             text[1024]; /* cause and action; empty when healthy */
};

bool ctl_host_has_leader(const struct ctl_host_health *h);
/* By dialed name or replica address, preferring an entry that answered. NULL if not asked. */
const struct ctl_host_health *ctl_survey_find(const struct ctl_survey *s, const char *address);
void ctl_diagnose(const struct ctl_survey *s, enum ctl_need need, struct ctl_diagnosis *ret);
/* For a healthy service: changes *ret if the leader that a replica pointed to cannot be reached. */
void ctl_diagnose_route(const struct ctl_survey *s, const char *leader, struct ctl_diagnosis *ret);
