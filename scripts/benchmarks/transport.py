"""gRPC and the embedded engine's fabric, without a server."""
from collections import defaultdict

from .bench import Bench, measures
from .process import figures, output
from .table import samples


def repeat(bench: Bench, program: str) -> defaultdict[str, list[float]]:
    values = samples()
    for _ in range(bench.few_runs):
        for name, value in figures(output([bench.tool(program)])).items():
            values[name].append(value)
    return values


@measures("unary call", "server CPU per full RSA-3072 handshake", "1,000 open TLS connections",
          "fan-out to 1,024 hosts")
def grpc(bench: Bench) -> None:
    values, table, floors = repeat(bench, "rpc_bench"), bench.table, bench.floors
    for kind, label in (("plain", "plain"), ("tls", "TLS")):
        table.time(f"unary calls, {label}, 64 in flight", [1e6 / rate for rate in values[f"calls_{kind}_64"]], "us",
                   "time a call; one connection", floors.round_trip)
        for percentile in ("p50", "p99"):
            table.time(f"unary call, {label}, one in flight, {percentile}", values[f"call_{kind}_1_{percentile}"],
                       "us", "two processes", floors.round_trip)
    table.time("server CPU per full RSA-3072 handshake", values["handshake_server_cpu"], "ms",
               "CPU time of the accepting side", floors.signature)
    table.value("1,000 open TLS connections", values["connections_1000_tls"], "MiB", "growth of Rss", at_most=55)
    table.time("fan-out to 1,024 hosts, plain", values["fanout_1024_plain"], "s", "mock hosts in another process",
               floors.round_trip.times(1024))
    table.time("fan-out to 1,024 hosts, cold TLS", values["fanout_1024_tls"], "s", "a new connection to each host",
               floors.signature.times(1024))
    table.value("fan-out to 1,024 hosts, memory", values["fanout_1024_memory"], "MiB", "peak of the client", at_most=25)


@measures("call between engines", "requests of 1 MiB between engines", "idle node, processor")
def fabric(bench: Bench) -> None:
    values, table, floor = repeat(bench, "fabric_bench"), bench.table, bench.floors.round_trip
    for percentile in ("p50", "p99"):
        table.time(f"call between engines, {percentile}", values[f"fabric_call_{percentile}"], "us",
                   "64 bytes, ofi+tcp, two processes", floor)
    table.time("requests of 1 MiB between engines", [1e6 / rate for rate in values["fabric_throughput"]], "us",
               "time a request; 8 in flight", floor)
    table.value("idle node, processor", values["fabric_idle"], "%", "CPU time of 3 s without calls", at_most=1)
