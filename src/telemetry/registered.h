/*
 * Metrics of client processes. A client names its own segment, so every function here touches only
 * segments that the given user created, linked ones included.
 */
#pragma once

#include <sys/types.h>

#include "telemetry/telemetry.h"

struct tm_client {
	key_t       key;
	uid_t       uid;
	pid_t       pid;
	const char *jobid; /* UTF-8 */
};

struct tm_budget {
	size_t nodes; /* to read */
	size_t bytes; /* of text to keep; the last metric may exceed it */
};

/*
 * Adds a client's metrics as `client_*` with the labels jobid, pid and tid, and takes their cost from
 * *budget. -E2BIG: it is used up. Other errors: -ENOENT, -EACCES, -EBADMSG, -ENOMEM.
 */
int tm_scrape_add_client(struct tm_scrape *s, const struct tm_client *client,
			 struct tm_budget *budget);
/* Walks a client's segment, with a budget of nodes and the errors of tm_scrape_add_client(). */
int tm_client_walk(const struct tm_client *client, size_t *budget, tm_sample_cb cb, void *arg);
/* Removes a client's segment and its children. A missing segment is success. */
int tm_client_remove(const struct tm_client *client);
