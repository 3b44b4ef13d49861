/* One judgement of the facts: conclusions about hosts, ranks and pools, and the report being built. */
#pragma once

#include "common/str.h"
#include "health/default_class.h"
#include "health/erasure.h"
#include "health/fault_gate.h"
#include "health/fix_commands.h"
#include "health/health.h"
#include "health/pool_history.h"
#include "health/pool_upgrade.h"
#include "health/pool_usage.h"
#include "health/reservations.h"

struct health_run {
	const Health__SystemFacts *facts;
	const Health__Host        *leader; /* NULL: no host claims to be one */
	size_t                     n_voters;
	VEC(const Health__Host *) replicas; /* voters or not */
	VEC(struct health_item) items;
	struct health_shared_loss *shared_loss; /* made for the first pool; see redundancy.c */
	int                        error;       /* the first failure; checks do not test for it */
	/* The ranks of hosts in maintenance, and those of them that are there with --degrade. */
	struct rank_set maintained_ranks, degraded_ranks;
	struct rank_set held_ranks;     /* those of them in a hold that has not failed */
	struct rank_set moving_ranks;   /* a reservation drains or reintegrates them now */
	struct rank_set draining_ranks; /* those of them that it drains */
	/* These count as down even if they run; see health_assume_reserved_down(). */
	struct rank_set reserved_ranks;
	VEC(const Health__Host *) reserved_hosts;
	VEC(const Health__Rank *) edited_ranks; /* those with former fault domains */
	/* A host of an earlier system, whose database a restore or rebuild can bring back. */
	const Health__Host *orphan;
};

/* The action's ranks and pool are those of the line, and so are its hosts unless they are given. */
struct health_step {
	enum advice_action action;
	const char        *text;
	const char        *hosts; /* static, or part of the facts */
};

/* Alternatives, the harmless one first. Their texts are joined as those of a fault are. */
struct health_fix {
	struct health_step steps[HEALTH_MAX_STEPS];
};

#define STEP(constant, ...) {.action = ADVICE_##constant, .text = __VA_ARGS__}
#define FIXES(...)          ((struct health_fix){{__VA_ARGS__}})
#define FIX(constant, ...)  FIXES(STEP(constant, __VA_ARGS__))

/*
 * Only the summary and the fix are required. In a fix, {hosts}, {ranks}, {pool} and {pool_uuid} stand
 * for those of the whole line, {host} for its first host, and {rank_hosts} for the hosts of its ranks,
 * or of all ranks if it has none. {addresses} and {address} are {hosts} and {host} for commands that
 * need an address. advice.c withholds a step unless the facts that its action needs are known.
 */
struct health_finding {
	const char            *summary;
	struct health_fix      fix;
	const Health__Host    *host;
	const uint32_t        *rank;
	const struct rank_set *ranks;
	const Health__Pool    *pool;
	/*
	 * A mute applies while the check, host, ranks, pool and the next two stay the same, and the level
	 * does not rise. Mutes are stored, so a finding must keep them in later releases.
	 */
	enum health_kind   kind;
	const char        *object; /* what it is about, exactly as in the summary: a drive's UUID */
	uint32_t           level;  /* above 0 for a problem that can get worse, and higher then */
	enum health_effect effect;
	bool               causes_only_rebuilds;
};

/* Room for a summary or a fix. Longer texts are cut. */
#define HEALTH_TEXT_SIZE 768

#define HEALTH_FIX_DISK                                                                            \
	"on these hosts: read dmesg, and follow \"A disk hangs\" in docs/troubleshooting.md"
/* A plain restart kills the host's engines, which their pools then exclude. */
#define HEALTH_FIX_RESTART "follow \"Restart a server safely\" in docs/maintenance.md"
#define HEALTH_FIX_UNDO_ERASE                                                                      \
	"a format destroys the pools of an erased host. To keep them, rename each "                \
	"superblock.erased to superblock, on all hosts; then " HEALTH_FIX_RESTART
#define HEALTH_FIX_FABRIC                                                                          \
	"their engines run, but the other engines cannot reach them: check the fabric and "        \
	"fabric_iface of these ranks. They join again by themselves"
/* A file system that is not mounted looks like blank storage. */
#define HEALTH_FIX_MOUNT                                                                           \
	"check that the file system of control_metadata is mounted, or that of scm_mount "         \
	"if control_metadata is not set; after mounting it, " HEALTH_FIX_RESTART
#define HEALTH_FIX_REPLACE                                                                         \
	"Only if that storage is lost for good, follow \"Replace a rank\" in docs/repair.md, one " \
	"host at a time; its last step is: " HARM_STORAGE_FORMAT_REPLACE

