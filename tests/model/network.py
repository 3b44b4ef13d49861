"""A network namespace for each host. The driver routes between them, and always reaches all of them."""
import shutil
import socket
import subprocess
from pathlib import Path

ISOLATED = Path(__file__).resolve().parents[1] / "e2e/isolated"
ROUTER = "10.0.0.254"
PROBE = "ip link add type veth && ip rule add blackhole && echo 1 >/proc/sys/net/ipv4/ip_forward"


def why_unavailable():
    """What keeps the driver from filtering packets, or None."""
    for tool in "ip", "nsenter", "unshare":
        if not shutil.which(tool):
            return f"{tool} is missing"
    if [name for _, name in socket.if_nameindex() if is_up(name)] != ["lo"]:
        return "needs root and tests/e2e/isolated"
    if subprocess.run(["unshare", "--net", "--mount", "sh", "-c", PROBE], capture_output=True).returncode:
        return "cannot create veth devices and routing rules"
    return None


def is_up(interface):
    return bool(int(Path(f"/sys/class/net/{interface}/flags").read_text(), 16) & 1)


def ip(command, prefix=()):
    subprocess.run([*prefix, "ip", *command.split()], check=True)


class Loopback:
    """All hosts share the driver's namespace, so nothing can be cut."""
    interface = "lo"
    cuts = ()

    def attach(self, number):
        """Returns the host's address, and the words that run a command on it."""
        return f"127.0.0.{number}", []

    def heal(self):
        self.cuts = ()

    def close(self):
        self.heal()


class Routed:
    interface = "eth0"

    def __init__(self):
        self.holders, self.cuts = {}, []
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")

    def attach(self, number):
        address, link = f"10.0.0.{number}", f"host{number}"
        # It holds the namespace until its input closes, so it cannot outlive the driver.
        holder = subprocess.Popen([ISOLATED, "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE)
        holder.stdout.readline()
        ip(f"link add {link} type veth peer name eth0 netns {holder.pid}")
        self.holders[link] = holder
        for command in f"address add {ROUTER}/32 dev {link}", f"link set {link} up", f"route add {address} dev {link}":
            ip(command)
        prefix = ["nsenter", "--target", str(holder.pid), "--net", "--mount", "--root", "--wd"]
        for command in (f"address add {address}/32 dev eth0", "link set eth0 up", f"route add {ROUTER} dev eth0",
                        f"route add default via {ROUTER} src {address}"):
            ip(command, prefix)
        return address, prefix

    def cut(self, sender, receiver, port=None):
        """Silently drops the packets of one direction: all, or those from and to one TCP port."""
        for match in [f"ipproto tcp {end} {port}" for end in ("sport", "dport")] if port else [""]:
            rule = f"pref 100 from {sender.ip} to {receiver.ip} {match} blackhole"
            ip(f"rule add {rule}")
            self.cuts.append(rule)

    def heal(self):
        while self.cuts:
            ip(f"rule delete {self.cuts.pop()}")

    def close(self):
        self.heal()
        for link, holder in self.holders.items():
            ip(f"link delete {link}")
            holder.communicate()
