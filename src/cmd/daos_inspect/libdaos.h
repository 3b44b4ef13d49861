/*
 * Asks the library that daos itself uses: for the two facts that daos does not print, and for the
 * properties of many containers through one connection. A process of its own does that, because the
 * calls can hang.
 */
#pragma once

#include "cli/cli.h"

#define INSP_LIBDAOS "libdaos.so.2"

/* Values of the libdaos ABI. */
enum { INSP_STATUS_HEALTHY, INSP_STATUS_UNCLEAN };
enum { INSP_LEVEL_RANK = 1, INSP_LEVEL_NODE };

struct insp_libdaos_args {
	const char      *library;
	const char      *pool; /* NULL: count the pools */
	struct cli_words containers;
};

/*
 * The hidden command `ask-libdaos`. Its response is the number of pools, or a pool's rd_fac. With
 * containers, it first prints a line `[DAOS STATUS, STATUS, RD_FAC, RD_LVL]` for each, until SIGTERM.
 */
int insp_ask_libdaos(struct cli_call *call, void *args, struct cli_error *e);