/* ---- report.c ---- */

void health_add(struct health_run *run, enum health_check check, struct health_finding finding);
/* For reasons of ok-to-stop, which have their own ids. */
void health_add_reason(struct health_run *run, const char *id, struct health_finding finding);
void health_add_condition(struct health_run *run, const char *id, struct health_finding finding);
void health_note_error(struct health_run *run, int r);
/* Ends the run. On success *ret has its lines. */
int health_run_finish(struct health_run *run, struct health_report *ret);

/* Like snprintf(). It leaves marks and operands as they are, until the placeholders are replaced. */
void health_format_fix(char *buf, size_t size, const char *fmt, ...) _printf_(3, 4);

/* ---- view.c ---- */

int health_run_init(struct health_run *run, const Health__SystemFacts *facts);
/* NULL unless the host answered in full. */
const Health__HostFacts *health_host_facts(const Health__Host *host);
/* Whether the host's superblocks record another identity than the system's. */
bool health_host_is_foreign(const struct health_run *run, const Health__Host *host);
/* Whether a host of this system follows another database than the examined one. */
bool health_host_follows_other(const struct health_run *run, const Health__Host *host);
/* Whether there is a split brain: replicas are in conflict, or hosts stay with another database. */
bool health_database_is_contested(const struct health_run *run);
void health_check_followed_database(struct health_run *run, const Health__Host *host);
/* Returns whether it reported the host. */
bool health_check_superseded_copy(struct health_run *run, const Health__Host *host);
void health_check_contradicted(struct health_run *run);
/* Whether such a host also runs a database of its own. Otherwise it may be a replica of this system. */
bool health_copy_is_foreign(const struct health_run *run, const Health__Host *host);
/* NULL unless the host answered and described its database. */
const Health__Database *health_host_database(const Health__Host *host);
bool                    health_replica_runs(const Health__Host *host);
/* Whether a running replica has no contact with the leader or is behind it. */
bool health_replica_lags(const struct health_run *run, const Health__Host *host);
/* Its place among the ranks of the facts; their number if it is not a member. */
size_t health_rank_index(const struct health_run *run, uint32_t rank);
/* NULL: not a member. */
const Health__Rank *health_find_rank(const struct health_run *run, uint32_t rank);
const Health__Host *health_rank_host(const struct health_run *run, const Health__Rank *rank);
/* NULL when its host did not report it. */
const Health__Engine *health_rank_engine(const struct health_run *run, const Health__Rank *rank);
/* Whether its host has reported its engines, and none has the rank. */
bool health_rank_lacks_engine(const struct health_run *run, const Health__Rank *rank);
/* Whether it lacks an engine, and all engines of its host have other ranks. */
bool health_rank_is_superseded(const struct health_run *run, const Health__Rank *rank);
/* Whether the rank is joined, its host is not unreachable, and its engine is not known to be down. */
bool health_rank_is_up(const struct health_run *run, const Health__Rank *rank);
/* Whether the others have declared it dead, although its server reports that its engine is ready. */
bool health_rank_is_cut_off(const struct health_run *run, const Health__Rank *rank);
/* Whether a hold accounts for the rank, and its host is not known to have lost its storage. */
bool        health_rank_is_held(const struct health_run *run, uint32_t rank);
const char *health_pool_name(const Health__Pool *pool);
/*
 * Whether the finding is about a listed pool; *at is then its index. The search begins at *at, so a
 * pass over all findings, which arrive pool by pool, takes linear time.
 */
bool health_find_item_pool(const Health__SystemFacts *facts, const struct health_item *item,
			   size_t *at);
/* Whether the pool is degraded, or has a rebuild that runs, has failed or was stopped. */
bool health_pool_lacks_redundancy(const Health__PoolStatus *status);
/* Whether the pool's rebuild shows as busy only because the leader delays it for a reservation. */
bool health_rebuild_is_delayed(struct health_run *run, const Health__Pool *pool);
/* The same where the pool's own self_heal delays it, so that only a command starts it. */
bool health_rebuild_awaits_command(const Health__Pool *pool);
/* Whether a pool that does not answer is known to have nothing on these ranks. */
bool health_pool_avoids(struct health_run *run, const Health__Pool *pool,
			const struct rank_set *ranks);
bool health_ranks_overlap(struct health_run *run, const char *text, const struct rank_set *ranks);
/* Whether the pool uses any of the ranks, and whether it has all targets of any of them out. */
bool health_pool_uses(struct health_run *run, const Health__PoolStatus *status,
		      const struct rank_set *ranks);
