/* Groups come from the user database, not from the process. */
#include "agent/identity_private.h"

#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <string.h>

#include "agent/connection_private.h"
#include "common/principal.h"
#include "security/auth.pb-c.h"

#define BUFFER_MAX_BYTES (16 * MIB) /* a group's entry lists all its members */

typedef VEC(char) entry_buffer;

/* Doubles the buffer after ERANGE. Returns whether to try the lookup again. */
static bool
grow(entry_buffer *buffer, int *error)
{
	if (*error != ERANGE || buffer->cap >= BUFFER_MAX_BYTES)
		return false;
	*error = -vec_reserve(buffer, MAX(buffer->cap * 2, 1024));
	return *error == 0;
}

/* `names` gets the user, the primary group and then the other groups. */
static int
add_name(struct cfg_list *names, const char *name)
{
	_cleanup_(freep) char *principal = principal_from_name(name);

	return principal == NULL ? -ENOMEM : cfg_list_add(names, principal);
}

static int
add_group(struct cfg_list *names, gid_t gid, struct fault *f)
{
	entry_buffer buffer = {0};
	struct group entry, *found = NULL;
	int          error = ERANGE, r;

	while (grow(&buffer, &error))
		error = getgrgid_r(gid, &entry, buffer.v, buffer.cap, &found);
	if (found != NULL)
		r = add_name(names, found->gr_name);
	else if (error == 0)
		r = fault_plain(f, -ENOENT, "gid %u has no name in the group database", gid);
	else
		r = fault_plain(f, -EIO, "cannot look up gid %u: %s", gid, strerror(error));
	vec_fini(&buffer);
	return r;
}

static int
add_groups(struct cfg_list *names, const struct passwd *user, struct fault *f)
{
	VEC(gid_t) ids = {0};
	int n          = 64, r;

	do {
		r = vec_reserve(&ids, MAX((size_t)n, ids.cap + 1));
		n = (int)ids.cap;
	} while (r == 0 && getgrouplist(user->pw_name, user->pw_gid, ids.v, &n) < 0);
	for (int i = 0; r == 0 && i < n; i++)
		r = add_group(names, ids.v[i], f);
	vec_fini(&ids);
	return r;
}

static int
add_mapped(struct cfg_list *names, const struct cfg_agent *cfg, uid_t uid, struct fault *f)
{
	const struct cfg_mapped_user *entry = cfg_agent_mapped_user(cfg, uid);
	int                           r;

	if (entry == NULL)
		return fault_plain(
		    f, -ENOENT,
		    "uid %u has no name; " MARK_FIX
		    "add it to the user database or to credential_config.client_user_map",
		    uid);
	r = add_name(names, entry->user);
	if (r == 0)
		r = add_name(names, entry->group);
	for (size_t i = 0; r == 0 && i < entry->groups.n; i++)
		r = add_name(names, entry->groups.v[i]);
	return r;
}

static int
add_known(struct cfg_list *names, const struct passwd *user, gid_t gid, struct fault *f)
{
	int r = add_name(names, user->pw_name);

	if (r == 0)
		r = add_group(names, gid, f);
	return r < 0 ? r : add_groups(names, user, f);
}

static int
find_names(struct cfg_list *names, const struct cfg_agent *cfg, uid_t uid, gid_t gid,
	   struct fault *f)
{
	entry_buffer  buffer = {0};
	struct passwd entry, *found = NULL;
	int           error = ERANGE, r;

	while (grow(&buffer, &error))
		error = getpwuid_r(uid, &entry, buffer.v, buffer.cap, &found);
	if (found != NULL)
		r = add_known(names, found, gid, f);
	else if (error == 0 ||
		 error == ENOENT) /* an outage must not turn a user into the default */
		r = add_mapped(names, cfg, uid, f);
	else
		r = fault_plain(f, -EIO, "cannot look up uid %u: %s", uid, strerror(error));
	vec_fini(&buffer);
	return r;
}

int
agent_identity_pack(const struct cfg_agent *cfg, uid_t uid, gid_t gid, const char *context,
		    struct drpc_blob **ret, struct fault *f)
{
	_cleanup_(cfg_list_fini) struct cfg_list names    = {0};
	Auth__Sys                                identity = AUTH__SYS__INIT;
	char                                     machine[HOST_NAME_MAX + 1];
	int                                      r = find_names(&names, cfg, uid, gid, f);

	if (r < 0 || names.n < 2)
		return r;
	agent_machine_name(machine, sizeof(machine));
	identity.machinename = machine;
	identity.user        = names.v[0];
	identity.group       = names.v[1];
	identity.groups      = names.v + 2;
	identity.n_groups    = names.n - 2;
	identity.secctx      = (char *)context;
	*ret                 = drpc_blob_pack(&identity.base);
	return *ret == NULL ? -ENOMEM : 0;
}
