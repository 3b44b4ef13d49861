"""What the stand-ins share with the test: the record, the gates and the settings."""
import json
import os
import time

LAB = "/var/lab"
who = "test"  # each stand-in sets its own name


class Refusal(Exception):
    """The real part fails here. The default code is that of pbin.PrivilegedHelperRequestFailed."""

    def __init__(self, text, code=5, domain="pbin"):
        super().__init__(text)
        self.code, self.domain = code, domain


def read(path, default=""):
    try:
        with open(path) as file:
            return file.read().strip()
    except FileNotFoundError:
        return default


def write(path, text=""):
    """Another process sees the old or the new text."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    temporary = f"{path}.{os.getpid()}"
    with open(temporary, "w") as file:
        print(text, file=file)
    os.rename(temporary, path)


def remove(path):
    if os.path.lexists(path):
        os.unlink(path)


def run(*command, check=True):
    import subprocess  # most requests run nothing, and this import would double their cost
    done = subprocess.run(command, capture_output=True, text=True, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
    if check and done.returncode != 0:
        raise Refusal(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout.strip()


def record(kind, name, data=None, **more):
    line = json.dumps({"who": who, "kind": kind, "name": name, "data": data, **more}, separators=(",", ":"))
    with open(f"{LAB}/record", "ab", buffering=0) as file:
        file.write(f"{line}\n".encode())


def pass_gate(name):
    """Waits while the test holds this point. The gate engine.NAME holds every engine."""
    gates = [f"{LAB}/gates/{owner}.{name}" for owner in (who, who.rstrip("0123456789"))]
    if any(map(os.path.exists, gates)):
        record("held", name)
    while any(map(os.path.exists, gates)):
        time.sleep(0.02)


def take_time():
    """Hardware is not instant. Without this, requests that were sent together would seldom meet."""
    time.sleep(float(read(f"{LAB}/latency", "0.005")))


def spend(seconds):
    """Waits for a drive, by a clock that runs a thousand times as fast unless the test sets another scale."""
    time.sleep(seconds * float(read(f"{LAB}/time-scale", "0.001")))
