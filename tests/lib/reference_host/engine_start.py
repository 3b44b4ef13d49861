"""What upstream's engine requires of its options and its host. The C files are below upstream's src."""
import fcntl
import getopt
import os
import socket

import hardware
import kernel
import lab

SYSTEM_CORES = 2  # DAOS_TGT0_OFFSET
DMA_MIB_PER_TARGET = 256  # DAOS_DMA_CHUNK_CNT_MIN chunks
SIOCGIFADDR = 0x8915


def parse_options(arguments):
    """engine/init.c, parse"""
    try:
        options = dict(getopt.getopt(arguments, "c:d:f:g:m:n:p:r:H:t:s:x:I:bT:C")[0])
    except getopt.GetoptError as error:
        raise lab.Refusal(str(error))
    if not 1 <= int(options.get("-T", 2)) <= 4:
        raise lab.Refusal("Requires 1 to 4 tiers")
    return options


def check_cores(options):
    """engine/init.c, dss_topo_init and dss_tgt_nr_check: it counts cores, not threads, and -p is hwloc's index."""
    cores, targets = hardware.CORES, int(options["-t"])
    if "-p" in options:
        if int(options["-p"]) not in hardware.NODES:
            raise lab.Refusal("Invalid NUMA node selected")
        cores = hardware.CORES_PER_NODE
        lab.record("action", "pin", {"socket": sorted(hardware.SOCKET_OF_NODE)[int(options["-p"])]})
    helpers = min(int(options.get("-x", 0)), 2 * targets)
    if int(options.get("-f", 0)) >= cores:
        raise lab.Refusal("invalid dss_core_offset")
    if SYSTEM_CORES + targets + helpers > cores and os.environ.get("DAOS_TARGET_OVERSUBSCRIBE", "0") == "0":
        raise lab.Refusal(f"cannot start engine with {targets} targets {helpers} xs_helpers on {cores} cores")


def check_memory(options):
    """bio/bio_xstream.c, bio_nvme_init_ext. bio/bio_buffer.c, dma_alloc_chunk: the buffers are hugepages."""
    needed_mib = int(options["-t"]) * DMA_MIB_PER_TARGET
    if int(options.get("-r", 0)) < needed_mib:
        raise lab.Refusal(f"the DMA buffers need a mem_size of {needed_mib} MiB")
    if sum(map(kernel.hugepages, hardware.NODES)) * hardware.HUGEPAGE_KIB < needed_mib * 1024:
        raise lab.Refusal("too few hugepages for the DMA buffers")


def fabric_uri():
    """Mercury, na_ip_check_interface: the interface needs an address. na_ofi_verify_info: verbs needs its domain."""
    provider, interface = os.environ["D_PROVIDER"], os.environ["D_INTERFACE"]
    with socket.socket() as probe:
        try:
            address = socket.inet_ntoa(fcntl.ioctl(probe, SIOCGIFADDR, interface.encode().ljust(40, b"\0"))[20:24])
        except OSError:
            with open(os.environ.get("D_LOG_FILE", os.devnull), "a") as log:
                print("hg   ERR  src/cart/crt_hg.c:900 crt_hg_class_init() Could not initialize HG class.", file=log)
            raise lab.Refusal(f"No ifa_name match found for IP: {interface} has no address")
    domain = os.environ.get("D_DOMAIN", interface)
    if "verbs" in provider and not os.path.exists(f"/sys/class/net/{interface}/device/infiniband/{domain}"):
        raise lab.Refusal(f'No provider found for "{provider}" on domain "{domain}"')
    return f"{provider}://{address}:{os.environ['D_PORT']}"
