/* Whether each engine still has the storage that it needs. One thread at a time may use a watch. */
#pragma once

#include "common/uuid.h"
#include "harness/harness.h"
#include "server/host/state_paths.h"

/* The error of a path that leads to other storage than its engine started on, or to none. */
#define SRV_STORAGE_REPLACED (-ENOMEDIUM)

struct srv_storage_watch;
struct stor_host;

struct srv_engine_storage {
	/* The question. */
	uint32_t    rank; /* DAOS_RANK_NIL: the engine is not examined */
	pid_t       pid;  /* 0: it is not ready */
	struct uuid uuid;
	/* The answer: the first path that has failed. */
	int  error;     /* 0, -EROFS, -EIO or SRV_STORAGE_REPLACED */
	char path[400]; /* with its key */
};

struct srv_storage_check {
	struct srv_engine_storage engines[HAR_INSTANCES_MAX];
	bool                      is_database_replaced;
};

/* Both are borrowed. */
int srv_storage_watch_new(const struct cfg_server *cfg, const struct stor_host *storage,
			  struct srv_storage_watch **ret);
struct srv_storage_watch *srv_storage_watch_free(struct srv_storage_watch *w);
/* It blocks. */
void srv_storage_watch_check(struct srv_storage_watch *w, struct srv_storage_check *check);
