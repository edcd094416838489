"""Importing this module starts the script again in the Python that has the readers of Parquet (tools/setup --interop)."""
import os
import sys

from harness import CACHE

VENV = os.path.abspath(f"{CACHE}/venv-parquet")
if not os.path.isdir(VENV):
    sys.exit(f"{VENV} is missing: run tools/setup --interop")
if not os.path.samefile(sys.prefix, VENV):
    os.execv(f"{VENV}/bin/python", [f"{VENV}/bin/python", *sys.orig_argv[1:]])
