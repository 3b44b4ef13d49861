/* The help of the commands below `dmg storage`. */
#include "help.h"

const struct cli_page dmg_storage_help[] = {
    {.heading = "Inspect storage"},
    {.path = "storage query",
     .description =
	 "These commands ask the engines, which must run. For the hardware of a host that is "
	 "not formatted yet, use `dmg storage scan`.",
     .examples = "dmg storage query usage"},
    {.path = "storage query usage",
     .description =
	 "Shows the total and the free space of the hosts. Space counts as used once a pool "
	 "has allocated it; `dmg pool list` shows how full the pools are.",
     .examples = "dmg storage query usage"},
    {.path        = "storage query list-devices",
     .description = "Shows each device's UUID, PCI address, rank and state: NORMAL, NEW, EVICTED "
		    "(faulty) or UNPLUGGED. The commands that replace a drive take these UUIDs.",
     .examples    = "dmg storage query list-devices --host-list node3 --health"},
    {.path = "storage query list-pools",
     .description =
	 "Shows the ranks and targets on which each pool has space on a device. For the pools "
	 "themselves, use `dmg pool list`.",
     .examples = "dmg storage query list-pools --host-list node3"},
    {.path = "storage scan",
     .description =
	 "Shows the persistent memory (SCM) and the NVMe drives of the hosts, also before a "
	 "format. Hosts with the same hardware share a row.",
     .examples = "dmg storage scan\n"
		 "dmg storage scan --host-list node3 --nvme-health"},

    {.heading = "Set up storage"},
    {.path = "storage format",
     .description =
	 "Formats the storage of engines that have none yet, and starts them. Whatever was on "
	 "their devices is lost. Formatted engines are kept, unless you give --force. The "
	 "command does not ask, so read the dry run first.\n"
	 "If a host that had data asks for a format, first check that its file systems are "
	 "mounted. An engine that has had a rank joins only with --replace or --new-rank.\n"
	 "With --replace and --engine-idx, the command empties one engine and gives it its old "
	 "rank, while the server and its other engines run. It is refused while a pool uses the "
	 "rank, has its only service replica there or does not answer, and while the rank may have "
	 "the only copy of a closed container. After an interruption, repeat it.",
     .examples = "# See what would be destroyed, then format a new system\n"
		 "dmg storage format --dry-run\n"
		 "dmg storage format --wait\n"
		 "# Add a new host\n"
		 "dmg storage format --host-list node4 --wait\n"
		 "# Empty the second engine of a host, which has got a new drive\n"
		 "dmg storage format --replace --host-list node4 --engine-idx 1 --wait"},

    {.heading = "Replace a drive, in this order"},
    {.path = "storage set",
     .description =
	 "`dmg storage query list-devices` shows the states and the UUIDs of the devices.",
     .examples = "dmg storage set nvme-faulty -l node3 -u 9b2d6a0e-51c4-4f7a-8e13-6c0d2f5a7b41"},
    {.path = "storage set nvme-faulty",
     .description =
	 "The engine stops using the device, and the pools exclude its targets and rebuild. "
	 "Data without redundancy on it is lost. The command asks first, except with --force "
	 "or --json.",
     .examples = "dmg storage set nvme-faulty -l node3 -u 9b2d6a0e-51c4-4f7a-8e13-6c0d2f5a7b41"},
    {.path        = "storage led",
     .description = "This works with upstream's engine, for drives behind an Intel VMD.",
     .examples    = "dmg storage led check --host-list node3"},
    {.path        = "storage led identify",
     .description = "Shows you the slot of a drive that is behind an Intel VMD.",
     .examples    = "dmg storage led identify --host-list node3 --timeout 10 5d0505:01:00.0"},
    {.path = "storage led check",
     .description =
	 "Shows whether the LED of each drive behind an Intel VMD is on, off or blinking.",
     .examples = "dmg storage led check --host-list node3"},
    {.path = "storage nvme-rebind",
     .description =
	 "Use this for a drive that you plugged in while the server runs, so that upstream's "
	 "engine can reach it. The kernel then no longer offers it as a block device. Name "
	 "exactly one host with --host-list.",
     .examples = "dmg storage nvme-rebind --host-list node3 --pci-address 0000:81:00.0"},
    {.path        = "storage replace",
     .description = "Mark the old device as faulty first, with `dmg storage set nvme-faulty`.",
     .examples    = "dmg storage replace nvme --host node3 \\\n"
		    "    --old-uuid 9b2d6a0e-51c4-4f7a-8e13-6c0d2f5a7b41 \\\n"
		    "    --new-uuid e4a1c7d2-0b38-4c96-a5f0-72d9e3b8164c"},
    {.path = "storage replace nvme",
     .description =
	 "The engine moves the old device's targets to the new one and reintegrates them. "
	 "Whatever was on the new device is lost. To reuse a device that was marked as faulty "
	 "by mistake, give its UUID twice. The server refuses if the engine is uncorrected and "
	 "leads a pool: see \"Skipped objects\" in docs/engine-faults.md. The embedded engine "
	 "does not support this command.",
     .examples = "dmg storage replace nvme --host node3 \\\n"
		 "    --old-uuid 9b2d6a0e-51c4-4f7a-8e13-6c0d2f5a7b41 \\\n"
		 "    --new-uuid e4a1c7d2-0b38-4c96-a5f0-72d9e3b8164c"},
    {.path = "storage nvme-add-device",
     .description =
	 "Use this if a new drive has another PCI address than the one that it replaces; the "
	 "engine otherwise lacks it at its next start. Correct bdev_list in daos_server.yml "
	 "too. Name exactly one host with --host-list.",
     .examples = "dmg storage nvme-add-device -l node3 --engine-index 0 -a 0000:82:00.0"},
    {0},
};
