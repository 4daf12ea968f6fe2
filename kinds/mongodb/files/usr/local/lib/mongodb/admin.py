"""The commands of mongodb-admin. Most are the scripts of the same name in kind.yaml, and can be repeated like those."""

import sys
from collections.abc import Callable

import changes
import health
import history
import joining
import loading
import node
import upkeep

COMMANDS: dict[str, Callable[..., None]] = {
    "before-test": loading.before_test,
    "catch-up": history.catch_up,
    "changes": changes.send,
    "complete": joining.complete,
    "confirm": history.confirm,
    "demote": joining.demote,
    "drain": joining.drain,
    "found": joining.found,
    "join": joining.join,
    "metrics": health.metrics,
    "rejoin": joining.rejoin,
    "reload": upkeep.reload,
    "restart": joining.restart,
    "restore": history.restore,
    "review": health.review,
    "revive": history.revive,
    "switchover": joining.switchover,
    "tend": upkeep.tend,
    "test-restore": loading.test_restore,
    "unpack": history.unpack,
    "watch": health.watch,
}


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS:
        sys.exit(f"usage: mongodb-admin COMMAND [ARGUMENT...]; the commands are {', '.join(COMMANDS)}")

    try:
        COMMANDS[sys.argv[1]](*sys.argv[2:])
    except node.ERRORS as error:
        sys.exit(node.explain(error))


if __name__ == "__main__":
    main()
