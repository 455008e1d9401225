"""Writes the generated parts of the libraries, or checks that they are up to date."""

import argparse
import importlib
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

import model

SDK = Path(__file__).resolve().parent.parent

# Each language has a module `emit_LANGUAGE` with `emit(api: model.Api) -> dict[str, str]`: the text of each file,
# by its path below sdk/.
LANGUAGES: list[str] = [
    "java",
    "python",
    "typescript",
]


def served(program: str) -> Any:
    """The document that this program serves."""
    with tempfile.TemporaryDirectory() as data:
        command = [program, "dev", "--empty", "--port", "0", "--data", data]
        try:
            node = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        except OSError as error:
            sys.exit(f"can't run {program}: {error.strerror}. Set QUORATE_BIN to the program, or give --document.")
        with node:
            try:
                for line in node.stdout or ():
                    if found := re.match(r"REST +(\S+)", line):
                        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                        with direct.open(f"{found[1]}/openapi.json", timeout=120) as reply:
                            return json.load(reply)
            finally:
                node.kill()
    sys.exit(f"{program} ended before it served its document")


def left_over(files: dict[str, str]) -> list[Path]:
    """Generated files beside these that are no longer generated."""
    wanted = {SDK / path for path in files}
    beside = {it for folder in {path.parent for path in wanted} for it in folder.glob("*") if it.is_file()}
    return sorted(it for it in beside - wanted if model.MARK.encode() in it.read_bytes()[:300])


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 sdk/generate", description=__doc__)
    parser.add_argument("languages", nargs="*", metavar="LANGUAGE", help=f"of {', '.join(LANGUAGES)}; all by default")
    parser.add_argument("--document", type=Path, help="an OpenAPI file; by default what QUORATE_BIN serves")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file would change")
    arguments = parser.parse_args()
    if unknown := set(arguments.languages) - set(LANGUAGES):
        parser.error(f"there is no language {min(unknown)}")
    if arguments.document:
        api = model.read(json.loads(arguments.document.read_bytes()))
    else:
        api = model.read(served(os.environ.get("QUORATE_BIN", "quorate")))

    files: dict[str, str] = {}
    for language in arguments.languages or LANGUAGES:
        files |= importlib.import_module(f"emit_{language}").emit(api)
    wanted = {SDK / path: text.encode() for path, text in files.items()}
    changed = [path for path, text in wanted.items() if not path.is_file() or path.read_bytes() != text]
    stale = changed + left_over(files)
    if arguments.check:
        for path in stale:
            print(f"{path.relative_to(SDK.parent)} is out of date; run: python3 sdk/generate", file=sys.stderr)
        return 1 if stale else 0
    for path in stale:
        if path in wanted:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(wanted[path])
        else:
            path.unlink()
    return 0


sys.exit(main())
