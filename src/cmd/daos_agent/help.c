/* The help of daos_agent and its commands. */
#include "help.h"

static const struct cli_page pages[] = {
    {.path        = "",
     .description = "To test a client host, check its configuration and then its connection to the "
		    "servers.",
     .examples    = "daos_agent config check\n"
		    "daos_agent server-version"},

    {.heading = "Run the agent"},
    {.path = "start",
     .description =
	 "Runs in the foreground; normally `systemctl start daos_agent` does that for you.\n"
	 "Stopping the agent closes the pool handles of all processes on this host, unless "
	 "disable_auto_evict is set. `systemctl restart daos_agent` keeps them.",
     .examples = "daos_agent start --config-path /etc/daos/daos_agent.yml"},
    {.path        = "config",
     .description = "Most hosts need only access_points in daos_agent.yml: the replicas of the "
		    "management service.",
     .examples    = "daos_agent config check"},
    {.path = "config check",
     .description =
	 "Checks the file and the certificates, and exits with 1 if there is an error. It "
	 "contacts no server. Run it as the agent's user, who must be able to read the key.",
     .examples = "daos_agent config check"},
    {.path        = "config sample",
     .description = "The output is a commented daos_agent.yml.",
     .examples    = "daos_agent config sample"},
    {.path = "bundle",
     .description =
	 "A bundle is one file with the certificates, the key and the configuration of a "
	 "role. `daos_server bundle create` makes the bundles.",
     .examples = "daos_agent bundle install --start client.bundle"},
    {.path = "bundle install",
     .description =
	 "Writes daos_agent.yml, the certificates and the key to /etc/daos. If an existing "
	 "file differs, nothing is written unless you give --force, which saves that file as "
	 "FILE.old-N. A running agent is never restarted.",
     .examples = "daos_agent bundle install --dry-run client.bundle\n"
		 "daos_agent bundle install --start client.bundle"},

    {.heading = "Diagnose"},
    {.path        = "server-version",
     .description = "Asks the management service, so it also tests this host's access_points and "
		    "certificates. It needs no running agent.",
     .examples    = "daos_agent server-version"},
    {.path = "dump-attachinfo",
     .description =
	 "Asks the management service for the attach information, which a client needs to "
	 "reach the engines. It needs no running agent.",
     .examples = "daos_agent dump-attachinfo"},
    {.path        = "net-scan",
     .description = "Lists the interfaces by NUMA node and provider. A client needs one with the "
		    "provider that the servers use.",
     .examples    = "daos_agent net-scan --provider ofi+tcp"},
    {.path        = "dump-topology",
     .description = "The agent prefers to give each client an interface of its own NUMA node.",
     .examples    = "daos_agent dump-topology"},
    {.path        = "support",
     .description = "For the servers' logs, use `dmg support collect-log`.",
     .examples    = "daos_agent support collect-log --archive"},
    {.path        = "support collect-log",
     .description = "Copies the logs, the configuration and the output of system commands into a "
		    "directory. Review the files before you send them to anyone.",
     .examples    = "daos_agent support collect-log --target-folder /tmp/daos-support --archive"},
    {.path        = "version",
     .description = "Prints the DAOS version that the installed program implements.",
     .examples    = "daos_agent version --build"},
    {.path        = "manpage",
     .description = "The page has the same text as the help.",
     .examples    = "daos_agent manpage"},
    {0},
};

const struct cli_page *const da_help[] = {pages, NULL};
