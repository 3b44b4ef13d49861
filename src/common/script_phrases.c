/*
 * `ssh -t` and clush give a script a terminal. These are the phrases that upstream's functional tests
 * and its clients match, and those that the manual names for scripts.
 */
#include "common/script_phrases.h"

#include <string.h>

#include "common/der.h"
#include "common/foreign_phrases.h"
#include "common/str.h"

static const char *const phrases[] = {
    FOREIGN_RAFT_UNAVAILABLE,
    FOREIGN_STEP_UP,
    FOREIGN_UNINITIALIZED,
    FOREIGN_EMPTY_GROUP,
    FOREIGN_ADMIN_EXCLUDED,
    FOREIGN_NO_TARGET_RANKS,
    FOREIGN_NO_SERVICE_RANKS,
    FOREIGN_ALL_EXCLUDED,
    FOREIGN_NO_POOL_RANKS,
    FOREIGN_NO_PERMISSION,
    "DAOS I/O Engine instance not started or not responding on dRPC",
    "Invalid parameters",
    "No NVMe devices found",
    "No SCM devices detected",
    "No such file or directory",
    "already exists",
    "already resolved",
    "at least one",
    "connection refused",
    "duplicate MS replica addresses",
    "existing containers",
    "file exists",
    "had errors",
    "invalid MS replica port",
    "invalid action",
    "invalid inconsistency action",
    "invalid label",
    "invalid redun fac value",
    "is too large",
    "is too small",
    "may have taken effect",
    "no entries",
    "no such file or directory",
    "not found",
    "not started",
    "refused the connection",
    "storage format invoked on a running system",
    "storage format required",
    "timed out",
    "unable to contact the DAOS Management Service",
    "unable to find pool service with label",
    "unable to find pool service with uuid",
    "unable to find pool service",
};

/* "DER_NOSPACE(-1007): " and the description of that status. */
static size_t
status_length(const char *text)
{
	const char *number    = text + strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789");
	char        digits[8] = "", status[256];
	uint32_t    code;

	if (!str_starts(number, "(-"))
		return 0;
	number += strlen("(-");
	memcpy(digits, number, MIN(strspn(number, "0123456789"), sizeof(digits) - 1));
	if (str_to_u32(digits, 10, &code) != 0 ||
	    !str_starts(text, der_format(-(int32_t)code, status, sizeof(status))))
		return 0;
	return strlen(status);
}

size_t
script_phrase_length(const char *text)
{
	if (str_starts(text, "DER_"))
		return status_length(text);
	for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
		if (phrases[i][0] == text[0] && str_starts(text, phrases[i]))
			return strlen(phrases[i]);
	return 0;
}
