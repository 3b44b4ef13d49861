/*
 * Tables of causes, which are tried in order. The first row that matches counts, because an error can
 * quote another.
 */
#include "common/error_cause.h"

#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/fault.h"
#include "common/foreign_phrases.h"
#include "common/str.h"
#include "common/unknown_space.h"

#define NOT_PERMITTED "not-permitted"
#define POOL_BUSY     "pool-busy"
#define POOL_WAITING  CAUSE_POOL_WAITING
#define UNAVAILABLE   "unavailable"

/* A rule has one or two phrases, a fault code or a status. */
struct rule {
	const char *cause;
	const char *phrase, *second_phrase;
	uint32_t    fault_code;
	int32_t     daos_status;
	bool        needs_pools;
};

/* Such an error has the status of the rebuild or upgrade, not of a request. */
static const struct rule rebuild_rules[] = {
    {"rebuild-timeout", .phrase = CAUSE_TEXT_REBUILD_TIMEOUT},
    {"rebuild-stopped", .phrase = CAUSE_TEXT_REBUILD_STOPPED},
    {"rebuild-failed", .phrase = CAUSE_TEXT_REBUILD_FAILED},
    {"upgrade-timeout", .phrase = CAUSE_TEXT_UPGRADE_TIMEOUT},
    {"upgrade-failed", .phrase = CAUSE_TEXT_UPGRADE_FAILED},
};

static const struct rule specific_rules[] = {
    {"no-quorum", .phrase = CAUSE_TEXT_NO_QUORUM},
    {"no-quorum", .phrase = CAUSE_TEXT_NO_LEADER},
    {NOT_PERMITTED, .phrase = FOREIGN_NO_PERMISSION},
    {NOT_PERMITTED, .phrase = CAUSE_TEXT_LIMITED},
    {NOT_PERMITTED, .phrase = FOREIGN_ROLE_MISMATCH},
    {NOT_PERMITTED, .phrase = FOREIGN_TLS_OWN_REVOKED},
    {NOT_PERMITTED, .phrase = "code = PermissionDenied "},
    {NOT_PERMITTED, .phrase = "code = Unauthenticated "},
    {NOT_PERMITTED, .daos_status = -DER_NO_PERM},
    {CAUSE_NO_SUCH_POOL, .phrase = FOREIGN_NO_SUCH_LABEL},
    {CAUSE_NO_SUCH_POOL, .phrase = FOREIGN_NO_SUCH_UUID},
    {CAUSE_NOT_SAFE, .phrase = CAUSE_TEXT_MIXED},
    {CAUSE_NOT_SAFE, .phrase = CAUSE_TEXT_UNCORRECTED},
    {CAUSE_NOT_SAFE, .phrase = CAUSE_TEXT_ONLY_COPY},
    {CAUSE_NOT_SAFE, .phrase = CAUSE_TEXT_FURTHER_RANK},
    {UNAVAILABLE, .phrase = CAUSE_TEXT_RELEASE_UNKNOWN},
    {"label-in-use", .fault_code = FAULT_SERVER_POOL_DUPLICATE_LABEL},
    {"engine-reformatted", .phrase = CAUSE_TEXT_REFORMATTED},
    {"pool-not-empty", .fault_code = FAULT_SERVER_POOL_HAS_CONTAINERS},
    {CAUSE_NO_SPACE, .daos_status = -DER_NOSPACE},
    {CAUSE_NO_SPACE, .phrase = CAUSE_TEXT_NO_SCM},
    {"too-many-creations", .phrase = CAUSE_TEXT_QUEUE_FULL},
    {POOL_BUSY, .fault_code = FAULT_SYSTEM_POOL_LOCKED},
    {POOL_BUSY, .daos_status = -DER_BUSY, .needs_pools = true},
    {POOL_WAITING, .phrase = CAUSE_TEXT_HELD},
    {POOL_WAITING, .phrase = UNKNOWN_SPACE_TEXT},
    {POOL_WAITING, .phrase = FOREIGN_NO_SERVICE_RANKS},
    {POOL_WAITING, .daos_status = -DER_NO_SERVICE, .needs_pools = true},
    {POOL_WAITING, .phrase = CAUSE_TEXT_NO_ENGINE, .needs_pools = true},
    {POOL_WAITING, CAUSE_TEXT_TIMED_OUT, CAUSE_TEXT_SERVER_ABSENT, .needs_pools = true},
    {POOL_WAITING, CAUSE_TEXT_TIMED_OUT, CAUSE_TEXT_RANK_ABSENT, .needs_pools = true},
    {POOL_WAITING, CAUSE_TEXT_TIMED_OUT, CAUSE_TEXT_RANKS_ABSENT, .needs_pools = true},
};

