"""The commands of hadoop-admin. Most are the scripts of the same name in kind.yaml, and can be repeated like those."""

import sys
from collections.abc import Callable

import backup
import daemons
import health
import joining
import leaving
import metrics
import node
import restore
import review
import trial
import upkeep


def configure(daemon: str) -> None:
    if daemon not in ("resourcemanager", "historyserver"):
        health.start_over()

    daemons.configure(daemon)
    if daemon == "namenode":
        joining.copy_names()


COMMANDS: dict[str, Callable[..., None]] = {
    "admit": leaving.admit,
    "backup": backup.write,
    "complete": joining.complete,
    "configure": configure,
    "drain": leaving.drain,
    "failover": review.failover,
    "fewest": leaving.fewest,
    "forget": leaving.forget,
    "found": joining.found,
    "join": joining.join,
    "leave-safe-mode": review.leave_safe_mode,
    "metrics": metrics.report,
    "reload": daemons.reload,
    "restore": restore.restore,
    "review": review.review,
    "shed": leaving.shed,
    "test-restore": trial.test_restore,
    "unpack": restore.unpack,
    "watch": upkeep.watch,
}


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS:
        sys.exit(f"usage: hadoop-admin COMMAND [ARGUMENT...]; the commands are {', '.join(COMMANDS)}")

    try:
        COMMANDS[sys.argv[1]](*sys.argv[2:])
    except node.ERRORS as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
