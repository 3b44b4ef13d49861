"""An engine's drives, their states and their LEDs. The C files are below upstream's src."""
import json
import os
import signal
import uuid

import hardware
import lab
import spdk

DER_INVAL, DER_NONEXIST = -1003, -1005
DATA, META, WAL = 1, 2, 4
SYSTEM_TARGET = 1024
SET_FAULTY, MEDIA_ERROR, UNPLUGGED, PLUGGED, REPLACE, LED_SET = 20, 21, 22, 23, 24, 29  # include/daos_srv/ras.h
ERROR = 1


class Device:
    """bio/bio_xstream.c, create_bio_bdev: a drive without a blobstore gets one, with a new UUID."""

    def __init__(self, slot, roles):
        self.slot, self.roles, self.serial = slot, roles, hardware.serial_in(slot)
        if not os.path.exists(hardware.blobstore_path(slot)):
            lab.write(hardware.blobstore_path(slot), uuid.uuid4())
        self.uuid = lab.read(hardware.blobstore_path(slot))
        self.targets, self.faulty, self.plugged, self.led = [], False, True, "OFF"
        self.behind_vmd = slot.endpoint in hardware.VMDS
        lab.record("identity", self.serial, self.uuid)

    def health(self):
        return (hardware.drive_in(self.slot) or {}).get("health", {}) if self.plugged else {}

    def shown_led(self):
        """bio/bio_device.c, led_device_action: only a VMD can be asked."""
        return self.led if self.behind_vmd else "NA"

    def describe(self):
        """mgmt/srv_query.c, ds_mgmt_smd_list_devs: an unplugged drive has no address."""
        controller = {"model": hardware.MODEL, "serial": self.serial, "dev_state": "UNPLUGGED"}
        if self.plugged:
            controller.update(
                dev_state="EVICTED" if self.faulty else "NORMAL" if self.targets else "NEW", led_state=self.shown_led(),
                pci_addr=self.slot.address, fw_rev=hardware.FIRMWARE, socket_id=hardware.node_of(self.slot.socket),
                vendor_id="0x8086", pci_dev_type="vmd" if self.behind_vmd else "pci",
                pci_cfg=hardware.config_space().hex(), namespaces=[{"id": 1, "size": hardware.DRIVE_BYTES}])
        return {"uuid": self.uuid, "tgt_ids": self.targets, "role_bits": self.roles, "ctrlr": controller,
                "ctrlr_namespace_id": int(self.plugged)}


