"""Reduces the record of one life to the facts of each step that do not depend on chance."""
import json
import re
from collections import Counter, defaultdict

SET_UP = "set-up"  # what precedes the first step
ABOUT_DRIVES = {"SmdDevs", "BioHealth", "LedManage", "SetFaulty", "DevReplace"}
# What belongs to each engine: its drives, its VMDs, and its paths.
OWNED = [re.compile(r"0000:[345]|[45].0505|(daos|engine|pmem)0"),
         re.compile(r"0000:[bcd]|[cd].0505|(daos|engine|pmem)1")]
CHANGING_NAMES = {r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}": "UUID", r"daos_engine_\d+": "daos_engine_PID",
                  r"\d{16}-\d{16}|open-\d+": "SEGMENT", r"control_raft/metadata[12]": "control_raft/metadataN",
                  r"\d{8}T\d{6}Z-system-[0-9a-f]+": "TIME"}
# These depend on which engine joins first, and when.
BY_CHANCE = {"rank", "map_version", "incarnation"}
# Timers send these, or either engine's thread does.
UNORDERED = {"GroupUpdate", "GroupStatus", "PingRank", "Ping"}


def read_steps(path):
    """Returns {step: entries}. A drive's UUID becomes its serial number, and a device number its name."""
    text = path.read_text()
    for entry in map(json.loads, text.splitlines()):
        if entry["kind"] == "identity" and isinstance(entry["data"], int):
            text = text.replace(f'"Device":{entry["data"]}', f'"Device":"{entry["name"]}"')
        elif entry["kind"] == "identity":
            text = text.replace(entry["data"], entry["name"])
    for pattern, name in CHANGING_NAMES.items():
        text = re.sub(pattern, name, text)
    steps = defaultdict(list)
    entries = steps[SET_UP]
    for entry in map(json.loads, text.splitlines()):
        if entry["kind"] == "step":
            entries = steps[entry["name"]]
        else:
            entries.append(entry)
    if steps.pop("end", None) is None:
        raise SystemExit(f"{path}: this life did not end")
    return steps


def leaves(value, path):
    """Yields (path, text) for each leaf. For Go and protobuf, a zero is the same as a missing member."""
    if isinstance(value, dict):
        for name in sorted(value.keys() - BY_CHANCE):
            yield from leaves(value[name], f"{path}.{name}")
    elif isinstance(value, list) and any(isinstance(item, dict) for item in value):
        for item in value:
            yield from leaves(item, path)
    elif value:
        yield path, " ".join(map(str, value)) if isinstance(value, list) else str(value)


def members(name, value):
    """Returns {path: text}. The items of a list keep their order."""
    texts = defaultdict(list)
    for path, text in leaves(value, name):
        texts[path].append(text)
    return {path: " ".join(items) for path, items in texts.items()}


def name_of(entry):
    """BdevPrepare is three methods in one."""
    name, data = entry["name"], entry["data"]
    if entry["kind"] == "request" and name == "BdevPrepare":
        is_cleanup = data["CleanSpdkHugepages"] or data["CleanSpdkLockfiles"]
        name = "BdevReset" if data["Reset_"] else "BdevCleanup" if is_cleanup else name
    who = "root" if (entry["who"], entry["kind"]) == ("helper", "action") else entry["who"]
    return f"{who}.{name}"


def with_last_group(entries):
    """Both servers batch joins and send the group to any engine, so only the last group of a step is certain."""
    updates = [entry for entry in entries if (entry["kind"], entry["name"]) == ("request", "GroupUpdate")]
    others = [entry for entry in entries if entry["name"] != "GroupUpdate"]
    if not updates:
        return others
    uris = sorted(engine["uri"] for engine in updates[-1]["data"].get("engines", []))
    return [*others, {**updates[-1], "who": "engines", "data": uris}]


def owner_of(entry):
    """The index of the engine that an entry is about, or None if it is about the whole host."""
    if entry["who"] in ("engine0", "engine1"):
        return int(entry["who"][-1])
    owners = [index for index, owned in enumerate(OWNED) if owned.search(json.dumps(entry["data"]))]
    return owners[0] if len(owners) == 1 else None


def contents_of(entries):
    """Returns {path: the different values}. A value for the helper ends with @ENGINE, so that a swap shows."""
    values = defaultdict(set)
    for entry in entries:
        suffix = f"@{owner_of(entry)}" if "helper" in entry["who"] and owner_of(entry) is not None else ""
        for path, text in members(name_of(entry), entry["data"]).items():
            values[path].add(text + suffix)
    return {path: " | ".join(sorted(texts)) for path, texts in values.items()}


def order_for(engine, requests):
    """Engines are handled in parallel, so each has its own order. A request for the whole host counts once."""
    order = []
    for entry in requests:
        is_new_for_host = owner_of(entry) is None and name_of(entry) not in order
        if entry["name"] not in UNORDERED and (owner_of(entry) == engine or is_new_for_host):
            order.append(name_of(entry))
    return order


def resource_of(method):
    if method in ABOUT_DRIVES | {"BdevPrepare", "BdevScan", "BdevFormat"}:
        return "drives"
    return "metadata" if method.startswith("Metadata") else None


def overlapping(requests):
    """The requests that met another one for the same resource at the same program."""
    return [entry for entry in requests if resource_of(entry["name"]) is not None
            and resource_of(entry["name"]) in map(resource_of, entry.get("overlaps", []))]


class Step:
    def __init__(self, entries, earlier_files):
        entries = with_last_group(entries)
        self.requests = [entry for entry in entries if entry["kind"] == "request"]
        work = self.requests + [entry for entry in entries if entry["kind"] == "action"]
        self.counts = Counter(map(name_of, work))
        self.contents = {name: contents_of(entry for entry in work if name_of(entry) == name) for name in self.counts}
        self.orders = [order_for(engine, self.requests) for engine in (0, 1)]
        self.overlaps = {f"{entry['who']}.{resource_of(entry['name'])}" for entry in overlapping(self.requests)}
        self.failures = {name_of(entry) for entry in entries if entry["kind"] in ("refusal", "violation")}
        self.files = next((entry["data"] for entry in entries if entry["kind"] == "files"), earlier_files)
        self.written = {path for path, file in self.files.items()
                        if file.get("written") != earlier_files.get(path, {}).get("written")}


def read_life(directory):
    life, files = {}, {}
    for name, entries in read_steps(directory / "record").items():
        life[name] = Step(entries, files)
        files = life[name].files
    return life
