/* The help of dmg itself and of its smaller groups of commands. */
#include "help.h"

static const struct cli_page pages[] = {
    {.path = "",
     .description =
	 "Start with `dmg system health`: it lists what is wrong and how to fix it. Add "
	 "--help to any command for its description and examples.\n"
	 "A system consists of hosts that each run daos_server and its engines. An engine's "
	 "number in the system is its rank. A pool is storage that is allocated on a set of "
	 "ranks, and holds the users' containers. docs/concepts.md has the other terms.",
     .examples = "# Is anything wrong?\n"
		 "dmg system health\n"
		 "# What happened in the last day?\n"
		 "dmg system events --since 1d\n"
		 "# How full are the pools?\n"
		 "dmg pool list"},

    {.heading = "Daily work"},
    {.path        = "system",
     .description = "Start with `dmg system health`. To reboot or repair a host, use `dmg system "
		    "maintenance`, not `dmg system stop`.\n"
		    "Ranks are written as in 0-3,7, and hosts as in 'node[1-3],other'.",
     .examples    = "dmg system health\n"
		    "dmg system query --verbose"},
    {.path = "pool",
     .description =
	 "A pool is storage that is allocated on a set of ranks. It holds containers, and has "
	 "its own access control list (ACL) and properties. Commands take a pool's label or "
	 "its UUID.",
     .examples = "dmg pool list\n"
		 "dmg pool query tank"},
    {.path = "storage",
     .description =
	 "These commands ask the hosts directly: those in hostlist of the configuration file, "
	 "or those that -l names.",
     .examples = "dmg storage query usage"},
    {.path = "console",
     .description =
	 "The page shows health, ranks, pools, devices, capacity and events. The command "
	 "listens on 127.0.0.1 only, and prints a link that signs in one browser tab. Press "
	 "Enter for a further link, and Ctrl-C to stop.",
     .examples = "dmg console\n"
		 "# Use a fixed port, to forward it with ssh -L\n"
		 "dmg console --port 8421"},
    {.path = "container",
     .description =
	 "dmg only changes owners. Users create and list containers with upstream's `daos "
	 "container`, or with `daos_kv cont` if the system runs the embedded engine.",
     .examples = "dmg container set-owner tank results --user alice@"},
    {.path = "container set-owner",
     .description =
	 "Give --user, --group or both. The OWNER@ and GROUP@ entries of the container's ACL "
	 "then apply to the new owners, so the former ones can lose their access.",
     .examples = "dmg container set-owner tank results --user alice@ --group physics@"},

    {.heading = "Set up"},
    {.path = "bundle",
     .description =
	 "A bundle is one file with the certificates, the key and the configuration of a "
	 "role. `daos_server bundle create` makes the bundles.",
     .examples = "dmg bundle install admin.bundle"},
    {.path = "bundle install",
     .description =
	 "Writes daos_control.yml, the certificates and the key to /etc/daos. If an existing "
	 "file differs, nothing is written unless you give --force, which saves that file as "
	 "FILE.old-N.",
     .examples = "dmg bundle install --dry-run admin.bundle\n"
		 "dmg bundle install admin.bundle"},
    {.path        = "config",
     .description = "To check a file or to list all keys, run `daos_server config` on a server.",
     .examples    = "dmg config generate --ms-replicas node1,node2,node3"},
    {.path = "config generate",
     .description =
	 "Scans the hosts and prints a daos_server.yml that fits them. They must have the "
	 "same hardware, and their servers must run; a configuration without engines is "
	 "enough for that. Hosts without persistent memory need --use-tmpfs-scm, and "
	 "--control-metadata-path so that their pools survive a reboot.\n"
	 "The result can list a system disk. Remove it from bdev_list before you format.",
     .examples = "dmg config generate --ms-replicas node1,node2,node3 --net-class ethernet"},
    {.path        = "network",
     .description = "The fabric is the network that carries the I/O between engines and clients.",
     .examples    = "dmg network scan"},
    {.path        = "network scan",
     .description = "Lists the interfaces of each host by NUMA node and provider. Use it to choose "
		    "provider and fabric_iface in daos_server.yml.",
     .examples    = "dmg network scan --provider all"},

    {.heading = "Diagnose"},
    {.path        = "telemetry",
     .description = "A server exports metrics only if its daos_server.yml sets telemetry_port.",
     .examples    = "dmg telemetry metrics list --host node1"},
    {.path        = "telemetry metrics",
     .description = "These commands read the telemetry_port of one host over plain HTTP.",
     .examples    = "dmg telemetry metrics list --host node1"},
    {.path        = "telemetry metrics list",
     .description = "Shows the name, type and description of each metric that one host exports.",
     .examples    = "dmg telemetry metrics list --host node1"},
    {.path        = "telemetry metrics query",
     .description = "Shows the current values of all metrics of one host, or of the named ones.",
     .examples    = "dmg telemetry metrics query --host node1 --metrics daos_system_ranks"},
    {.path        = "telemetry config",
     .description = "Writes ~/.prometheus.yml, with a job that reads port 9191 of every host in "
		    "hostlist. An earlier file is kept with the suffix .old. Prometheus must be "
		    "installed already, and is not started.",
     .examples    = "dmg telemetry config --install-dir /opt/prometheus"},
    {.path        = "server",
     .description = "The settings last until the engines restart. To keep one, put it into "
		    "daos_server.yml.",
     .examples    = "dmg server set-logmasks --masks INFO"},
    {.path = "server set-logmasks",
     .description =
	 "The change takes effect at once, and lasts until the engine restarts. Each setting "
	 "that you leave out returns to its configured value.",
     .examples = "# Log in detail on one host\n"
		 "dmg server set-logmasks --host-list node3 --masks DEBUG\n"
		 "# Return to the configured levels\n"
		 "dmg server set-logmasks --host-list node3"},
    {.path        = "support",
     .description = "If a host's server does not run, use `daos_server support collect-log` there.",
     .examples    = "dmg support collect-log --archive"},
    {.path = "support collect-log",
     .description =
	 "Each server copies its logs, its configuration and the output of system commands "
	 "into the directory on its own host. dmg saves the results of its own queries on "
	 "this host.\n"
	 "The files include the kernel's log and the server's environment. Review them before "
	 "you send them to anyone.",
     .examples = "dmg support collect-log --target-folder /tmp/daos-support --archive"},
    {.path = "check",
     .description =
	 "The checker of upstream's engine finds disagreements between the system database, "
	 "the pools and the engines' storage. The embedded engine has none. For the state of "
	 "a running system, use `dmg system health` instead.\n"
	 "The checker needs a stopped system. The commands below are in the order of a check.",
     .examples = "dmg check enable\n"
		 "dmg check start --dry-run\n"
		 "dmg check query"},
    {.path = "check enable",
     .description =
	 "Starts the engines in checker mode. Run `dmg system stop` first. Pools are out of "
	 "service, and most other commands are refused, until you disable the checker.",
     .examples = "dmg check enable"},
    {.path = "check start",
     .description =
	 "Checks all pools, or the named ones, in the background. Without --dry-run, the "
	 "checker repairs what it finds according to its policies. A default repair can "
	 "destroy a pool or a container that it cannot recover, with its data.",
     .examples = "# Look first, and change nothing\n"
		 "dmg check start --dry-run"},
    {.path = "check query",
     .description =
	 "Shows the progress of the check and its findings. A finding that waits for your "
	 "decision has an ID and numbered repair options, which `dmg check repair` takes.",
     .examples = "dmg check query --verbose"},
    {.path = "check repair",
     .description =
	 "Applies one of the repair options that `dmg check query` lists for a finding. Read "
	 "the option first: some discard a pool or a container, with its data.",
     .examples = "dmg check repair 0x2a 1"},
    {.path = "check stop",
     .description =
	 "Stops the check of all pools, or of the named ones. Repairs that were made stay, "
	 "and so does the checker mode.",
     .examples = "dmg check stop"},
    {.path = "check disable",
     .description =
	 "Stops the engines and ends the checker mode. Then run `dmg system start` to return "
	 "to normal operation.",
     .examples = "dmg check disable"},
    {.path        = "check get-policy",
     .description = "Shows the action that the checker takes for each class of inconsistency.",
     .examples    = "dmg check get-policy"},
    {.path = "check set-policy",
     .description =
	 "Give a list of policies, or one of the options. INTERACT makes the checker ask you, "
	 "and IGNORE only reports. DISCARD destroys the inconsistent pool, container or shard "
	 "without asking.",
     .examples = "# Decide on each finding yourself\n"
		 "dmg check set-policy --all-interactive\n"
		 "# Only report wrong pool labels\n"
		 "dmg check set-policy POOL_BAD_LABEL:IGNORE"},
    {.path = "version",
     .description =
	 "Prints the DAOS version that dmg implements. It reads no configuration and contacts "
	 "no server.",
     .examples = "dmg version --build"},
    {.path = "server-version",
     .description =
	 "Prints the DAOS version that one replica of the management service reports. `dmg "
	 "system health` warns if the servers' builds differ.",
     .examples = "dmg server-version"},
    {.path = "firmware",
     .description =
	 "Each server needs a link named daos_firmware_helper to daos_server_helper, in the "
	 "same directory.",
     .examples = "dmg firmware query"},
    {.path        = "firmware query",
     .description = "Shows the firmware revisions of NVMe drives and persistent memory modules.",
     .examples    = "dmg firmware query --type nvme --verbose"},
    {.path = "firmware update",
     .description =
	 "The engines must be stopped. The image goes to the drives in bdev_list, or to all "
	 "persistent memory. --model and --fwrev select among those, and --devices names any. "
	 "The former firmware is not saved.",
     .examples = "dmg firmware update -l node3 -t nvme -d 0000:81:00.0 -p /var/tmp/fw.bin"},
    {.path        = "manpage",
     .description = "The page has the same text as the help.",
     .examples    = "dmg manpage --output dmg.8"},
    {0},
};

const struct cli_page *const dmg_help[] = {pages, dmg_system_help, dmg_pool_help, dmg_storage_help,
					   NULL};