bool health_pool_lacks(struct health_run *run, const Health__PoolStatus *status,
		       const struct rank_set *ranks);

/* ---- redundancy.c ---- */

/* What a pool has lost, or would lose. */
struct health_pool_loss {
	struct rank_set service_down; /* service replicas */
	struct rank_set no_replica;   /* those of them whose rank runs */
	bool            service_has_quorum;
	/* The rest needs the pool's status. */
	struct rank_set down;      /* ranks that store data and do not serve it */
	struct rank_set no_shard;  /* those of them that run */
	struct rank_set disabled;  /* ranks with excluded targets */
	struct rank_set unrebuilt; /* those of them whose data has not been rebuilt */
	size_t          failed_ranks;
	size_t          failed_domains;
	size_t          tolerated_domains;
	bool            counts_unnamed_rank; /* both counts have one more, for a rebuild */
	bool            stop_affects_service, stop_affects_data;
};

/* stop is indexed like the hosts and may be NULL. */
void health_pool_loss_init(struct health_pool_loss *loss, struct health_run *run,
			   const Health__Pool *pool, const bool *stop);
/*
 * Adds those of the ranks that may well serve: one ping was slow, or their server is silent while
 * the pool does not consider them dead. Whoever decides about a stop must count them as down.
 */
void health_doubtful_ranks(struct health_run *run, const Health__Pool *pool,
			   const struct rank_set *ranks, struct rank_set *ret);
void health_pool_loss_fini(struct health_pool_loss *loss);
/* For a pool that does not answer: if it was last seen degraded, the other ranks that are down. */
void health_find_needed_ranks(struct health_run *run, const Health__Pool *pool,
			      struct rank_set *ret);
/* As the pool has them. With a NULL pool, as the system has them now. */
size_t health_domains_of(struct health_run *run, const Health__Pool *pool,
			 const struct rank_set *ranks);
/* The same, but it may stop counting once there are more than `enough`. */
size_t health_domains_up_to(struct health_run *run, const Health__Pool *pool,
			    const struct rank_set *ranks, size_t enough);

/* ---- what a check and the judgement of planned work have in common ---- */

/* Whether more fault domains are down or not yet rebuilt than the pool's rd_fac allows. */
bool health_exceeds_redundancy(const Health__Pool *pool, const struct health_pool_loss *loss);
/* health_judge_erasure() on the facts. It raises a refusal in f, unless that is NULL. */
enum health_erasure_risk health_erasure_risk_of(struct health_run       *run,
						enum health_erasing_step step,
						const Health__Pool      *pool,
						const struct rank_set *ranks, struct fault *f);
/* Whether too few fault domains remain for the pool's default class. *ret is then set. */
bool health_class_is_short(struct health_run *run, const Health__Pool *pool,
			   struct health_class_shortage *ret);
/* The same once these ranks have left, and those being drained. False if it has none of these. */
bool health_class_would_be_short(struct health_run *run, const Health__Pool *pool,
				 const struct rank_set *leaving, struct health_class_shortage *ret);
/* Adds a reason if the pool has any of `ranks`, and too few domains can remain without all of `leaving`. */
void health_check_class_after_removal(struct health_run *run, const Health__Pool *pool,
				      const struct rank_set *ranks, const struct rank_set *leaving);
/* Whether the pool is draining any of the ranks, with engines that then skip their exclusion. */
bool health_drain_blocks_exclusion(struct health_run *run, const Health__Pool *pool,
				   const struct rank_set *ranks);
/* Adds a reason and returns false if the pool is being upgraded. It must have a status. */
bool health_check_upgrade_stop(struct health_run *run, const Health__Pool *pool);
/* For the answers about planned work: a reserved host may go down at any time. */
void health_assume_reserved_down(struct health_run *run);
/* Returns false if the client's host list names a host of another system. */
bool health_check_hostlist(struct health_run *run);
/* Adds a condition for each host with stop[i] set that has state in memory. */
void health_warn_of_memory(struct health_run *run, const bool *stop);
/* NULL if the host's configuration file is not known to prevent a start. */
const Health__ConfigEdit *health_invalid_config(const Health__HostFacts *facts);
struct health_finding     health_describe_config(const Health__Host       *host,
						 const Health__ConfigEdit *edit,
						 char                      summary[HEALTH_TEXT_SIZE]);

struct health_releases;
void              health_find_releases(struct health_run *run, struct health_releases *out);
struct health_fix health_fix_for_mix(bool must_restart);
