"""The faults of the campaign. Each returns when its victim runs again."""
import random
import time
from functools import partial
from pathlib import Path
from typing import Callable, List, NamedTuple, Sequence

from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import Database
from assent_testkit.programs import BIN
from assent_testkit.testbed import Daemon
from assent_testkit.waiting import wait_until
from outbox_subscriptions import Subscription


class Fault(NamedTuple):
    kind: str
    victim: str
    inject: Callable[[], None]


def _kill(daemons: Sequence[Daemon], seconds: float) -> None:
    for daemon in daemons:
        daemon.stop()
    time.sleep(seconds)
    for daemon in daemons:
        daemon.start()


def _delay_commits(database: Database, seconds: float) -> None:
    """Leaves transactions half committed, so that an early message would be noticed."""
    with database.gate.closed():
        time.sleep(seconds)


def draw_faults(dice: random.Random, bed: OutboxCluster, subscriptions: Sequence[Subscription],
                rounds: int) -> List[Fault]:
    """Each round kills every agent, database and broker, the leader, and all coordinators. The
    switchovers are first, because a new replica replays everything that came before. A single
    round switches only one database over."""
    def pause() -> float:
        return dice.uniform(0.2, 1.5)

    databases = list(bed.databases.values())
    switched = databases[::-1] if rounds > 1 else [dice.choice(databases)]  # MySQL replays slowest.
    faults = [Fault("switchover", one.resource, one.switch_over) for one in switched]
    for _ in range(rounds):
        round = [
            Fault("coordinator kill", "the leader", lambda: _kill([bed.leader()], 0.5)),
            Fault("coordinator kill", "all", partial(_kill, bed.nodes, pause())),
            *(Fault("agent kill", agent.name, partial(_kill, [agent], pause()))
              for agents in bed.agents_of.values() for agent in agents),
            *(Fault("database kill", one.resource, one.crash) for one in databases),
            *(Fault("commit delay", one.resource, partial(_delay_commits, one, 1 + pause()))
              for one in databases),
            *(Fault("broker kill", one.name, one.crash_broker) for one in subscriptions)]
        dice.shuffle(round)
        faults += round
    return faults


def _run_as(daemon: Daemon, programs: Path) -> None:
    daemon.program = programs / daemon.program.name
    _kill([daemon], 0)


def _upgrade_tables(bed: OutboxCluster, database: Database) -> None:
    """With a backlog. The command fails while a publisher holds its locks for 2 s."""
    def until_done(*command: str) -> None:
        wait_until(f"{command} succeeds", lambda: "assentctl:" not in bed.ctl(
            "", *command, exits=(0, 1)).replace("assentctl: warning", ""))

    until_done("outbox", "pause", database.resource, "events")
    wait_until("messages are undelivered",
               lambda: database.count("outbox WHERE destination = 'events'") >= 10)
    until_done("resource", "init", database.resource, "--outbox", "--upgrade")
    database.server.run(f"SELECT head_id FROM {database.tables}blocks")
    until_done("outbox", "resume", database.resource, "events")


def upgrade_steps(bed: OutboxCluster, released: Path) -> List[Fault]:
    """For a cluster that runs the released programs. One agent of each database returns to them."""
    return [*(Fault("upgrade", one.name, partial(_run_as, one, BIN)) for one in bed.servers),
            *(Fault("table upgrade", one.resource, partial(_upgrade_tables, bed, one))
              for one in bed.databases.values()),
            *(Fault("downgrade", first.name, partial(_run_as, first, released))
              for first, *_ in bed.agents_of.values())]
