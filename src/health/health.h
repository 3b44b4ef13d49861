/*
 * Judges a system: facts in, report out. No I/O and no clock; the time is one of the facts.
 * dmg system health, the metrics and the console all use this evaluator.
 */
#pragma once

#include "common/advice.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "health/facts.pb-c.h"

#define HEALTH_CERT_WARN_DAYS      30
#define HEALTH_CLOCK_SKEW_MS       500 /* engines refuse each other's messages from 1 s on */
#define HEALTH_NEARLY_FULL_PERCENT 85
#define HEALTH_FULL_PERCENT        97
/* A pool that has become ready counts as in progress until its first probe ends, at most so long. */
#define HEALTH_NEW_POOL_MS 10000
/* Further problems with the same id are merged into one more line. */
#define HEALTH_LINES_PER_CHECK 32

enum health_status { HEALTH_OK, HEALTH_WARN, HEALTH_ERROR, _HEALTH_STATUS_MAX };

/* The ids are a public interface: add new ones, never rename one. checks.in.md explains them. */
#define HEALTH_CHECKS(X)                                                                           \
	X(SYSTEM_UNREACHABLE, ERROR)                                                               \
	X(SYSTEM_UNFORMATTED, ERROR)                                                               \
	X(MS_NO_QUORUM, ERROR)                                                                     \
	X(MS_NO_LEADER, ERROR)                                                                     \
	X(MS_NO_SPACE, ERROR)                                                                      \
	X(REPLICA_DIVERGED, ERROR)                                                                 \
	X(HOST_OTHER_SYSTEM, ERROR)                                                                \
	X(RANK_UNLISTED, ERROR)                                                                    \
	X(HOST_OTHER_DATABASE, ERROR)                                                              \
	X(ENGINE_REFUSED, ERROR)                                                                   \
	X(STORAGE_FAILED, ERROR)                                                                   \
	X(FABRIC_SPLIT, ERROR)                                                                     \
	X(FABRIC_LOOPBACK, ERROR)                                                                  \
	X(SYSTEM_STOPPED, ERROR)                                                                   \
	X(POOL_RD_FAC_EXCEEDED, ERROR)                                                             \
	X(POOL_UNAVAILABLE, ERROR)                                                                 \
	X(RANK_AWAITED, ERROR)                                                                     \
	X(POOL_MISSING, ERROR)                                                                     \
	X(POOL_LABEL_MISMATCH, ERROR)                                                              \
	X(FAULT_DOMAIN_CHANGED, WARN)                                                              \
	X(FAULT_DOMAIN_SHARED, WARN)                                                               \
	X(POOL_SHARD_MISSING, ERROR)                                                               \
	X(POOL_REPLICA_MISSING, ERROR)                                                             \
	X(POOL_REBUILD_FAILED, ERROR)                                                              \
	X(POOL_FULL, ERROR)                                                                        \
	X(CERT_EXPIRED, ERROR)                                                                     \
	X(CERT_REVOKED, ERROR)                                                                     \
	X(HOST_MAINTENANCE, WARN)                                                                  \
	X(MAINTENANCE_OVERDUE, WARN)                                                               \
	X(POWER_ON_WAIT, WARN)                                                                     \
	X(ROLLING_RESTART, WARN)                                                                   \
	X(SERVER_UNREACHABLE, WARN)                                                                \
	X(SERVER_CRASHED, WARN)                                                                    \
	X(ENGINE_CRASHED, WARN)                                                                    \
	X(REPLICA_DOWN, WARN)                                                                      \
	X(REPLICA_LAGGING, WARN)                                                                   \
	X(REPLICA_LIST_OUTDATED, WARN)                                                             \
	X(REPLICAS_ONLY_TWO, WARN)                                                                 \
	X(REPLICA_DISK_FULL, WARN)                                                                 \
	X(BACKUP_FAILED, WARN)                                                                     \
	X(BACKUP_MISSING, WARN)                                                                    \
	X(STORAGE_VOLATILE, WARN)                                                                  \
	X(RELOAD_FAILED, WARN)                                                                     \
	X(CONFIG_INVALID, WARN)                                                                    \
	X(EVENT_HISTORY_FAILED, WARN)                                                              \
	X(TELEMETRY_FAILED, WARN)                                                                  \
	X(REPLICA_LIST_UNSAVED, WARN)                                                              \
	X(GROUP_UPDATE_FAILED, WARN)                                                               \
	X(KEEPALIVE_FAILED, WARN)                                                                  \
	X(CHECKER_ENABLED, WARN)                                                                   \
	X(SELF_HEAL_DISABLED, WARN)                                                                \
	X(RANK_NOT_JOINED, WARN)                                                                   \
	X(RANK_UNRESPONSIVE, WARN)                                                                 \
	X(RANK_ADMIN_EXCLUDED, WARN)                                                               \
	X(RANK_TARGETS_MISMATCH, WARN)                                                             \
	X(ENGINE_WITHOUT_RANK, WARN)                                                               \
	X(DEVICE_FAULTY, WARN)                                                                     \
	X(DEVICE_SHARED, WARN)                                                                     \
	X(ENGINE_MIXED, WARN)                                                                      \
	X(ENGINE_UNCORRECTED, WARN)                                                                \
	X(QUALIFICATION_IGNORED, WARN)                                                             \
	X(CORRECTION_FAILED, WARN)                                                                 \
	X(ENGINE_OUTDATED, WARN)                                                                   \
	X(ENGINE_UNQUALIFIED, WARN)                                                                \
	X(ENGINE_SLOW_COMMITS, WARN)                                                               \
	X(ENGINE_SETTINGS_OUTDATED, WARN)                                                          \
	X(POOL_HELD, WARN)                                                                         \
	X(POOL_DEGRADED, WARN)                                                                     \
	X(POOL_REBUILDING, WARN)                                                                   \
	X(POOL_TOO_FEW_DOMAINS, WARN)                                                              \
	X(POOL_INCREMENTAL, WARN)                                                                  \
	X(POOL_EXTENSION_FAILED, WARN)                                                             \
	X(POOL_NEARLY_FULL, WARN)                                                                  \
	X(POOL_NOT_READY, WARN)                                                                    \
	X(POOL_CLEANUP_FULL, WARN)                                                                 \
	X(POOL_UNLISTED, WARN)                                                                     \
	X(CERT_EXPIRING, WARN)                                                                     \
	X(CERT_CA_MIXED, WARN)                                                                     \
	X(CLOCK_SKEW, WARN)                                                                        \
	X(VERSION_MIXED, WARN)                                                                     \
	X(SERVER_UNSUPPORTED, WARN)                                                                \
	X(SERVER_UNCHECKED, WARN)                                                                  \
	X(SYSTEM_UNCHECKED, WARN)                                                                  \
	X(POOL_UNCHECKED, WARN)                                                                    \
	X(CONTAINERS_UNCHECKED, WARN)                                                              \
	X(DATA_UNCHECKED, WARN)                                                                    \
	X(DEVICE_UNCHECKED, WARN)                                                                  \
	X(CERT_UNCHECKED, WARN)

