/* The help of daos_kv and its commands. */
#include "help.h"

static const struct cli_page pages[] = {
    {.path = "",
     .description =
	 "A pool holds containers, and a container holds values under keys. Each value has "
	 "one copy. An administrator creates pools with `dmg pool create`.\n"
	 "daos_kv gets your identity from the daos_agent of this host, unless you give "
	 "--config-path or set DAOS_KV_CONFIG. It does not work with upstream's engine.",
     .examples = "daos_kv cont create tank notes\n"
		 "daos_kv put tank notes greeting --value hello\n"
		 "daos_kv get tank notes greeting"},

    {.heading = "Values"},
    {.path = "put",
     .description =
	 "If the key has a value already, that value is lost. A key has at most 480 bytes, "
	 "and a value at most 1 GiB.",
     .examples = "daos_kv put tank notes greeting --value hello\n"
		 "daos_kv put tank notes report report.pdf"},
    {.path = "get",
     .description =
	 "Verifies the value's checksum. An existing file is overwritten. With --json, you "
	 "must name a file.",
     .examples = "daos_kv get tank notes greeting\n"
		 "daos_kv get tank notes report copy.pdf"},
    {.path = "list",
     .description =
	 "Prints each key and the size of its value in bytes. Special characters are escaped, "
	 "so scripts should use --json.",
     .examples = "daos_kv list tank notes"},
    {.path = "delete",
     .description =
	 "The value is lost for good, and the command does not ask. It fails if the key does "
	 "not exist.",
     .examples = "daos_kv delete tank notes greeting"},

    {.heading = "Containers"},
    {.path = "cont",
     .description =
	 "A container is a set of keys and values in a pool, with its own owner. Commands "
	 "take its label or its UUID.",
     .examples = "daos_kv cont list tank"},
    {.path        = "cont list",
     .description = "Prints the UUID and the label of each container in the pool.",
     .examples    = "daos_kv cont list tank"},
    {.path = "cont create",
     .description =
	 "Prints the new container's UUID. It belongs to you, and your primary group can read "
	 "and write it too. You need the permissions rc or rw in the pool's ACL.",
     .examples = "daos_kv cont create tank notes"},
    {.path        = "cont destroy",
     .description = "All its values are lost for good, and the command does not ask. It refuses a "
		    "container that a program has open, unless you give --force.",
     .examples    = "# See what would be lost first\n"
		    "daos_kv list tank scratch\n"
		    "daos_kv cont destroy tank scratch"},

    {.heading = "This program"},
    {.path        = "version",
     .description = "Prints the DAOS version that daos_kv implements. It contacts no agent and no "
		    "server.",
     .examples    = "daos_kv version --build"},
    {.path        = "manpage",
     .description = "The page has the same text as the help.",
     .examples    = "daos_kv manpage"},
    {0},
};

const struct cli_page *const kv_help[] = {pages, NULL};
