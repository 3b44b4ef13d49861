/*
 * The user who started the helper, and switching between that user's rights and root's.
 */
#pragma once

#include <sys/types.h>

/* The server names its configuration file to the helper in this variable. */
#define PBIN_CONFIG_ENV "DAOS_HELPER_SERVER_CONFIG"
/* Set if the caller lays messages out: faults then keep their marks and their actions. */
#define PBIN_MARKS_ENV "DAOS_HELPER_MARKS"

struct pbin_user {
	uid_t       uid; /* the real ids at start, never those of a request */
	gid_t       gid;
	const char *config; /* value of PBIN_CONFIG_ENV, not yet trusted; may be NULL */
};

/*
 * These set the effective ids of the whole process, and abort it if they cannot. The real user id
 * stays 0, so the user can neither signal nor trace the helper.
 */
void pbin_act_as_user(const struct pbin_user *user);
void pbin_act_as_root(void);
