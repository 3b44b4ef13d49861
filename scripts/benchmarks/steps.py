"""The planner of steps, on the synthetic systems of its simulator."""
from .bench import Bench, measures
from .process import figures, output


@measures("planned steps, 120 hosts", "planning, 1,024 hosts")
def planner(bench: Bench) -> None:
    runs = [figures(output([bench.build / "tests/sim/steps/steps_sim", "measure"])) for _ in range(bench.few_runs)]
    bench.table.value("planned steps, 120 hosts", [run["six_racks"] for run in runs], "steps",
                      "a drain of 6 racks, 40 half-full pools, up to 20 hosts", at_most=8)
    for treatment in ("hold", "degrade", "drain"):
        for key, pools in (("all", "all hosts"), ("some", "32 random hosts"), ("half", "512 random hosts")):
            bench.table.value(f"planning, 1,024 hosts, {treatment}, pools on {pools}",
                              [run[f"{treatment}_{key}"] for run in runs], "s",
                              "CPU time; 500 pools, up to 32 hosts in a step", at_most=1)
