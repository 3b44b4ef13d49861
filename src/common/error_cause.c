/* One table of causes. The first row that matches counts, because an error can quote another. */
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
#define POOL_WAITING  "pool-waiting-for-host"

/* Each condition that is set must hold. */
struct rule {
	const char *cause;
	const char *phrase, *second_phrase;
	uint32_t    fault_code;
	int32_t     daos_status;
	bool        needs_pools;
};

static const struct rule rules[] = {
    {"rebuild-timeout", .phrase = CAUSE_TEXT_REBUILD_TIMEOUT},
    {"rebuild-stopped", .phrase = CAUSE_TEXT_REBUILD_STOPPED},
    {"rebuild-failed", .phrase = CAUSE_TEXT_REBUILD_FAILED},
    {"no-quorum", .phrase = CAUSE_TEXT_NO_QUORUM},
    {"no-quorum", .phrase = CAUSE_TEXT_NO_LEADER},
    {NOT_PERMITTED, .phrase = FOREIGN_NO_PERMISSION},
    {NOT_PERMITTED, .phrase = CAUSE_TEXT_LIMITED},
    {NOT_PERMITTED, .phrase = FOREIGN_ROLE_MISMATCH},
    {NOT_PERMITTED, .phrase = FOREIGN_TLS_OWN_REVOKED},
    {NOT_PERMITTED, .phrase = "code = PermissionDenied "},
    {NOT_PERMITTED, .phrase = "code = Unauthenticated "},
    {NOT_PERMITTED, .daos_status = -DER_NO_PERM},
    {"no-such-pool", .phrase = FOREIGN_NO_SUCH_LABEL},
    {"no-such-pool", .phrase = FOREIGN_NO_SUCH_UUID},
    {"label-in-use", .fault_code = FAULT_SERVER_POOL_DUPLICATE_LABEL},
    {"pool-not-empty", .fault_code = FAULT_SERVER_POOL_HAS_CONTAINERS},
    {"no-space", .daos_status = -DER_NOSPACE},
    {"no-space", .phrase = CAUSE_TEXT_NO_SCM},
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

static bool
has_phrase(const char *text, const char *phrase)
{
	return phrase == NULL || strstr(text, phrase) != NULL;
}

static bool
matches(const struct rule *rule, const char *text)
{
	char fault[48], status[32];

	(void)snprintf(fault, sizeof(fault), ": code = %u description = ", rule->fault_code);
	/* Upstream's server words the description behind the number differently. */
	(void)snprintf(status, sizeof(status), "(%d): ", rule->daos_status);
	return has_phrase(text, rule->phrase) && has_phrase(text, rule->second_phrase) &&
	       has_phrase(text, rule->fault_code != 0 ? fault : NULL) &&
	       has_phrase(text, rule->daos_status != 0 ? status : NULL);
}

const char *
error_cause_of(const char *text, bool is_about_pools)
{
	for (size_t i = 0; text != NULL && i < ARRAY_SIZE(rules); i++)
		if ((is_about_pools || !rules[i].needs_pools) && matches(&rules[i], text))
			return rules[i].cause;
	return NULL;
}

void
error_causes_add(struct error_causes *causes, const char *cause)
{
	causes->common  = !causes->has_any || str_eq(causes->common, cause) ? cause : NULL;
	causes->has_any = true;
}
