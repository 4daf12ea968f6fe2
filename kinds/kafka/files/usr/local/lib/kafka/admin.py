"""The commands of kafka-admin. Most are the scripts of the same name in kind.yaml, and can be repeated like those."""

import sys
from collections.abc import Callable

import backup
import health
import joining
import leaving
import metrics
import moving
import node
import peers
import restore
import server
import trial
import upkeep

COMMANDS: dict[str, Callable[..., None]] = {
    "add-copies": moving.add_copies,
    "backup": backup.write,
    "complete": joining.complete,
    "configure": server.configure,
    "demote": leaving.demote,
    "fewest": leaving.fewest,
    "forget": leaving.forget,
    "found": joining.found,
    "join": joining.join,
    "metrics": metrics.report,
    "peers": peers.serve,
    "reload": upkeep.reload,
    "remove-lost": leaving.remove_lost,
    "restart": server.restart,
    "restore": restore.restore,
    "review": health.review,
    "shed": leaving.shed,
    "tend": upkeep.tend,
    "test-restore": trial.test_restore,
    "unpack": restore.unpack,
    "watch": health.watch,
}


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS:
        sys.exit(f"usage: kafka-admin COMMAND [ARGUMENT...]; the commands are {', '.join(COMMANDS)}")

    try:
        COMMANDS[sys.argv[1]](*sys.argv[2:])
    except node.ERRORS as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
