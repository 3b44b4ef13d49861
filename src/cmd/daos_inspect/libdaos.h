/*
 * The two facts that daos does not print: a pool's rd_fac, and how many pools the system has. They
 * come from the library that daos itself uses, in a process of its own, because its calls can hang.
 */
#pragma once

#include "cli/cli.h"

#define INSP_LIBDAOS "libdaos.so.2"

struct insp_libdaos_args {
	const char *library;
	const char *pool; /* NULL: count the pools */
};

/* The hidden command `ask-libdaos`. Its response is the number. */
int insp_ask_libdaos(struct cli_call *call, void *args, struct cli_error *e);
