/*
 * Runs programs that print the JSON envelope of the DAOS commands: a few at once, each with a
 * deadline. While a runner exists, SIGINT and SIGTERM only end its programs.
 */
#pragma once

#include <jansson.h>

#include "common/util.h"

/* Each program connects to a pool, and that involves all of the pool's engines. */
#define INSP_RUNNING_MAX 4

/* All of it is borrowed. */
struct insp_reply {
	const char *error;    /* NULL only if the program has succeeded and printed an envelope */
	json_t     *response; /* may be JSON's null */
};
typedef void (*insp_reply_cb)(const struct insp_reply *reply, void *arg);
/* `item` is borrowed, and NULL if the line is no JSON. */
typedef void (*insp_item_cb)(json_t *item, void *arg);

struct insp_runner;

int                 insp_runner_new(uint64_t timeout_ms, struct insp_runner **ret);
struct insp_runner *insp_runner_free(struct insp_runner *r);

/*
 * Waits for its turn, and starts argv[0], which errors call `name`. `cb` runs once, at the latest in
 * insp_runner_finish(), but never after a signal. With `on_item`, the program prints a JSON array in a
 * line for each answer before its envelope. Each renews the deadline, and SIGTERM asks it to end.
 */
void insp_runner_start(struct insp_runner *r, const char *name, const char *const *argv,
		       insp_item_cb on_item, insp_reply_cb cb, void *arg);
/* Waits until no program runs. */
void insp_runner_finish(struct insp_runner *r);
/* The signal that has ended the work, or 0. */
int insp_runner_signal(const struct insp_runner *r);
