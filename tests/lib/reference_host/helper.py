"""Stands in for upstream's daos_server_helper. The Go files that it cites are below upstream's src/control."""
import json
import os
import sys

import helper_bdev as bdev
import helper_mounts as mounts
import lab

# The members that the methods read, from server/storage/{bdev,scm,metadata}.go.
OWNER = {"OwnerUID": int, "OwnerGID": int}
RAMDISK = {"Size": int, "NUMANode": int, "DisableHugepages": bool}
SCM_FORMAT = {**OWNER, "Force": bool, "Mountpoint": str, "Ramdisk": RAMDISK, "Dcpm": {"Device": str}}
SCM_MOUNT = {"Class": str, "Device": str, "Target": str, "Ramdisk": RAMDISK}
METADATA = {**OWNER, "RootPath": str, "Device": str, "DataPath": str, "EngineIdxs": list}
PREPARE = {"HugepageCount": int, "HugeNodes": str, "CleanSpdkHugepages": bool, "CleanSpdkLockfiles": bool,
           "CleanSpdkLockfilesAny": bool, "PCIAllowList": str, "PCIBlockList": str, "TargetUser": str, "Reset_": bool,
           "DisableVFIO": bool, "EnableVMD": bool}
BDEV_FORMAT = {**OWNER, "Properties": {"Class": str, "DeviceList": list, "DeviceFileSize": int}, "VMDEnabled": bool}
WRITE_CONFIG = {**OWNER, "ConfigOutputPath": str, "TierProps": list, "HotplugEnabled": bool, "HotplugBusidBegin": int,
                "HotplugBusidEnd": int, "Hostname": str, "AutoFaultyProps": dict, "VMDEnabled": bool,
                "ScannedBdevs": list}

# cmd/daos_server_helper/main.go, addMethodHandlers
METHODS = {
    "Ping": (lambda _: {"Version": "2.8.0", "AppName": "daos_server_helper"}, {}),
    "MetadataMount": (mounts.metadata_mount, METADATA),
    "MetadataUnmount": (mounts.metadata_unmount, METADATA),
    "MetadataFormat": (mounts.metadata_format, METADATA),
    "MetadataNeedsFormat": (mounts.metadata_needs_format, METADATA),
    "ScmMount": (mounts.scm_mount, SCM_MOUNT),
    "ScmUnmount": (mounts.scm_unmount, SCM_MOUNT),
    "ScmFormat": (mounts.scm_format, SCM_FORMAT),
    "ScmCheckFormat": (mounts.scm_check_format, SCM_FORMAT),
    "ScmScan": (mounts.scm_scan, {}),
    "ScmPrepare": (mounts.scm_prepare, {"Reset": bool}),
    "BdevPrepare": (bdev.prepare, PREPARE),
    "BdevScan": (bdev.scan, {"DeviceList": list, "VMDEnabled": bool}),
    "BdevFormat": (bdev.format_tier, BDEV_FORMAT),
    "BdevWriteConfig": (bdev.write_config, WRITE_CONFIG),
    "BdevReadConfig": (bdev.read_config, {"ConfigPath": str}),
}


def decode(value, kind):
    """Go's json.Unmarshal: a missing member is zero, an unknown one is ignored, and a wrong type is an error."""
    is_struct = isinstance(kind, dict)
    if value is None:
        return None if is_struct else kind()
    if type(value) is not (dict if is_struct else kind):
        raise lab.Refusal(f"json: cannot unmarshal {json.dumps(value)}")
    return {name: decode(value.get(name), kind[name]) for name in kind} if is_struct else value


def serve(method, payload):
    if os.geteuid() != 0:  # pbin/app.go, checkPrivileges
        raise lab.Refusal("the privileged helper (daos_server_helper) does not have root permissions", 3)
    os.setuid(0)
    if method not in METHODS:  # pbin/app.go, handleRequest
        raise lab.Refusal(f'unhandled method "{method}"')
    lab.pass_gate(method)
    lab.take_time()
    handler, members = METHODS[method]
    try:
        return handler(decode(payload or {}, members))
    except OSError as error:
        raise lab.Refusal(str(error))


def running_methods():
    entries = [name.split() for name in os.listdir(f"{lab.LAB}/running")]
    return sorted(method for pid, method in entries if int(pid) != os.getpid() and os.path.exists(f"/proc/{pid}"))


def main():
    lab.who = "helper"
    with open("/proc/self/comm", "w") as name:
        name.write("daos_server_helper")
    if os.path.basename(os.readlink(f"/proc/{os.getppid()}/exe")) != "daos_server":  # pbin/app.go, Run
        sys.exit("daos_server_helper (version 2.8.0) may only be invoked by: daos_server")
    request = json.load(sys.stdin)
    method, payload = request["Method"], request.get("Payload")
    mark = f"{lab.LAB}/running/{os.getpid()} {method}"
    open(mark, "w").close()
    lab.record("request", method, payload, overlaps=running_methods())
    try:
        response = {"Error": None, "Payload": serve(method, payload)}
    except lab.Refusal as refusal:
        lab.record("refusal", method, str(refusal))
        response = {"Error": {"Domain": refusal.domain, "Code": refusal.code, "Description": str(refusal)},
                    "Payload": None}
    os.unlink(mark)
    lab.record("reply", method)
    json.dump(response, sys.stdout)
    sys.exit(response["Error"] is not None)