enum health_check {
#define X(id, severity) HEALTH_##id,
	HEALTH_CHECKS(X)
#undef X
	    _HEALTH_CHECK_MAX
};

/* "OK", "WARN" or "ERROR". */
const char *health_status_name(enum health_status status);
/* "MS_NO_QUORUM" */
const char        *health_check_id(enum health_check check);
enum health_status health_check_severity(enum health_check check);

#define HEALTH_MAX_STEPS 4

/* A step of a finding's fix; see common/advice.h. */
struct health_item_step {
	enum advice_action action; /* ADVICE_NONE: there are no more */
	char              *text;   /* with placeholders; see struct health_finding */
	const char        *hosts;  /* NULL: those of the line */
};

enum health_kind {
	HEALTH_KIND_ONLY, /* the check finds no other on a subject */
#define HEALTH_KIND(name, phrase) HEALTH_KIND_##name,
#include "health/finding_kinds.h"
#undef HEALTH_KIND
};

/* A finding can have other causes than its check usually has. */
enum health_effect {
	HEALTH_EFFECT_USUAL,
	HEALTH_EFFECT_OF_DRIVE,     /* only a faulty drive causes it */
	HEALTH_EFFECT_WITHOUT_CAUSE /* no other finding does */
};

/* One finding of a check. It points into the facts. Those with equal texts make one problem. */
struct health_item {
	const char               *id;    /* static */
	unsigned                  check; /* _HEALTH_CHECK_MAX for a reason of ok-to-stop */
	enum health_status        severity;
	char                     *summary;
	struct health_item_step   steps[HEALTH_MAX_STEPS];
	const Health__Host       *host;             /* may be NULL */
	const char               *pool, *pool_uuid; /* may be empty */
	struct rank_set           ranks;
	uint32_t                  level;
	uint32_t                  variant; /* as a mute stores it */
	enum health_kind          kind;
	char                     *object; /* may be NULL; see struct health_finding */
	enum health_effect        effect;
	bool                      causes_only_rebuilds; /* whatever else its check usually causes */
	uint64_t                  muted_until_ms;       /* 0: not muted */
	const struct health_item *cause;                /* NULL: none is known */
	size_t                    problem;              /* its index in the report */
};

