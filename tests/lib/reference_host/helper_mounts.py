"""The helper's methods for SCM and control metadata. The Go files are in upstream's src/control/server/storage."""
import os

import hardware
import kernel
import lab

ALREADY_FORMATTED, ALREADY_MOUNTED, NO_MOUNTPOINT = 101, 104, 106


def mount(source, target, kind, options="", recorded_options=""):
    """mount/provider.go, mount: the target exists and has no mount. The test machine may lack the recorded options."""
    os.stat(target)
    if os.path.ismount(target):
        raise lab.Refusal("request included already-mounted mount target", ALREADY_MOUNTED, "storage")
    lab.pass_gate("mount")
    lab.record("action", "mount", {"source": source, "target": target, "options": options + recorded_options})
    lab.run("mount", "-nt", kind, "-o", options or "defaults", source, target)
    os.chmod(target, 0o775)
    return {"Target": target, "Mounted": True}


def unmount(target):
    """mount/provider.go, Unmount: it is not lazy, so an open file fails it."""
    lab.record("action", "unmount", target)
    lab.run("umount", "-n", target)
    return {"Target": target, "Mounted": False}


def remove_all(path):
    if not os.path.realpath(path).startswith(("/mnt/", "/var/", "/tmp/")):
        raise lab.Refusal(f"{path} belongs to the test machine, not to the reference host")
    if os.path.exists(path):
        lab.record("action", "remove", path)
        kernel.remove_tree(path)


def make_path(path, request):
    """mount/provider.go, MakeMountPath: only new directories get the owner."""
    if not os.path.isabs(path):
        raise lab.Refusal(f'expecting absolute target path, got "{path}"')
    if not os.path.exists(path):
        make_path(os.path.dirname(path), request)
        os.mkdir(path, 0o775)
        os.chown(path, request["OwnerUID"], request["OwnerGID"])


def renew_mountpoint(path, request):
    """mount/provider.go, ClearMountpoint: whatever is below the path is removed."""
    if os.path.ismount(path):
        unmount(path)
    remove_all(path)
    make_path(path, request)


def file_system_of(device):
    os.stat(device)
    return lab.run("blkid", "-p", "-s", "TYPE", "-o", "value", device, check=False)


def make_file_system(device, *options):
    lab.record("action", "mkfs", device)
    lab.run("mkfs.ext4", "-qF", "-E", "lazy_journal_init", *options, device)


def mount_scm(target, device, ramdisk):
    """scm/provider.go, mountDcpm and mountRamdisk. Linux, mpol_parse_str: the node must exist."""
    if device:
        return mount(device, target, "ext4", "noatime,nodelalloc", ",dax")
    if ramdisk is None or ramdisk["NUMANode"] not in hardware.NODES:
        raise lab.Refusal(f"mount tmpfs->{target} failed: invalid argument")
    placement = f",mpol=prefer:{ramdisk['NUMANode']}" + ("" if ramdisk["DisableHugepages"] else ",huge=always")
    return mount("tmpfs", target, "tmpfs", f"noatime,size={ramdisk['Size']}g", placement)


def scm_mount(request):
    if request["Class"] not in ("ram", "dcpm"):  # scm/provider.go, Mount
        raise lab.Refusal("operation unsupported on PMem class")
    return mount_scm(request["Target"], request["Class"] == "dcpm" and request["Device"], request["Ramdisk"])


def scm_unmount(request):
    return unmount(request["Target"])


def scm_check_format(request):
    """scm/provider.go, validateFormatRequest and CheckFormat"""
    path, ramdisk, pmem = request["Mountpoint"], request["Ramdisk"], request["Dcpm"]
    if not path or bool(ramdisk) == bool(pmem) or not (ramdisk["Size"] if ramdisk else pmem["Device"]):
        raise lab.Refusal("a format request needs a mount point, and either a size or a device")
    mounted = os.path.ismount(path)
    found = file_system_of(pmem["Device"]) if pmem and not mounted else ""
    if found == "ext4" and not os.path.exists(path):
        raise lab.Refusal(f"{pmem['Device']} has a file system, but {path} does not exist", NO_MOUNTPOINT, "storage")
    return {"Mountpoint": path, "Formatted": mounted or found != "", "Mounted": mounted, "Mountable": found == "ext4"}


def scm_format(request):
    """scm/provider.go, Format"""
    if scm_check_format(request)["Formatted"] and not request["Force"]:
        raise lab.Refusal("the storage is already formatted", ALREADY_FORMATTED, "scm")
    path, device = request["Mountpoint"], request["Dcpm"] and request["Dcpm"]["Device"]
    renew_mountpoint(path, request)
    if device:
        make_file_system(device, "-L", "daos")
    mount_scm(path, device, request["Ramdisk"])
    os.chown(path, request["OwnerUID"], request["OwnerGID"])
    return {"Mountpoint": path, "Formatted": True, "Mounted": True, "Mountable": False}


def scm_scan(request):
    """scm/provider.go, Scan"""
    lab.record("pmem", "needed" if request.get("PMemInConfig") else "optional")
    sockets = hardware.SOCKETS if "pmem" in hardware.VARIANTS else ()
    return {"Modules": [{"SocketID": socket, "PhysicalID": socket, "Capacity": hardware.PMEM_BYTES,
                         "UID": f"8089-a2-0000-{socket:08}", "HealthState": "Healthy"} for socket in sockets],
            "Namespaces": [{"uuid": f"00000000-0000-4000-8000-{socket:012}", "blockdev": f"pmem{socket}",
                            "dev": f"namespace{socket}.0", "numa_node": hardware.node_of(socket),
                            "size": hardware.PMEM_BYTES, "mount": None} for socket in sockets]}


def scm_prepare(_):
    raise lab.Refusal("the namespaces of the reference host cannot be changed")


def metadata_root(request):
    if not request["RootPath"]:  # metadata/provider.go, Format, Mount and Unmount
        raise lab.Refusal("no control metadata root path specified")
    return request["RootPath"]


def metadata_mount(request):
    """metadata/provider.go, Mount"""
    root = metadata_root(request)
    return mount(request["Device"], root, "ext4") if request["Device"] else {"Target": root, "Mounted": False}


def metadata_unmount(request):
    """metadata/provider.go, Unmount"""
    root = metadata_root(request)
    os.stat(root)
    return unmount(root) if os.path.ismount(root) else {"Target": root, "Mounted": False}


def metadata_format(request):
    """metadata/provider.go, Format: it removes the files of all engines, leaves a device unmounted and returns null."""
    root, data, device = metadata_root(request), request["DataPath"], request["Device"]
    if not data.startswith(root):
        raise lab.Refusal("the data path is not below the root of the control metadata")
    if device:
        renew_mountpoint(root, request)
        make_file_system(device)
        metadata_mount(request)
    remove_all(data)
    make_path(data, request)
    for index in request["EngineIdxs"]:
        make_path(f"{data}/engine{index}", request)
    if device:
        metadata_unmount(request)


def metadata_needs_format(request):
    """metadata/provider.go, NeedsFormat: it mounts a device for the check, and unmounts it only if it has the data."""
    root, device = request["RootPath"], request["Device"]
    if not os.path.exists(root) or (device and file_system_of(device) != "ext4"):
        return True
    try:
        mounted_here = metadata_mount(request)["Mounted"]
    except lab.Refusal as refusal:
        if refusal.code != ALREADY_MOUNTED:
            raise
        mounted_here = False
    if not os.path.exists(request["DataPath"]):
        return True
    if mounted_here:
        metadata_unmount(request)
    return False
