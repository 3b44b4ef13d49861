/*
 * A database of upstream's server in this replica's directory: reading it, and converting it. The
 * election of the replica that converts is in takeover_vote.h. All functions block.
 */
#pragma once

#include "server/db/lifecycle.h"
#include "system/ms_recover.h"

struct srv_takeover;
struct sys_db;

/* Set in a converted database until a majority of the replicas has it. */
#define SRV_ATTR_TAKEOVER_PENDING "mgmt.takeover_pending"

/*
 * Reads upstream's database, and keeps upstream's server from opening it. *ret is NULL when there is
 * none to take over. One that lies beside a database of this server is moved to ret_kept->path.
 */
int srv_takeover_new(const char *dir, struct srv_takeover **ret, struct sys_ms_backup *ret_kept,
		     struct fault *f);
struct srv_takeover *srv_takeover_free(struct srv_takeover *t);
void srv_takeover_describe(const struct srv_takeover *t, struct srv_life_directory *ret);
/* Whether db is a converted database that no majority has yet. It does not block. */
bool srv_takeover_is_pending(const struct sys_db *db);
/* summary has 256 bytes. */
int srv_takeover_convert(struct srv_takeover *t, const char *address, const struct srv_vote *vote,
			 struct sys_ms_backup *ret_kept, char *summary, struct fault *f);
