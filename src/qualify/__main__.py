"""Tests which known defects upstream's engine on this host has, and which of them the corrections cure.

Run it as root on a spare host. It starts small systems on ramdisks, in namespaces of its own, and leaves only the
result behind. See daos_qualify(8).
"""
import argparse
import json
import os
import platform
import signal
import sys
import tempfile
from pathlib import Path
from typing import Any, List, Optional

import installation
import result
from defects import CASES, CHECKS
from lab import Lab
from outcome import Refusal
from progress import Progress
from qualification import Qualification, identify
from sandbox import STOP_SIGNALS

DER_MISC = -1025  # the status of dmg's errors without a code


class LastValue(argparse.Action):
    """Stores a value like the default action, and names the earlier one that it replaces."""

    earlier: Any = None

    def __call__(self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, values: Any,
                 option_string: Optional[str] = None) -> None:
        if self.earlier not in (None, values):
            print(f'NOTICE: {option_string} is given more than once and only the last counts, '
                  f'so "{self.earlier}" is ignored', file=sys.stderr)
        self.earlier = values
        setattr(namespace, self.dest, values)


def case_list(text: str) -> List[str]:
    known = sorted(set(CASES) - set(CHECKS))
    for name in text.split(","):
        if name not in known:
            raise argparse.ArgumentTypeError(f'there is no case "{name}". The cases are: {", ".join(known)}')
    return text.split(",")


def parse(release: str, words: List[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="daos_qualify", description=__doc__, allow_abbrev=False)
    parser.add_argument("--engine", metavar="PATH", action=LastValue,
                        help="daos_engine or its wrapper script (default: found on PATH)")
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--output", metavar="FILE", type=Path, action=LastValue,
                        default=Path("engine_qualification.json"),
                        help="the file for the result, which must not exist (default: %(default)s)")
    either.add_argument("--cases", metavar="LIST", type=case_list, action=LastValue,
                        help="test only these defects, separated by commas, and write no result for servers")
    parser.add_argument("-j", "--json", action="store_true", help="print the result as JSON instead of a table")
    parser.add_argument("--version", action="version", version=f"%(prog)s {release}")
    return parser.parse_args(words)


def check_output(path: Path) -> None:
    """Servers may use an existing result, and the file may be something else."""
    if os.path.lexists(path):
        raise Refusal(f"{path} exists. Name a new file with --output.")
    try:
        tempfile.TemporaryFile(dir=path.parent).close()
    except OSError as error:
        raise Refusal(f"cannot write to {path.parent}: {error.strerror}. Name another file with --output.") from None


def qualify(programs: installation.Installation, release: str, cases: Optional[List[str]]) -> result.Document:
    if os.geteuid() != 0:
        raise Refusal("the test needs namespaces and ramdisks. Run it as root.")
    installation.check_memory()
    print(f"Testing {programs.engine} with the client {programs.daos}", file=sys.stderr, flush=True)
    lab, progress = Lab(programs), Progress()
    identity = identify(lab)
    evidence = Qualification(lab, identity, progress, cases or CASES).run()
    run = {"release": release, "architecture": platform.machine(), "cores": len(os.sched_getaffinity(0)),
           "seconds": progress.seconds()}
    return (result.partial if cases else result.final)(identity, evidence, run)


def save(document: result.Document, path: Path) -> None:
    try:
        result.save(document, path)
    except OSError as error:
        print(json.dumps(document), file=sys.stderr)
        raise Refusal(f"cannot write {path}: {error.strerror}. Save the line above as that file.") from None


def main(release: str, own_programs: str, idle_library: str, *words: str) -> int:
    """The launcher gives the first three arguments."""
    options = parse(release, list(words))
    for number in STOP_SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # as by nohup
            signal.signal(number, signal.default_int_handler)
    document, error = None, None
    try:
        if not options.cases:
            check_output(options.output)
        document = qualify(installation.find(Path(own_programs), idle_library, options.engine), release, options.cases)
        if not options.cases:
            save(document, options.output)
    except (Refusal, OSError) as refusal:
        error = str(refusal)
    except KeyboardInterrupt:
        error = "interrupted. The test's systems are removed, and no result is written."

    if options.json:
        print(json.dumps({"response": document, "error": error, "status": DER_MISC if error else 0}, indent=2))
    elif document is not None:
        print(result.table(document), flush=True)
    if error is not None:
        print(f"ERROR: daos_qualify: {error}", file=sys.stderr)
        return 1
    if options.cases:
        print("\nNo result is written, because servers need one of all cases.", file=sys.stderr)
        return 0
    print(f"\nWrites, a rebuild and a reintegration work. The result is in {options.output}, and has no site data.\n"
          'Name it with the key engine_qualification on each server (docs/qualification.md, "Use the result").',
          file=sys.stderr)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
