"""The helper's methods for drives. The Go files are in upstream's src/control/server/storage/bdev."""
import fcntl
import json
import os

import hardware
import lab
import spdk
import spdk_setup

ROLE_BITS = {"data": 1, "meta": 2, "wal": 4}


def choose_devices(request):
    """backend_vmd.go, updatePrepareRequest: if the request covers a VMD, it applies to VMDs alone."""
    allowed, blocked = set(request["PCIAllowList"].split()), set(request["PCIBlockList"].split())
    vmds = hardware.VMDS & set(map(hardware.endpoint_of, allowed or hardware.VMDS))
    unwanted = set(map(hardware.endpoint_of, blocked))
    if request["EnableVMD"] and vmds - unwanted:
        return vmds - unwanted, unwanted - vmds, True
    return allowed, blocked, False


def clean_hugepages():
    """backend.go, createHugepageWalkFunc: it takes the files of all dead processes, and fails if one vanishes."""
    try:
        fcntl.flock(os.open("/dev/hugepages", os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        lab.record("violation", "two cleanups")
        raise lab.Refusal("clean spdk hugepages: no such file or directory")
    lab.take_time()


def prepare(request):
    """backend.go, prepare and reset: a cleanup does nothing else, and a prepare first takes the drivers away."""
    allowed, blocked, with_vmd = choose_devices(request)
    if request["Reset_"]:
        spdk_setup.reset(allowed, blocked)
        return {"VMDPrepared": with_vmd}
    if request["CleanSpdkHugepages"] or request["CleanSpdkLockfiles"]:
        if request["CleanSpdkHugepages"]:
            clean_hugepages()
        endpoints = hardware.ENDPOINTS if request["CleanSpdkLockfilesAny"] else allowed - blocked
        removed = spdk.remove_locks(endpoints) if request["CleanSpdkLockfiles"] else None
        return {"NrHugepagesRemoved": 0, "LockfilesRemoved": removed, "VMDPrepared": False}
    if not with_vmd:
        spdk_setup.reset(allowed, blocked)
    elif not blocked:
        spdk_setup.configure(allowed, blocked, driver=None)
    spdk_setup.configure(allowed, blocked, "uio_pci_generic" if request["DisableVFIO"] else "vfio-pci",
                         request["TargetUser"], request["HugepageCount"] or 1024, request["HugeNodes"])
    return {"VMDPrepared": with_vmd}


def probe(addresses, with_vmd, shuts_down=False):
    """lib/spdk/spdk.go, sanitizeAllowList: a drive behind a VMD stands for that whole VMD. No address means all."""
    lab.record("action", "spdk", addresses)
    environment = spdk.Environment(with_vmd)
    endpoints = set(map(hardware.endpoint_of, addresses or hardware.ENDPOINTS))
    found = [slot for slot in hardware.SLOTS.values() if slot.endpoint in endpoints and environment.attach(slot)]
    lab.pass_gate("spdk")
    lab.take_time()
    # lib/spdk/src/nvme_control_common.c: all drives start together. Only a format detaches them, also together.
    lab.spend(hardware.READY_SECONDS + shuts_down * hardware.SHUTDOWN_SECONDS)
    for slot in found:
        environment.detach(slot)
    return found


def describe(slot):
    """lib/spdk/nvme_default.go, collectCtrlrs. Only an engine counts its I/O errors."""
    drive = hardware.drive_in(slot)
    return {"model": hardware.MODEL, "serial": drive["serial"], "pci_addr": slot.address, "fw_rev": hardware.FIRMWARE,
            "socket_id": hardware.node_of(slot.socket), "namespaces": [{"id": 1, "size": hardware.DRIVE_BYTES}],
            "health_stats": {name: value for name, value in drive["health"].items() if not name.startswith("bio_")},
            "info": "", "vendor_id": "", "pci_type": "", "smd_devices": None, "dev_state": "UNKNOWN", "led_state": "NA"}


def scan(request):
    """backend.go, Scan and groomDiscoveredBdevs: one missing drive fails the whole scan."""
    wanted, with_vmd = request["DeviceList"], request["VMDEnabled"]
    spdk.remove_locks(wanted)
    found = [slot for slot in probe(wanted, with_vmd) if not wanted or {slot.address, slot.endpoint} & set(wanted)]
    missing = sorted(set(wanted) - {slot.address for slot in found} - {slot.endpoint for slot in found})
    if missing:
        what = "backing devices for VMDs" if with_vmd else "NVMe SSDs" if len(missing) > 1 else "NVMe SSD"
        raise lab.Refusal(f"{what} [{' '.join(missing)}] not found", 304, "storage")
    return {"Controllers": [describe(slot) for slot in found] or None, "VMDEnabled": with_vmd}


def format_nvme(addresses, with_vmd):
    """backend.go, formatNvme: it wipes what SPDK finds, and fails only if that is nothing."""
    found = probe(addresses, with_vmd, shuts_down=True)
    if not found:
        raise lab.Refusal(f"spdk format {' '.join(addresses)}: no controllers found")
    lab.record("action", "wipe", [slot.address for slot in found])
    for slot in found:
        with open(hardware.media_path(slot), "r+b") as media:
            media.write(bytes(4096))  # lib/spdk/src/nvme_control.c, wipe_ctrlr
        lab.remove(hardware.blobstore_path(slot))
    return {slot.address: {"Formatted": True, "Error": None} for slot in found}


def format_tier(request):
    tier = request["Properties"]
    if not tier or not tier["DeviceList"]:  # provider.go, Format
        raise lab.Refusal("empty DeviceList in FormatRequest")
    if tier["Class"] != "nvme":
        raise lab.Refusal(f"the reference host has no drives of class {tier['Class']}")
    return {"DeviceResponses": format_nvme(tier["DeviceList"], request["VMDEnabled"])}


def call(method, **params):
    return {"params": params, "method": method}


def attach_calls(request, tier):
    """backend_json.go, getSpdkConfigMethods. backend_vmd.go, substVMDAddrs: it knows only the drives of the request."""
    scanned = [controller["pci_addr"] for controller in request["ScannedBdevs"] if request["VMDEnabled"]]
    addresses = []
    for listed in tier["DeviceList"]:
        addresses += [address for address in scanned if hardware.endpoint_of(address) == listed] or [listed]
    roles = sum(bit for role, bit in ROLE_BITS.items() if role in tier["DeviceRoles"])
    return [call("bdev_nvme_attach_controller", trtype="PCIe", traddr=address,
                 name=f"Nvme_{request['Hostname']}_{index}_{tier['Tier']}_{roles}")
            for index, address in enumerate(sorted(addresses))]


def spdk_config(request):
    """backend_json.go, newSpdkConfig, without acceleration, the RPC server and iobuf."""
    hotplug = request["HotplugEnabled"]
    bdev = [call("bdev_set_options", bdev_io_pool_size=65536, bdev_io_cache_size=256),
            call("bdev_nvme_set_options", transport_retry_count=4, timeout_us=0, nvme_adminq_poll_period_us=100000,
                 action_on_timeout="none", nvme_ioq_poll_period_us=0)]
    for tier in request["TierProps"]:
        bdev += attach_calls(request, tier)
    bdev.append(call("bdev_nvme_set_hotplug", enable=hotplug, period_us=5000000 if hotplug else 0))
    subsystems, daos = [{"subsystem": "bdev", "config": bdev}], []
    if request["VMDEnabled"]:
        subsystems.append({"subsystem": "vmd", "config": [call("vmd_enable")]})
    if request["AutoFaultyProps"].get("enable"):
        daos.append(call("auto_faulty", **request["AutoFaultyProps"]))
    if hotplug:
        daos.append(call("hotplug_busid_range", begin=request["HotplugBusidBegin"], end=request["HotplugBusidEnd"]))
    return {"daos_data": {"config": daos}, "subsystems": subsystems}


def write_config(request):
    """backend_class.go, writeJsonConfig: it creates no directory."""
    if request["TierProps"]:
        with open(request["ConfigOutputPath"], "w") as file:
            json.dump(spdk_config(request), file, indent=2)
            os.fchmod(file.fileno(), 0o664)
            os.fchown(file.fileno(), request["OwnerUID"], request["OwnerGID"])
    return {}


def read_config(request):
    """backend.go, ReadConfig"""
    with open(request["ConfigPath"]) as file:
        try:
            json.load(file)
        except ValueError as error:
            raise lab.Refusal(f"invalid SPDK config: {error}")
    return {}
