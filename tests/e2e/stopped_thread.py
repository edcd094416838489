"""Stops one thread of another process, as a debugger does. The other threads keep running."""
import contextlib
import ctypes
import os

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000  # __WALL


@contextlib.contextmanager
def stopped_thread(thread_id):
    """The thread continues after the block, unless its process has been killed."""
    ptrace = ctypes.CDLL(None, use_errno=True).ptrace
    for request in PTRACE_SEIZE, PTRACE_INTERRUPT:
        if ptrace(request, thread_id, None, None) != 0:
            raise OSError(ctypes.get_errno(), "ptrace has failed")
    os.waitpid(thread_id, WAIT_FOR_THREADS)
    try:
        yield
    finally:
        if ptrace(PTRACE_DETACH, thread_id, None, None) != 0:
            os.waitpid(thread_id, WAIT_FOR_THREADS)  # only then does the parent learn of the end
