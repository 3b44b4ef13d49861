"""Starts processes for init, and reaps them and every orphan of the host."""

import os
import pwd
import queue
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

# Keep libdaos from spinning, and from allocating gigabytes of network buffers.
ENVIRONMENT = {"D_POLL_TIMEOUT": "1000", "D_POST_INIT": "32", "D_POST_INCR": "32",
               "D_MRECV_BUF": "2", "FI_OFI_RXM_MSG_RX_SIZE": "128",
               "FI_OFI_RXM_BUFFER_SIZE": "4352", "LANG": "C.UTF-8", "SHELL": "/bin/bash"}

lock = threading.Lock()
waiting: dict[int, "Child"] = {}


class Child:
    def __init__(self, argv: list[str], user: str, env: dict[str, str], **streams: Any) -> None:
        account = pwd.getpwnam(user)
        env = ENVIRONMENT | {"PATH": Path("/etc/lab/path").read_text().strip(), "USER": user,
                             "LOGNAME": user, "HOME": account.pw_dir} | env
        self.status: queue.Queue[int] = queue.Queue()
        with lock:
            self.process = subprocess.Popen(
                argv, user=account.pw_uid, group=account.pw_gid, env=env, process_group=0,
                extra_groups=os.getgrouplist(user, account.pw_gid),
                cwd=account.pw_dir if os.path.isdir(account.pw_dir) else "/", **streams)
            waiting[self.process.pid] = self

    def wait(self) -> int:
        """The exit status, or the negated signal."""
        return self.status.get()


def reap_for_ever() -> None:
    while True:
        try:
            os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
            with lock:
                pid, status = os.waitpid(-1, os.WNOHANG)
                if child := waiting.pop(pid, None):
                    child.process.returncode = os.waitstatus_to_exitcode(status)
                    child.status.put(child.process.returncode)
        except ChildProcessError:
            time.sleep(0.02)
