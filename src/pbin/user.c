/*
 * Switches the effective ids. The supplementary groups are the user's throughout: a set-user-id
 * program inherits them.
 */
#include "pbin/user.h"

#include <stdlib.h>
#include <unistd.h>

void
pbin_act_as_user(const struct pbin_user *user)
{
	if (setegid(user->gid) != 0 || seteuid(user->uid) != 0)
		abort();
}

void
pbin_act_as_root(void)
{
	if (seteuid(0) != 0 || setegid(0) != 0)
		abort();
}
