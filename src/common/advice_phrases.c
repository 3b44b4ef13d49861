#include "common/advice.h"

#include "common/str.h"

#define ADVICE_CONDITION (1U << 8)
#define ADVICE_NEVER     (1U << 9)

/* Of two phrases that begin at the same place, the earlier row counts. */
static const struct action {
	const char *phrase;
	unsigned    needs;
} actions[] = {
    {"dmg storage format --wait", ADVICE_CONDITION | ADVICE_NO_SYSTEM},
    {"dmg storage format", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"format the ", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"format it", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"format with ", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"--discard-database", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"erase the system", 0},
    {"erase the ", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg pool destroy", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE | ADVICE_ALL_RANKS},
    {"delete the directory", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"daos_server ms restore", ADVICE_CONDITION | ADVICE_NO_COPY},
    {"daos_server ms recover", ADVICE_CONDITION | ADVICE_A_COPY},
    {"daos_server forget-system", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg system set-uuid", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg system exclude", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg pool exclude", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg system remove", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg system replica remove", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"--force --ranks", ADVICE_CONDITION | ADVICE_CURRENT_DATABASE},
    {"dmg pool reintegrate", ADVICE_CURRENT_DATABASE},
    {"dmg system reintegrate", ADVICE_CURRENT_DATABASE},
    {"dmg system replica add", ADVICE_CURRENT_DATABASE},
    {"set mgmt_svc_replicas", ADVICE_CURRENT_DATABASE},
    {"update mgmt_svc_replicas", ADVICE_CURRENT_DATABASE},
    {"from mgmt_svc_replicas", ADVICE_CURRENT_DATABASE},
    {"systemctl restart", ADVICE_NEVER}, /* use HEALTH_FIX_RESTART */
    {"systemctl stop", ADVICE_NEVER},
};

static const char *
what_to_check(unsigned unknown)
{
	if ((unknown & ADVICE_CURRENT_DATABASE) != 0)
		return "further steps must wait until one leader serves the database that all "
		       "hosts "
		       "follow: see dmg system replica list, and the errors of dmg system health";
	if ((unknown & ADVICE_ALL_RANKS) != 0)
		return "bring back or retire the ranks that are down, then run dmg system health "
		       "again";
	if ((unknown & ADVICE_NO_SYSTEM) != 0)
		return "start daos_server on all hosts of the host list, since one may belong to a "
		       "system; then run dmg system health again";
	if ((unknown & (ADVICE_NO_COPY | ADVICE_A_COPY)) != 0)
		return "any replica may still have the database, so all must answer first; see dmg "
		       "system replica list";
	return "see docs/troubleshooting.md";
}

/* Returns the first phrase that needs more than is known, and what it lacks; NULL: there is none. */
static const char *
find_unsafe(const char *fix, unsigned known, unsigned *ret_unknown)
{
	for (const char *at = fix; *at != '\0'; at++) {
		if (at != fix && at[-1] != ' ' && at[-1] != '(')
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
			if (*at != actions[i].phrase[0] || !str_starts(at, actions[i].phrase))
				continue;
			*ret_unknown = actions[i].needs & ~known;
			if (*ret_unknown != 0)
				return at;
			break;
		}
	}
	return NULL;
}

const char *
advice_objection(const char *text, unsigned known, size_t *ret_kept)
{
	unsigned    unknown = 0;
	const char *unsafe  = find_unsafe(text, known | ADVICE_CONDITION, &unknown);

	if (unsafe == NULL)
		return NULL;
	*ret_kept = 0;
	for (const char *at = text; at < unsafe; at++)
		if (at[0] == '.' && at[1] == ' ')
			*ret_kept = (size_t)(at - text);
	return what_to_check(unknown);
}