/* These come last, because most only say how a request has ended. The text may go on to say why. */
static const struct rule general_rules[] = {
    {CAUSE_TIMED_OUT, .fault_code = FAULT_CLIENT_RPC_TIMEOUT},
    {CAUSE_TIMED_OUT, .daos_status = -DER_TIMEDOUT},
    {CAUSE_UNREACHABLE, .fault_code = FAULT_CLIENT_CONNECTION_NO_ROUTE},
    {CAUSE_UNREACHABLE, .fault_code = FAULT_CLIENT_CONNECTION_REFUSED},
    {CAUSE_UNREACHABLE, .fault_code = FAULT_CLIENT_CONNECTION_CLOSED},
    {CAUSE_UNREACHABLE, .fault_code = FAULT_CLIENT_CONNECTION_TIMED_OUT},
    {UNAVAILABLE, .fault_code = FAULT_SERVER_HARNESS_NOT_STARTED},
    {UNAVAILABLE, .fault_code = FAULT_SERVER_DATA_PLANE_NOT_STARTED},
    {UNAVAILABLE, .daos_status = -DER_AGAIN},
    {UNAVAILABLE, .daos_status = -DER_UNREACH},
    {UNAVAILABLE, .daos_status = -DER_GRPVER},
    {UNAVAILABLE, .daos_status = -DER_OOG},
    {UNAVAILABLE, .daos_status = -DER_EXCLUDED},
    {UNAVAILABLE, .daos_status = -DER_HG},
    {UNAVAILABLE, .daos_status = -DER_NOTLEADER},
    {UNAVAILABLE, .phrase = FOREIGN_RAFT_UNAVAILABLE},
    {UNAVAILABLE, .phrase = FOREIGN_STEP_UP},
    {UNAVAILABLE, .phrase = FOREIGN_LEADERSHIP_LOST},
    {UNAVAILABLE, .phrase = CAUSE_TEXT_POOL_SILENT},
    {POOL_WAITING, .phrase = FOREIGN_NO_TARGET_RANKS},
    {POOL_WAITING, .phrase = CAUSE_TEXT_RESERVED},
};

/* What is looked at. Without a text, no phrase matches. */
struct evidence {
	uint32_t    fault_code;
	int32_t     daos_status;
	const char *text;
	bool        has_codes_in_text; /* they count, too */
	bool        is_about_pools;
};

static bool
has_phrase(const struct evidence *e, const char *phrase)
{
	return e->text != NULL && strstr(e->text, phrase) != NULL;
}

static bool
matches(const struct rule *rule, const struct evidence *e)
{
	char quoted[48];

	if (rule->needs_pools && !e->is_about_pools)
		return false;
	if (rule->phrase != NULL)
		return has_phrase(e, rule->phrase) &&
		       (rule->second_phrase == NULL || has_phrase(e, rule->second_phrase));
	if (rule->fault_code != 0 ? rule->fault_code == e->fault_code
				  : rule->daos_status == e->daos_status)
		return true;
	if (rule->fault_code != 0)
		(void)snprintf(quoted, sizeof(quoted),
			       ": code = %u description = ", rule->fault_code);
	else /* upstream's server words the description behind the number differently */
		(void)snprintf(quoted, sizeof(quoted), "(%d): ", rule->daos_status);
	return e->has_codes_in_text && has_phrase(e, quoted);
}

static const char *
find(const struct rule *rules, size_t n, const struct evidence *e)
{
	for (size_t i = 0; i < n; i++)
		if (matches(&rules[i], e))
			return rules[i].cause;
	return NULL;
}

#define FIND(rules, e) find(rules, ARRAY_SIZE(rules), e)

const char *
error_cause_of_coded(uint32_t fault_code, int32_t daos_status, const char *text,
		     bool is_about_pools)
{
	const struct evidence codes = {fault_code, daos_status, .is_about_pools = is_about_pools};
	struct evidence       all   = codes;

	all.text = text;
	/* A timeout quotes the last failure. Other errors with a code may quote what a user typed. */
	all.has_codes_in_text =
	    fault_code == FAULT_CLIENT_RPC_TIMEOUT || (fault_code == 0 && daos_status == 0);
	return FIND(rebuild_rules, &all)
		   ?: FIND(specific_rules, &codes)
			  ?: FIND(specific_rules, &all) ?: FIND(general_rules, &all);
}

const char *
error_cause_of(const char *text, bool is_about_pools)
{
	return error_cause_of_coded(0, 0, text, is_about_pools);
}

void
error_causes_add(struct error_causes *causes, const char *cause)
{
	causes->common  = !causes->has_any || str_eq(causes->common, cause) ? cause : NULL;
	causes->has_any = true;
}
