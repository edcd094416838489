#!/usr/bin/env python3
"""`weir` leaves the simulator and the deliberate bugs to `weir-lab`."""
import os
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../e2e"))
from harness import WEIR, main  # noqa: E402


def output(*words, code=0):
    r = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
    assert r.returncode == code, f"{words}: exit {r.returncode}\n{r.stdout}"
    return r.stdout


def test_weir_has_no_simulator_and_no_writable_switch():
    """Every set of switches is read-only data. One that is missing from tools/weir/switches_off.cc is not."""
    symbols = output("nm", "--demangle", WEIR)
    assert "weir::sim::" not in symbols
    switches = re.findall(r" (\w) (weir::[\w:]+::g_(?:\w*faults|mutations))$", symbols, re.M)
    assert switches and all(kind in "Rr" for kind, _ in switches), switches


def test_weir_starts_the_lab():
    """weir-lab is found next to the real file; without it, the error says how to get it."""
    with tempfile.TemporaryDirectory() as folder:
        link, copy = os.path.join(folder, "link"), os.path.join(folder, "weir")
        os.symlink(os.path.abspath(WEIR), link)
        assert "ack-before-isr" in output(link, "sim", "--list")
        assert "there is no mutation 'none'" in output(link, "server", "unread", "--mutate", "none", code=2)
        shutil.copy(WEIR, copy)
        assert "--seed" in output(copy, "sim", "--help")
        for args in (("sim",), ("server", "unread", "--mutate", "ack-before-isr"), ("drill", "run", "cut", "--mutate", "ack-before-isr")):
            assert "tools/build release weir-lab" in output(copy, *args, code=1)
        os.symlink(copy, os.path.join(folder, "weir-lab"))
        assert "a copy of weir" in output(copy, "sim", code=1)


def test_version():
    """Both spellings print the same line."""
    assert re.fullmatch(r"weir \d+\.\d+\.\d+( \(commit [0-9a-f]{12,}\))?\n", output(WEIR, "--version"))
    assert output(WEIR, "version") == output(WEIR, "--version")


if __name__ == "__main__":
    main([test_weir_has_no_simulator_and_no_writable_switch, test_weir_starts_the_lab, test_version])
