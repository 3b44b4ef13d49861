"""Puts and gets on the embedded engine."""
import shutil
import tempfile

from .bench import Bench, measures
from .cluster import Cluster
from .floors import fio_mib_per_second
from .process import cpu_seconds, figures, output
from .table import samples

CLIENTS = 64
VALUES_PER_CLIENT = 100


def micros_each(rates: list[float]) -> list[float]:
    return [1e6 / rate for rate in rates]


@measures("values of 4 KiB put on one target", "values of 4 KiB got from one target", "of plain LMDB",
          "values of 1 MiB")
def store(bench: Bench) -> None:
    """store_bench compares small values with plain LMDB itself."""
    if not shutil.which("fio"):
        print("skipped: values on the storage (fio is not installed)")
        return
    values, table = samples(), bench.table
    with tempfile.TemporaryDirectory(prefix="daos-bench.", dir="/var/tmp") as directory:
        for _ in range(bench.runs):
            write, read = (fio_mib_per_second(directory, mode) for mode in ("write", "read"))
            run = figures(output([bench.tool("store_bench")]))
            run.update(write=100 * run["store_put_1m"] / write, read=100 * run["store_get_1m"] / read)
            for name, value in run.items():
                values[name].append(value)
    table.time("values of 4 KiB put on one target", micros_each(values["store_put_4k"]), "us",
               "time a value; durable, 64 in flight", bench.floors.fsync)
    table.value("the same, of plain LMDB", values["store_put_4k_share"], "%", "LMDB commits 64 values", at_least=60)
    table.time("values of 4 KiB got from one target", micros_each(values["store_get_4k"]), "us",
               "time a value; 64 in flight", bench.floors.round_trip)
    table.value("values of 1 MiB put, of the device", values["write"], "%", "durable, 32 in flight; fio", at_least=80)
    table.value("values of 1 MiB got, of the device", values["read"], "%", "32 in flight; fio", at_least=80)


@measures("values of 4 KiB put by 64 clients", "values of 4 KiB got by 64 clients", "values by clients")
def clients(bench: Bench) -> None:
    values, table, floors = samples(), bench.table, bench.floors
    with Cluster(bench) as cluster:
        cluster.dmg("pool", "create", "--scm-size=1GiB", "bench")
        output([bench.ours.bin / "daos_kv", "-o", cluster.kv_config, "cont", "create", "bench", "values"])
        engine = cluster.hosts[0].engine_pid()
        for _ in range(bench.few_runs):
            before = cpu_seconds(engine)
            run = figures(output([bench.tool("client_bench"), cluster.kv_config, "bench", "values", str(CLIENTS),
                                  str(VALUES_PER_CLIENT), "4096"]))
            run["cpu"] = (cpu_seconds(engine) - before) / (2 * CLIENTS * VALUES_PER_CLIENT) * 1e6
            for name, value in run.items():
                values[name].append(value)
    table.time("values of 4 KiB put by 64 clients", micros_each(values["client_put"]), "us",
               "time a value; durable, one target", floors.fsync)
    table.time("values of 4 KiB got by 64 clients", micros_each(values["client_get"]), "us", "time a value",
               floors.round_trip)
    table.time("values by clients, engine's processor", values["cpu"], "us", "CPU time a put or get", floors.round_trip)
