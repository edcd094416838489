"""Keeps the finished cases of a campaign, so that an interrupted one can resume, but only with the same product and peers."""
import hashlib
import json
import re
import sys
from pathlib import Path
from typing import Any

import clusters
import harness

FOLDER = clusters.ROOT / "build/headline"
RESULT, PROGRAM = FOLDER / "result.json", FOLDER / "program.json"
NOT_THE_PRODUCT = (":!bench", ":!docs", ":!tests", ":!*.md")

Json = dict[str, Any]


def git(*words: str) -> str | None:
    done = harness.run(["git", "-C", clusters.ROOT, *words], check=False)
    return None if done.returncode else str(done.stdout)


def program() -> Json:
    """Describes the program that is measured. `edits` stands for the changes of the product that are not committed."""
    version, commit = re.findall(r"weir (\S+)(?: \(commit (\w+))?", harness.run([harness.WEIR, "--version"]).stdout)[0]
    with open(harness.WEIR, "rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    edits = hashlib.sha256((git("diff", "HEAD", "--", *NOT_THE_PRODUCT) or "").encode()).hexdigest()
    return {"version": version, "commit": commit, "digest": digest, "edits": edits}


def is_same_product(then: Json, now: Json) -> bool:
    """The program contains the name of its commit, so every commit changes its digest. Then the sources decide."""
    if then["digest"] == now["digest"]:
        return True
    if then["commit"] == now["commit"] or then["edits"] != now["edits"]:
        return False
    return git("diff", "--name-only", then["commit"], now["commit"], "--", *NOT_THE_PRODUCT) == ""


def resume(now: Json) -> Json | None:
    """Returns the result so far, if there is one."""
    if not RESULT.exists():
        return None
    then = json.loads(PROGRAM.read_text())
    if not is_same_product(then, now):
        sys.exit(f"the cases in {FOLDER} were measured with another Weir (commit {then['commit']}), and the product has changed since.\n"
                 "Use --fresh to discard them, or WEIR_BIN to name that program. Runs with --seconds or --pairs leave them alone.")
    return dict(json.loads(RESULT.read_text()))


def name_peer(result: Json, peer: str, version: str) -> None:
    """A result has one version of each peer."""
    if (then := result["peers"].setdefault(peer, version)) != version:
        sys.exit(f"the cases in {FOLDER} were measured with {peer} {then}, but {version} is installed now. Use --fresh to discard them.")


def begin(now: Json) -> None:
    FOLDER.mkdir(parents=True, exist_ok=True)
    RESULT.unlink(missing_ok=True)
    write(PROGRAM, now)


def write(path: Path, result: Json) -> None:
    """Replaces the file at once. Each run has one line."""
    text = re.sub(r"\{[^{}]*\}", lambda run: json.dumps(json.loads(run[0])), json.dumps(result, indent=1))
    unfinished = path.with_name(path.name + ".new")
    unfinished.write_text(text + "\n")
    unfinished.replace(path)
