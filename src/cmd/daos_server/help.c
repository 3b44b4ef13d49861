/* The help of daos_server and its commands. */
#include "help.h"

static const struct cli_page pages[] = {
    {.path = "",
     .description =
	 "These commands are about this host. To check and manage the running system, use "
	 "dmg, and start with `dmg system health`.",
     .examples = "# Check the configuration file\n"
		 "daos_server config check\n"
		 "# Apply an upgrade, and keep the engines running\n"
		 "daos_server reexec"},

    {.heading = "Run the server"},
    {.path = "start",
     .description =
	 "Runs in the foreground; normally `systemctl start daos_server` does that for you. "
	 "The server starts the engines whose storage is formatted. The others wait for `dmg "
	 "storage format`. Options override the configuration file.\n"
	 "Stopping the server kills its engines, and pools may then exclude their ranks. Run "
	 "`dmg system maintenance enter HOST` first, or use `daos_server reexec`.",
     .examples = "daos_server start --config /etc/daos/daos_server.yml"},
    {.path = "reexec",
     .description =
	 "Use this after an upgrade, or after a change of keys such as the log settings. No "
	 "rank is excluded, and client I/O continues. A change of a key that needs a restart "
	 "is refused. If the new program cannot start, the previous one runs again.\n"
	 "Engines get new settings, such as env_vars, at their next start: run `dmg system "
	 "rolling-restart` afterwards.\n"
	 "Run it as root or as the server's user, on one host at a time.",
     .examples = "daos_server reexec"},
    {.path = "config",
     .description =
	 "Without --config, the server reads daos_server.yml from its default directory, "
	 "normally /etc/daos.",
     .examples = "daos_server config check"},
    {.path = "config check",
     .description =
	 "Prints each problem with its line and column, and exits with 1 if there is an "
	 "error. It changes nothing. Run --with-hardware as the server's user, because it "
	 "also checks permissions.",
     .examples = "daos_server config check\n"
		 "daos_server config check --with-hardware"},
    {.path        = "config sample",
     .description = "The output is a commented daos_server.yml.",
     .examples    = "daos_server config sample"},
    {.path = "config generate",
     .description =
	 "Prints a daos_server.yml, and needs no running server. A host without persistent "
	 "memory needs --use-tmpfs-scm, and --control-metadata-path so that its pools survive "
	 "a reboot. The scan can change the drivers of idle NVMe drives "
	 "and then resets them, unless you give --skip-prep.\n"
	 "The result can list a system disk. Remove it from bdev_list before you format.",
     .examples = "daos_server config generate --ms-replicas node1,node2,node3"},

    {.heading = "Set up hosts"},
    {.path = "bundle",
     .description =
	 "A bundle is one file with the certificates, the private key and the configuration "
	 "of a role: server, administrator or client host. Protect it like the key.",
     .examples = "daos_server bundle create /var/lib/daos-ca --servers 'node[1-3]'"},
    {.path = "bundle create",
     .description =
	 "Writes server.bundle, admin.bundle and client.bundle to DIR. It uses the CA and the "
	 "certificates that DIR has, and creates the missing ones. DIR then holds all keys, "
	 "and no server needs it: keep it offline.\n"
	 "With --config-only, the bundles have no certificates, and DIR is any directory but the "
	 "CA's. Such bundles change hosts that have their certificates already. Each host "
	 "keeps the system's name, port and replicas unless they are given.",
     .examples = "daos_server bundle create /var/lib/daos-ca --servers 'node[1-3]'\n"
		 "daos_server bundle create bundles --config-only --servers 'node[1-3]' "
		 "--template server.yml"},
    {.path = "bundle install",
     .description =
	 "Checks the bundle and this host, and writes daos_server.yml, the certificates and "
	 "the key to /etc/daos. If an existing file differs, nothing is written unless you "
	 "give --force, which saves that file as FILE.old-N. A running server is never "
	 "restarted.\n"
	 "If the bundle has no template and the host has no engines configured, the command "
	 "scans the hardware as `daos_server config generate` does. Then check that bdev_list "
	 "has no system disk.\n"
	 "The JSON has each changed key with its old and new value. Its field `apply` says what a "
	 "running server needs: none, reload, reexec, restart_engines after a reexec, restart, "
	 "restart_system for all servers at once, or format if formatted storage does not fit the "
	 "change.",
     .examples = "daos_server bundle install --dry-run server.bundle\n"
		 "daos_server bundle install --start server.bundle"},
    {.path        = "cert",
     .description = "Servers, dmg and agents authenticate each other with certificates of one "
		    "certificate authority (CA). `daos_server bundle create` makes them too.",
     .examples    = "daos_server cert show"},
    {.path = "cert show",
     .description =
	 "The exit status is 1 if a certificate has expired or is not yet valid, or if this "
	 "server's own is revoked. `dmg system certificates` shows what the running servers "
	 "have loaded.",
     .examples = "# This server's certificates\n"
		 "daos_server cert show\n"
		 "# Those in the CA's directory\n"
		 "daos_server cert show /var/lib/daos-ca"},
    {.path = "cert create",
     .description =
	 "Creates only what DIR lacks, and never replaces a key. Upstream's programs need RSA "
	 "keys.",
     .examples = "daos_server cert create /var/lib/daos-ca"},
    {.path = "cert issue",
     .description =
	 "Writes NAME.crt and NAME.key to DIR, and replaces no file. The servers need no "
	 "change. The event history then names the holder with each change that they make. "
	 "Keep NAME.crt, so that you can revoke it.\n"
	 "A viewer can only read. The role pools can also create, change and destroy the pools "
	 "whose labels begin with PREFIX, including those that exist already. "
	 "Upstream's server refuses that role.",
     .examples =
	 "daos_server cert issue /var/lib/daos-ca --role admin --name alice\n"
	 "# For a scheduler\n"
	 "daos_server cert issue /var/lib/daos-ca --role pools --pool-prefix job- --name slurm"},
    {.path = "cert renew",
     .description =
	 "Replaces the server, admin and agent certificates in DIR, and the CA's if that "
	 "would expire first. Then install them on all hosts and reload the services. It "
	 "does not renew those of `daos_server cert issue`, and names each of them. "
	 "--name renews one of those, whose holder then needs the new NAME.crt and daosCA.crt.\n"
	 "The keys stay, so a renewal does not help after a theft. Before you renew, copy the "
	 "servers' revocations into DIR as docs/certificates.md describes.",
     .examples = "daos_server cert renew /var/lib/daos-ca"},
    {.path = "cert revoke",
     .description =
	 "Use this only if `dmg system revoke` cannot work, for lack of a quorum or of an "
	 "administrator's key. Run it as root on a replica whose server runs. That server "
	 "refuses the certificate at once, and passes the change on.",
     .examples = "daos_server cert revoke /var/lib/daos-ca/bob.crt"},
    {.path = "cert unrevoke",
     .description =
	 "Use this only if `dmg system revoke --undo` cannot work. Run it as root on a "
	 "replica whose server runs. If the servers' own certificate was revoked, run it on "
	 "each replica.",
     .examples = "daos_server cert unrevoke /var/lib/daos-ca/bob.crt"},

    {.heading = "Inspect and prepare hardware"},
    {.path = "nvme",
     .description =
	 "Stop the server first; in a running system, put the host into maintenance. The "
	 "server prepares its configured drives by itself when it starts.",
     .examples = "daos_server nvme scan"},
    {.path = "nvme scan",
     .description =
	 "Lists the configured drives, or all if none is configured. With upstream's helper, "
	 "the scan prepares the drives first and resets them afterwards, unless you give "
	 "--skip-prep.",
     .examples = "# All drives, whatever the configuration names\n"
		 "daos_server nvme scan --ignore-config"},
    {.path = "nvme prepare",
     .description =
	 "Binds drives to the user-space driver that upstream's engine needs, and allocates "
	 "hugepages. The kernel then no longer offers them as block devices. Their contents "
	 "stay, and drives that are in use are skipped.\n"
	 "Without addresses it takes the configured drives, or all drives if none is "
	 "configured.",
     .examples = "daos_server nvme prepare --target-user daos_server 0000:81:00.0"},
    {.path = "nvme reset",
     .description =
	 "Undoes `daos_server nvme prepare`. The contents of the drives stay. Without "
	 "addresses it takes the configured drives, or all drives if none is configured.",
     .examples = "daos_server nvme reset 0000:81:00.0"},
    {.path = "scm",
     .description =
	 "Engines with storage of class dcpm each need a namespace of persistent memory. Stop "
	 "the server first; in a running system, put the host into maintenance.",
     .examples = "daos_server scm scan"},
    {.path        = "scm scan",
     .description = "Lists the namespaces or, if there are none, the modules.",
     .examples    = "daos_server scm scan"},
    {.path = "scm prepare",
     .description =
	 "This can destroy all data on the persistent memory, so the command asks first. With "
	 "Intel's modules, the first run requests the regions and needs ipmctl. Reboot, and "
	 "run it again to create the namespaces.",
     .examples = "daos_server scm prepare"},
    {.path        = "scm reset",
     .description = "All data on the namespaces is lost: the pool data of their engines and, on a "
		    "replica, possibly the system database. The command asks first, and refuses "
		    "namespaces that are in use. Intel's modules need a reboot afterwards.",
     .examples    = "# Only if nobody needs the data on the modules of socket 1\n"
		    "daos_server scm reset --socket 1"},
    {.path        = "network",
     .description = "The fabric is the network that carries the I/O between engines and clients.",
     .examples    = "daos_server network scan"},
    {.path        = "network scan",
     .description = "Lists the interfaces by NUMA node and provider. Use it to choose provider and "
		    "fabric_iface in daos_server.yml.",
     .examples    = "daos_server network scan --provider all"},
    {.path        = "dump-topology",
     .description = "Use it to give each engine the interface and the drives of its own NUMA node.",
     .examples    = "daos_server dump-topology"},

    {.heading = "Recover and diagnose"},
    {.path = "ms",
     .description =
	 "The replicas of the management service keep the system database: members and pool "
	 "records, but no pool data. Except for verify, these commands run on a replica whose "
	 "server is stopped. They mount the device that holds the database, if necessary.\n"
	 "Run `dmg system health` first, and follow docs/recovery.md. Prefer recover to "
	 "restore, and restore to rebuild.",
     .examples = "daos_server ms status"},
    {.path = "ms status",
     .description =
	 "The server must be stopped. Before a recovery, run this on each remaining replica. "
	 "The newest copy has the highest Generation Number and, within that, the highest DB "
	 "Version.",
     .examples = "daos_server ms status"},
    {.path = "ms verify",
     .description =
	 "Shows the backup's system, time, ranks and pools, and exits with 1 if the file is "
	 "damaged. It needs no server and changes nothing.",
     .examples = "daos_server ms verify /var/backups/daos.backup"},
    {.path = "ms recover",
     .description =
	 "Use this only if a majority of the replicas is lost for good. Stop all servers, and "
	 "run it on the replica with the newest copy, which `daos_server ms status` shows. "
	 "The recovered system lacks the changes that only other replicas had. No pool data "
	 "is deleted.\n"
	 "If this replica's copy is damaged while the others have a leader, the command only "
	 "sets the copy aside. It asks first.",
     .examples = "daos_server ms recover"},
    {.path = "ms restore",
     .description =
	 "Use this only if no replica has a good database. Stop all servers, and run it on "
	 "one replica. The system loses all changes to the database since the backup. No pool "
	 "data is deleted, and the former database is kept beside the new one. The command "
	 "asks first.",
     .examples = "daos_server ms verify /var/backups/daos.backup\n"
		 "daos_server ms restore --path /var/backups/daos.backup"},
    {.path = "ms rebuild",
     .description =
	 "Use this only if no replica has a good database and there is no backup. Replicas "
	 "save one every hour by default, so look in /var/lib/daos_server/backups or "
	 "ms_backup_dir first. Stop all servers, and run it on one replica. The command asks "
	 "first.\n"
	 "Ranks and pools return when the servers start. System attributes and properties, "
	 "maintenance and exclusions are lost, so keep the servers of excluded or removed "
	 "hosts stopped.",
     .examples = "daos_server ms rebuild"},
    {.path = "ms export",
     .description =
	 "Use this to go back to upstream's server, as docs/migration.md describes. End all "
	 "maintenance, stop all servers, and run it on every replica. The previous database "
	 "is kept in control_raft.exported.\n"
	 "Upstream's server has no maintenance, mutes or revocations. So the command refuses "
	 "while a CA is trusted that may have issued a revoked certificate.",
     .examples = "# Try it, and leave the database in place\n"
		 "daos_server ms export --path /var/tmp/daos-export"},
    {.path = "ms check-export",
     .description =
	 "Fails on a replica of a system that this server has run, unless its control_raft is "
	 "a current export. Stop the server first. `daos_switch upstream` runs this command.",
     .examples = "daos_server ms check-export"},
    {.path = "forget-system",
     .description =
	 "Use this if the host is refused because it records the identity of another system, "
	 "and that record is wrong. Stop the server first. Ranks and data stay. The command "
	 "asks first.\n"
	 "The engines then belong to the first system that accepts their join, which can stop "
	 "and erase them. So check mgmt_svc_replicas before you start the server.",
     .examples = "daos_server forget-system"},
    {.path        = "support",
     .description = "For all hosts at once, use `dmg support collect-log`.",
     .examples    = "daos_server support collect-log --archive"},
    {.path = "support collect-log",
     .description =
	 "Copies the logs, the configuration and the output of system commands into a "
	 "directory. It needs no running server. Review the files before you send them to "
	 "anyone.",
     .examples = "daos_server support collect-log --target-folder /tmp/daos-support --archive"},
    {.path = "version",
     .description =
	 "Prints the DAOS version that the installed program implements. A running server can "
	 "be older until `daos_server reexec`.",
     .examples = "daos_server version --build"},
    {.path        = "manpage",
     .description = "The page has the same text as the help.",
     .examples    = "daos_server manpage"},
    {0},
};

const struct cli_page *const ds_help[] = {pages, NULL};
