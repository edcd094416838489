"""Volumes with a limit on bytes and on operations: ext4 on loop devices, which the kernel throttles and counts. Needs root and Linux 6.2.

    with limited_volumes.cluster("weir", 3, Limits(mb_s=25, iops=600), mib=8192) as (cluster, volumes):
        before = limited_volumes.traffic(volumes)"""
import contextlib
import errno
import fcntl
import functools
import itertools
import tempfile
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import clusters
import disk
import harness

CGROUPS, BLOCK = Path("/sys/fs/cgroup"), Path("/sys/block")
LOOP_CTL_ADD, LOOP_CTL_REMOVE = 0x4C80, 0x4C81  # linux/loop.h
FIRST_DEVICE = 100  # Other programs take the lowest free device, so they do not inherit our settings.
SECTOR_BYTES = 512
# Without a limit, a writer that does not sync would be as fast as the page cache for minutes.
DIRTY_BYTES = 64 << 20
# As on a cloud volume, there is no cache to flush, and an operation has at most 256 KiB.
DEVICE_SETTINGS = {"queue/write_cache": "write through", "queue/max_sectors_kb": 256, "queue/read_ahead_kb": 128, "queue/rotational": 0,
                   "bdi/strict_limit": 1, "bdi/max_bytes": DIRTY_BYTES}


@dataclass(frozen=True)
class Limits:
    """Reads and writes each get this much."""
    mb_s: int
    iops: int


@dataclass(frozen=True)
class Volume:
    path: Path  # the mount point
    device: Path  # the folder in /sys/block of the device that is throttled and counted


def control_loop(request: int, number: int) -> bool:
    """Returns False if the device to add exists, or the device to remove is still in use."""
    with open("/dev/loop-control", "rb") as control:
        try:
            fcntl.ioctl(control, request, number)
        except OSError as error:
            if error.errno not in (errno.EEXIST, errno.EBUSY):
                raise
            return False
    return True


@contextlib.contextmanager
def loop_device(backing: Path, *options: str) -> Iterator[Path]:
    """The device is removed afterwards, and its settings and limits go with it."""
    number = next(n for n in itertools.count(FIRST_DEVICE) if control_loop(LOOP_CTL_ADD, n))
    device = Path(f"/dev/loop{number}")
    with contextlib.ExitStack() as stack:
        stack.callback(harness.wait_for, f"the removal of {device}", 60, functools.partial(control_loop, LOOP_CTL_REMOVE, number))
        harness.run(["losetup", *options, device, backing])
        stack.callback(harness.run, ["losetup", "--detach", device])
        for name, value in DEVICE_SETTINGS.items():
            (BLOCK / device.name / name).write_text(str(value))
        yield device


@contextlib.contextmanager
def new_volume(path: Path, mib: int) -> Iterator[Volume]:
    """The throttle sees operations before neighbours are merged, so it would count each block of ext4's journal as one.
    Therefore the file system is on a second device, which merges them and passes them to the throttled one."""
    image = path.with_suffix(".img")
    harness.run(["truncate", "--size", f"{mib}M", image])
    harness.run(["mkfs.ext4", "-q", "-F", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", image])
    path.mkdir()
    with loop_device(image) as lower, loop_device(lower, "--direct-io=on") as upper:
        harness.run(["mount", upper, path])
        try:
            yield Volume(path, BLOCK / lower.name)
        finally:
            harness.wait_for(f"unmounting {path}", 60, lambda: harness.run(["umount", path], check=False).returncode == 0, 0.2)


def require_controllers() -> None:
    """Version 2 charges writeback to the writer only if its group has both controllers."""
    if not {"io", "memory"} <= set((CGROUPS / "cgroup.subtree_control").read_text().split()):
        raise SystemExit(f"the controllers io and memory are needed: echo +io +memory > {CGROUPS}/cgroup.subtree_control")


def set_limits(volume: Volume, limits: Limits | None, group: Path) -> None:
    """None lifts the limits. With cgroups of version 2, they hold only for the processes in `group`."""
    device = (volume.device / "dev").read_text().strip()
    rates = {"bps": limits.mb_s * 1_000_000, "iops": limits.iops} if limits else {"bps": 0, "iops": 0}
    if (CGROUPS / "blkio").is_dir():
        # Version 1 charges writeback to the root group, so the rules for our devices have to be there.
        for direction, unit in itertools.product(("read", "write"), rates):
            (CGROUPS / f"blkio/blkio.throttle.{direction}_{unit}_device").write_text(f"{device} {rates[unit]}")
    else:
        (group / "io.max").write_text(device + "".join(f" {direction}{unit}={rates[unit] or 'max'}" for direction in "rw" for unit in rates))


@contextlib.contextmanager
def throttled(volumes: Sequence[Volume], limits: Limits) -> Iterator[Path | None]:
    """Yields the file to which the processes that use the volumes have to be added, if there is one."""
    if (CGROUPS / "blkio").is_dir():
        for volume in volumes:
            set_limits(volume, limits, CGROUPS)
        yield None
        return
    # Version 2 has no limits in the root group.
    require_controllers()
    group = Path(tempfile.mkdtemp(prefix="weir-bench-", dir=CGROUPS))
    try:
        for volume in volumes:
            set_limits(volume, limits, group)
        yield group / "cgroup.procs"
    finally:
        harness.wait_for(f"the end of the processes in {group}", 20, lambda: not (group / "cgroup.procs").read_text())
        group.rmdir()


@contextlib.contextmanager
def cluster(peer: str, nodes: int, limits: Limits, mib: int, settings: Mapping[str, object] | None = None) -> Iterator[tuple[Any, list[Volume]]]:
    """A running cluster whose nodes each have their log directory on a volume of that size."""
    disk.keep_mounts_private()
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="weir-volumes-")))
        volumes = [stack.enter_context(new_volume(folder / f"volume-{node}", mib)) for node in range(1, nodes + 1)]
        members = stack.enter_context(throttled(volumes, limits))
        stopped = clusters.start(peer, nodes, {"log.segment.delete.delay.ms": 0, **(settings or {})})
        for node, volume in enumerate(volumes, 1):
            (volume.path / "data").mkdir()
            Path(stopped.dir, f"data-{node}").symlink_to(volume.path / "data")
        running = stack.enter_context(stopped)
        if members:
            for pid in clusters.pids(running):
                members.write_text(str(pid))
        yield running, volumes


def traffic(volumes: Sequence[Volume]) -> Counter[str]:
    """All that has reached the devices so far, including writeback and the file system's own journal."""
    total: Counter[str] = Counter()
    for volume in volumes:
        reads, _, sectors_read, _, writes, _, sectors_written = map(int, (volume.device / "stat").read_text().split()[:7])
        total.update(operations=reads + writes, read_bytes=sectors_read * SECTOR_BYTES, written_bytes=sectors_written * SECTOR_BYTES)
    return total
