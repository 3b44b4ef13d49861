"""Turns avocado's results into one verdict for each test method, and counts them."""

import json
import re
from collections import Counter
from pathlib import Path
from typing import Any

from plan import TestFile

VERDICTS = ("passed", "failed", "skipped", "left out", "not run")
SKIPPED = ("SKIP", "CANCEL")


def is_load_error(variant: dict[str, Any]) -> bool:
    """For a test file that it cannot import, avocado gives the whole traceback as the reason."""
    return variant["status"] == "ERROR" and bool(re.match(r"Traceback.*\n.* in load_module\n", variant["fail_reason"]))


def shorten(text: str) -> str:
    """Keeps the end too, where a cause usually is."""
    text = " ".join(text.split())
    return text if len(text) <= 300 else f"{text[:150]} ... {text[-145:]}"


def verdict(results: Path, test: TestFile, method: str) -> tuple[str, str]:
    """A method passes if none of its variants fails and the test does not skip all of them."""
    folder = results / test.name
    if test.methods[method]:
        return "left out", test.methods[method]
    if not (folder / "ended").exists():
        return "not run", ""
    if method not in json.loads((folder / "job.json").read_text())["methods"]:
        return "not run", f"{folder} holds the results of other methods"
    if problem := (folder / "ended").read_text():
        return "not run", problem
    file = folder / "results.json"
    variants = [variant for variant in (json.loads(file.read_text())["tests"] if file.exists() else [])
                if re.search(rf"\.{method}(;|$)", variant["id"])]
    if not file.exists() and (folder / "job.log").exists():
        return "failed", f"avocado left no results; see {folder}/job.log"
    if not variants:
        return "not run", f"the launcher did not start it; see {folder}/launch.log"
    if all(is_load_error(variant) for variant in variants):
        return "not run", f"cannot be loaded: {variants[0]['fail_reason'].strip().splitlines()[-1]}"
    variants, skipped = [v for v in variants if v["status"] not in SKIPPED], variants[0]
    if not variants:
        return "skipped", skipped["fail_reason"]
    bad = [variant for variant in variants if variant["status"] not in ("PASS", "WARN")]
    if bad:
        return "failed", f"{len(bad)} of {len(variants)}: {bad[0]['status']} {bad[0]['fail_reason']}"
    return "passed", ""


def print_file(results: Path, test: TestFile) -> None:
    for method in test.methods:
        word, detail = verdict(results, test, method)
        print(f"{word:9}{test.name}:{method}  {shorten(detail)}".rstrip(), flush=True)


def print_counts(results: Path, tests: list[TestFile]) -> bool:
    """Returns whether every test that is not left out has run without a failure."""
    rows: dict[str, Counter[str]] = {}
    for test in tests:
        rows.setdefault(test.name.split("/")[0], Counter()).update(
            verdict(results, test, method)[0] for method in test.methods)
    print(f"\n{'':16}" + "".join(f"{word:>10}" for word in VERDICTS))
    for directory, row in rows.items():
        print(f"{directory:16}" + "".join(f"{row[word]:10}" for word in VERDICTS))
    total = sum(rows.values(), Counter())
    skipped = total["skipped"] + total["left out"] + total["not run"]
    print(f"{total['passed']} passed, {total['failed']} failed, {skipped} skipped")
    return total["failed"] + total["not run"] == 0
