/* The help of daos_inspect and its commands. */
#include "help.h"

static const struct cli_page pages[] = {
    {.path = "",
     .description =
	 "Run it on a client, as a user whom the containers admit. It needs upstream's "
	 "daos in PATH and its libdaos, and works with any agent and server. It changes nothing.",
     .examples = "daos_inspect containers"},
    {.path = "containers",
     .description =
	 "The servers cannot see containers. So run this before you exclude a rank, and again "
	 "when the pool has excluded it, before any reintegration.\n"
	 "A container is closed if its status is UNCLEAN. It is less redundant if its rd_fac is "
	 "below its pool's, or if it has rd_lvl rank, which lets one host have all copies. It is "
	 "unchecked if it cannot be opened; root has no special rights.\n"
	 "The exit status is 2 if a container is closed. Otherwise it is 1 if a pool or a "
	 "container is unchecked, 3 if a container is less redundant, and 0 if all is well.",
     .examples = "daos_inspect containers\n"
		 "daos_inspect --json containers tank"},
    {.path        = "version",
     .description = "Prints the DAOS version that the installed program implements.",
     .examples    = "daos_inspect version --build"},
    {.path        = "ask-libdaos",
     .description = "`daos_inspect containers` runs this to ask libdaos.",
     .examples    = "daos_inspect --json ask-libdaos libdaos.so.2 tank"},
    {.path        = "manpage",
     .description = "The page has the same text as the help.",
     .examples    = "daos_inspect manpage"},
    {0},
};

const struct cli_page *const insp_help[] = {pages, NULL};