class Drives:
    def __init__(self, notify):
        self.notify, self.devices, self.settings = notify, [], {}

    def start(self, options):
        """bio/bio_xstream.c, bio_xsctxt_alloc: SPDK's subsystems fail if one drive of the file cannot be attached."""
        with open(options["-n"]) as file:
            config = json.load(file)
        calls = [call for part in (config["daos_data"], *config["subsystems"]) for call in part["config"]]
        self.settings = {call["method"]: call["params"] for call in calls}
        self.check_hotplug_range()
        self.spdk = spdk.Environment("vmd_enable" in self.settings)
        self.seen_at_start = {slot: hardware.serial_in(slot) for slot in hardware.SLOTS.values()}
        for drive in (call["params"] for call in calls if call["method"] == "bdev_nvme_attach_controller"):
            slot = hardware.SLOTS.get(drive["traddr"])
            if slot is None or not self.spdk.attach(slot):
                raise lab.Refusal(f"failed to init bdevs: cannot attach {drive['traddr']}")
            self.devices.append(Device(slot, int(drive["name"].split("_")[-1])))
            lab.spend(hardware.READY_SECONDS)

        # engine/srv.c, dss_sys_db_init: with MD-on-SSD, the table of drives is beside the configuration.
        self.md_on_ssd = any(device.roles & META for device in self.devices)
        self.table = f"{os.path.dirname(options['-n']) if self.md_on_ssd else options['-s']}/daos_sys/sys_db"
        if os.path.exists(self.table):
            self.load()
        else:
            self.assign_targets(int(options["-t"]))
        for device in self.devices:  # bio/bio_xstream.c, init_bio_bdevs
            self.set_led(device, "ON" if device.faulty else "OFF")

    def check_hotplug_range(self) -> None:
        """bio/bio_config.c, bio_set_hotplug_filter. With the file lab/range-list, it is that of 2.8.2."""
        form = list if os.path.exists(f"{lab.LAB}/range-list") else dict
        if isinstance(self.settings.get("hotplug_busid_range", form()), form):
            return
        if "D_LOG_FILE" in os.environ:
            with open(os.environ["D_LOG_FILE"], "a") as log:
                print("bio  ERR  src/bio/bio_xstream.c:118 bio_spdk_conf_read() Failed to set hotplug filter", file=log)
        raise lab.Refusal("the engine cannot start")

    def assign_targets(self, count):
        """bio/bio_xstream.c, choose_device and assign_roles: a drive lists a target once for each role."""
        for target in [SYSTEM_TARGET] * self.md_on_ssd + list(range(count)):
            served = DATA if target == SYSTEM_TARGET else 0
            for role in (DATA, META, WAL) if self.md_on_ssd else (DATA,):
                if served & role:
                    continue
                candidates = [device for device in self.devices if (device.roles or DATA) & role]
                if not candidates:
                    raise lab.Refusal(f"no drive has role {role}")
                chosen = min(candidates, key=lambda device: len(set(device.targets) - {SYSTEM_TARGET}))
                chosen.targets += [target] * bin(chosen.roles or DATA).count("1")
                served |= chosen.roles
        self.save()

    def save(self):
        rows = {device.uuid: (device.targets, device.faulty) for device in self.devices if device.targets}
        lab.write(self.table, json.dumps(rows))

    def load(self):
        """bio/bio_xstream.c, assign_xs_bdev: the start fails without a drive that has targets."""
        for name, row in json.loads(lab.read(self.table)).items():
            device = self.find(name)
            if device is None:
                self.notify(UNPLUGGED, f"Device: {name[:8]} is unplugged", ERROR)
                raise lab.Refusal(f"device {name} is unplugged: DER_NONEXIST")
            device.targets, device.faulty = row

    def find(self, name):
        return next((device for device in self.devices if device.uuid == name), None)

    def find_in_use(self, name):
        device = self.find(name)
        return device if device and device.targets else None

    def find_at(self, address):
        return next((device for device in self.devices if device.plugged and device.slot.address == address), None)

    def set_led(self, device, state):
        """bio/bio_device.c, led_device_action"""
        if device.plugged and device.shown_led() != state:
            device.led = state
            self.notify(LED_SET, f"LED on device {device.slot.address} set to state {state}")

    def evict(self, device, how):
        """pool/srv_util.c, nvme_reaction: the engine kills itself if the drive has the system's target."""
        device.faulty = True
        self.save()
        self.notify(SET_FAULTY, f"Device: {device.uuid[:8]} {how}")
        if SYSTEM_TARGET in device.targets:
            os.kill(os.getpid(), signal.SIGKILL)
        if device.led != "QUICK_BLINK":
            self.set_led(device, "ON")

    def list(self, _):
        return {"devices": [device.describe() for device in self.devices]}

    def health(self, request):
        """mgmt/srv_query.c, ds_mgmt_bio_health_query: a new drive has none."""
        device = self.find_in_use(request.get("dev_uuid"))
        if device is None:
            return {"status": DER_NONEXIST}
        return {**device.health(), "dev_uuid": device.uuid, "cluster_size": (128 if self.md_on_ssd else 1024) << 20,
                "total_bytes": hardware.DRIVE_BYTES, "avail_bytes": hardware.DRIVE_BYTES}

    def set_faulty(self, request):
        """mgmt/srv_query.c, ds_mgmt_dev_set_faulty"""
        device = self.find_in_use(request.get("uuid"))
        if device is None:
            return {"status": DER_NONEXIST}
        self.evict(device, "set faulty")
        return {"device": {"uuid": device.uuid}}

    def replace(self, request):
        """bio/bio_device.c, bio_replace_dev: the old drive is faulty, and the new one is the same or unused."""
        old, new = self.find_in_use(request.get("old_dev_uuid")), self.find(request.get("new_dev_uuid"))
        if old is None:
            return {"status": DER_NONEXIST}
        if not old.faulty or new is None or not new.plugged or (new.targets and new is not old):
            return {"status": DER_INVAL}
        targets, old.targets, old.faulty = old.targets, [], False
        new.targets, new.roles = targets, old.roles
        if not old.plugged:
            self.devices.remove(old)
        self.save()
        self.set_led(new, "OFF")
        self.notify(REPLACE, f"Replaced device: {old.uuid[:8]} with device {new.uuid[:8]}")
        return {"device": {"uuid": new.uuid}}

    def manage_led(self, request):
        """bio/bio_device.c, bio_led_manage and led_manage: it takes one PCI address, of this engine."""
        address, action = request.get("ids", ""), request.get("led_action", "GET")
        device = self.find_at(address)
        if device is None:
            status = DER_NONEXIST if address.count(":") == 2 else DER_INVAL
            return {"status": status, "device": {"ctrlr": {"pci_addr": address}}}
        state = {"GET": device.shown_led(), "SET": request.get("led_state", "NA"),
                 "RESET": "ON" if device.faulty else "OFF"}[action]
        self.set_led(device, state)
        return {"device": {"ctrlr": {"pci_addr": address, "led_state": state}}}

    def monitor(self):
        for device in [device for device in self.devices if device.plugged]:
            self.check_presence(device)
            self.check_errors(device)
        if self.settings.get("bdev_nvme_set_hotplug", {}).get("enable"):
            self.attach_new_drives()

    def check_presence(self, device):
        """bio/bio_xstream.c, bio_bdev_event_cb"""
        if hardware.serial_in(device.slot) != device.serial:
            device.plugged = False
            self.spdk.detach(device.slot)
            if not device.targets:
                self.devices.remove(device)
            self.notify(UNPLUGGED, f"Device: {device.uuid[:8]} unplugged")

    def check_errors(self, device):
        """bio/bio_recovery.c, bio_media_error, and bio/bio_monitor.c, auto_faulty_detect"""
        limits = self.settings.get("auto_faulty", {"enable": True, "max_io_errs": 10})
        errors = device.health().get("bio_write_errs", 0)
        if limits["enable"] and errors > limits["max_io_errs"] and device.targets and not device.faulty:
            self.notify(MEDIA_ERROR, f"Device: {device.uuid[:8]} write error logged", ERROR)
            self.evict(device, "auto faulty detect")

    def may_hotplug(self, slot):
        """bio/bio_config.c, hotplug_filter_fn. SPDK, spdk_vmd_hotplug_monitor: only behind the VMDs that it has."""
        buses = self.settings.get("hotplug_busid_range", {"end": 0})
        domain, bus = (int(field, 16) for field in slot.address.split(":")[:2])
        if isinstance(buses, list):
            in_range = not buses or any(one["domain"] == domain and one["begin"] <= bus <= one["end"] for one in buses)
        else:
            in_range = buses["end"] == 0 or buses["begin"] <= bus <= buses["end"]
        return in_range and (slot.endpoint not in hardware.VMDS or slot.endpoint in self.spdk.groups)

    def attach_new_drives(self):
        """bio/bio_xstream.c, scan_bio_bdevs. SPDK, nvme_pcie_ctrlr_scan: it learns of a drive by an event."""
        for slot in filter(self.may_hotplug, hardware.SLOTS.values()):
            is_new = not self.find_at(slot.address) and hardware.serial_in(slot) != self.seen_at_start.get(slot)
            if is_new and self.spdk.attach(slot):
                self.devices.append(Device(slot, DATA if self.md_on_ssd else 0))
                self.notify(PLUGGED, f"Detected hot plugged device: HotInNvme{slot.number}n1")