#define HEALTH_NO_PROBLEM SIZE_MAX

/* No text is NULL. Texts may contain anything that a server sent: escape them for output. */
struct health_problem {
	const char        *id; /* static */
	enum health_status severity;
	char              *summary;
	char              *hosts; /* folded, with ports */
	char              *ranks; /* "0-3,7" */
	char              *pool;  /* its label, or else its UUID */
	char              *fix;
	char              *advice; /* the actions of the fix, as a list of common/advice.h */
	uint64_t           muted_until_ms; /* 0: not muted */
	/* Indexes of other problems, or HEALTH_NO_PROBLEM. Both are muted if this one is. */
	size_t cause;      /* the root cause */
	size_t similar_to; /* the first pool that has the same problem, cause and fix */
};

/* Something to know that is no problem. It changes no status and no count, and cannot be muted. */
struct health_note {
	const char *id, *summary, *advice; /* static */
	VEC(const char *) pools;           /* their names, which are part of the facts */
};

enum health_note_kind { HEALTH_NOTE_OLD_LAYOUT, HEALTH_NOTE_TOO_OLD_LAYOUT, _HEALTH_NOTE_MAX };

enum health_destination { HEALTH_TO_RUNNING, HEALTH_TO_BLANK, _HEALTH_DESTINATION_MAX };

/* The next step towards a destination. Both are NULL while the management service works. */
struct health_next_step {
	char *text, *advice;
};

struct health_report {
	enum health_status status;           /* of the problems that are not muted */
	VEC(struct health_problem) problems; /* errors first */
	VEC(struct health_item) items;
	struct health_next_step next_steps[_HEALTH_DESTINATION_MAX];
	struct health_note      notes[_HEALTH_NOTE_MAX]; /* one without pools does not apply */
	/* Problems by check; unused for ok-to-stop. */
	unsigned counts[_HEALTH_CHECK_MAX], muted_counts[_HEALTH_CHECK_MAX];
};

/* 0, -ENOMEM, or -EBADMSG for facts that contradict themselves. */
int  health_evaluate(const Health__SystemFacts *facts, struct health_report *ret);
void health_report_fini(struct health_report *report);
bool health_ranks_within(const struct rank_set *part, const struct rank_set *whole);

/*
 * The condition that a pool's containers have enough redundancy, which cannot be checked. Those that
 * have not are unavailable during the stop. They lose data only if the pool excludes the ranks.
 */
#define HEALTH_STOP_CONTAINERS "STOP_CONTAINER_REDUNDANCY"
