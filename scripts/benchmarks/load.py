"""Three hosts with upstream's engine, and a libdaos client that reads, writes and verifies."""
import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from .agent import Agent
from .bench import Bench, Side
from .cluster import SMALL_BUFFERS, Cluster
from .process import BenchError, figures, output


@dataclass
class Load:
    cluster: Cluster
    client: "subprocess.Popen[str]"

    def stop(self) -> dict[str, float]:
        """The figures of libdaos_load."""
        self.client.terminate()
        try:
            return figures(self.client.communicate(timeout=300)[0])
        except subprocess.TimeoutExpired:
            raise BenchError(f"I/O does not continue behind {self.cluster.side.name} daos_server") from None


def start_agent(stack: ExitStack, cluster: Cluster) -> dict[str, str]:
    """Returns the environment of its clients."""
    agent = Agent(cluster, cluster.side)
    stack.callback(agent.stop)
    agent.restart()
    return {"DAOS_AGENT_DRPC_DIR": str(agent.dir), "D_LOG_FILE": str(agent.dir / "client.log"),
            "D_POLL_TIMEOUT": "1000", **SMALL_BUFFERS}  # it would spin


@contextmanager
def under_load(bench: Bench, side: Side, peer: Path, hosts: int) -> Iterator[Load]:
    """The client uses the container `values` of the pool `bench`, which has rd_fac 1 from three hosts on."""
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(bench, hosts, side=side, upstream_engine=True))
        cluster.dmg("pool", "create", "--scm-size=512MB", f"--properties=rd_fac:{int(hosts > 2)}", "bench")
        env = start_agent(stack, cluster)
        output([peer / "daos", "container", "create", "bench", "values"], env)
        library = os.environ.get("LIBDAOS", str(peer.parent / "lib64/libdaos.so.2"))
        client = stack.enter_context(subprocess.Popen([bench.tool("libdaos_load"), library, "bench", "values"],
                                                      stdout=subprocess.PIPE, text=True, env={**os.environ, **env}))
        stack.callback(client.kill)
        if client.stdout is None or client.stdout.readline() != "running\n":
            raise BenchError("libdaos_load did not start")
        yield Load(cluster, client)
