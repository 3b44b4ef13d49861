#!/usr/bin/env python3
"""Checks against a running Prometheus; the first two wait for their condition.

usage: check.py query URL EXPR...      each expression returns data
       check.py dashboard URL FILE     each query of a Grafana dashboard returns data
       check.py names URL FILE...      each metric that the files name exists, and the first file names all
       check.py kept URL JOB FILE...   the filter in JOB keeps the metrics that the files use, and no others
       check.py serve PORT FILE       serves that page of metrics on loopback; its counters rise at each scrape
"""
import http.server
import itertools
import json
import re
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

DEADLINE_S = 90
VARIABLES = {"$job": "daos", "$__rate_interval": "5m"}
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def api(url, path, **params):
    """Returns None while Prometheus is starting. An invalid query ends the check."""
    try:
        with opener.open(f"{url}/api/v1/{path}?{urllib.parse.urlencode(params)}", timeout=DEADLINE_S) as reply:
            return json.load(reply)["data"]
    except urllib.error.HTTPError as error:
        if error.code != 503:
            sys.exit(f"{params}: {error.read().decode()}")
    except urllib.error.URLError:
        pass
    return None


def has_data(url, expr):
    data = api(url, "query", query=expr)
    return data is not None and any(series["value"][1] != "NaN" for series in data["result"])


def wait_for_data(url, exprs):
    deadline = time.monotonic() + DEADLINE_S
    while exprs := [expr for expr in exprs if not has_data(url, expr)]:
        if time.monotonic() > deadline:
            sys.exit("no data:\n" + "\n".join(exprs))
        time.sleep(0.25)


def dashboard_queries(path):
    with open(path) as file:
        dashboard = json.load(file)
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", variable["query"]).groups()
            yield f'{metric}{{{label}="{VARIABLES["$" + variable["name"]]}"}}'
    for panel in dashboard["panels"]:
        assert bool(panel.get("targets")) == (panel["type"] != "row"), panel["title"]
        assert not panel.get("panels"), "the panels of a collapsed row are not checked"
        for target in panel.get("targets", []):
            yield re.sub(r"\$\w+", lambda match: VARIABLES[match[0]], target["expr"])


def metric_names(path):
    with open(path) as file:
        names = re.findall(r"\bdaos_(?:certificate|health|mgmt|pool|rpc|server|system)_\w+|\bengine_\w+", file.read())
    return {re.sub(r"_(bucket|count)$", "", name) for name in names if not name.endswith("_")}  # not a filter's prefix


def check_names(url, manual, *others):
    # The metadata has only the metrics of the latest scrapes.
    exported = set(api(url, "metadata")) | {name for name in api(url, "label/__name__/values")
                                            if not re.search(r"_(bucket|sum|count)$", name)}
    for path in (manual, *others):
        assert not metric_names(path) - exported, f"{path}: not exported: {metric_names(path) - exported}"
    missing = {name for name in exported if name.startswith("daos_")} - metric_names(manual)
    assert not missing, f"{manual}: missing: {missing}"


def check_kept(url: str, job: str, *paths: str) -> None:
    keep = re.compile(re.sub(r"\\\n *", "", Path(job).read_text().split('"')[1]))
    words = {word for path in paths for word in re.findall(r"\w+", Path(path).read_text())}
    families = {re.sub(r"_bucket$", "", word) for word in words}
    for name in api(url, "label/__name__/values"):
        if re.match(r"(daos|engine|process)_", name):
            used = name in words or re.sub(r"_(sum|count)$", "", name) in families
            assert used == bool(keep.fullmatch(name)), f"{name} is {'dropped' if used else 'kept in vain'}"


def serve(port: str, path: str) -> None:
    with open(path) as file:
        page = file.read()
    counters = set(re.findall(r"# TYPE (\w+) counter", page))
    scrapes = itertools.count(1)

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            factor = next(scrapes)
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write(re.sub(r"(?m)^(\w+)({.*}) (\S+)$", lambda m: f"{m[1]}{m[2]} {float(m[3]) * factor}"
                                    if m[1] in counters else m[0], page).encode())

    http.server.HTTPServer(("127.0.0.1", int(port)), Handler).serve_forever()


def main(command, url, *args):
    if command == "names":
        check_names(url, *args)
    elif command == "kept":
        check_kept(url, *args)
    elif command == "serve":
        serve(url, *args)
    else:
        wait_for_data(url, {"query": lambda: args, "dashboard": lambda: list(dashboard_queries(*args))}[command]())


if __name__ == "__main__":
    main(*sys.argv[1:])
