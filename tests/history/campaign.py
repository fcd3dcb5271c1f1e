"""Injects seeded faults into a replicated database under load, and checks what Assent reports.
Usage: unshare --net python campaign.py DATABASE SEED FAULT..."""
import random
import sys
import time
from typing import Callable, Dict, List, Set

from assent_testkit.installation import LOSSES, Host, Installation
from assent_testkit.network import Network
from traffic import Traffic, Worker


class Campaign:
    """Each fault starts from a healthy primary with a synchronous standby."""

    def __init__(self, bed: Installation, network: Network, seed: str) -> None:
        self.bed = bed
        self.network = network
        self.random = random.Random(seed)
        self.traffic = Traffic(bed)
        bed.callback(self.traffic.cancel)
        self.workers: List[Worker] = []
        self.may_lose = False
        self.standby_intact = False
        self.torn_since_backup: Set[str] = set()

    def choose(self, variant: str, probability: float = 0.5) -> bool:
        chosen = self.random.random() < probability
        if chosen:
            print(f"    {variant}", flush=True)
        return chosen

    def run(self, fault: str) -> str:
        """Returns a summary."""
        if self.choose("new backup") or not self.bed.backup.exists():
            self.bed.primary.database.back_up(self.bed.backup)
            self.torn_since_backup.clear()
        self.warm_up()
        self.may_lose = self.standby_intact = False
        FAULTS[fault](self)
        first_findings = self.resume()
        self.settle()
        summary = self.check(first_findings, fault)
        self.repair()
        return summary

    def warm_up(self) -> None:
        """A second mark shows that the first is logged, so the backup lacks a logged mark."""
        self.workers = self.traffic.start(self.bed.primary)
        database = self.bed.primary.database
        for _ in range(2):
            mark = database.mark()
            self.traffic.wait_for("a mark is written", self.workers, lambda: database.mark() > mark)
        self.commit_some()

    def commit_some(self) -> None:
        self.traffic.wait_for_commits(self.workers, self.random.randint(2, 16))

    def resume(self) -> Dict[str, str]:
        """Returns the findings at the time of the first new commit."""
        workers = self.traffic.start(self.bed.primary)
        self.traffic.wait_for("the resource serves again", workers,
                              lambda: any(worker.commits for worker in workers))
        findings = self.bed.findings()
        self.traffic.wait_for_commits(workers, 2)
        return findings

    def settle(self) -> None:
        bed = self.bed
        self.network.heal()
        for node in bed.nodes:
            if not node.running:
                node.start()
        self.traffic.stop()

        def settled() -> bool:
            if bed.primary.database.prepared() or bed.ledger.database.prepared():
                return False
            return all(one["state"] == "HEURISTIC" for one in bed.report("list")["transactions"])

        bed.expect("all transactions have ended", settled)

    def check(self, first_findings: Dict[str, str], fault: str) -> str:
        bed = self.bed
        torn = {self.traffic.gtrid_of(entry): entry for entry in bed.differences()}
        listed, findings = bed.torn(), bed.findings()
        unlisted = {gtrid: entry for gtrid, entry in torn.items() if gtrid not in listed}
        assert not unlisted, f"torn, but not listed: {unlisted}; {findings}"
        # A backup also lacks later losses. Assent can't know that `repair` has undone them.
        self.torn_since_backup.update(torn)
        lost = self.torn_since_backup if fault == "restore" else set(torn)
        exact = {"lost"}
        if fault == "lossy_failover":  # MySQL is exact only if it has one of the last two marks.
            exact |= {"in_period"} if bed.kind == "mysql" else {"in_period", "unproven"}
        intact = {one: kind for one, kind in listed.items() if kind in exact and one not in lost}
        assert not intact, f"listed, but intact: {intact}; {findings}"
        if torn:
            assert LOSSES & set(first_findings), f"served without a finding: {first_findings}"
            assert LOSSES & set(findings) and bed.health()["state"] in ("problem", "unknown")
        if not self.may_lose:
            assert not torn, f"torn by a lossless fault: {torn}"
            assert not LOSSES & {*first_findings, *findings}, f"false alarm: {findings}; {listed}"
            for one in bed.report("list", "--state", "heuristic")["transactions"]:
                bed.expect(f"this is resolved:\n{bed.command('show', one['gtrid'])}",
                           lambda: "heuristic_outcome" not in bed.findings())
        return f"{len(torn)} torn, {len(listed)} listed"

    def repair(self) -> None:
        """Acts as the operator. After a lossless fault, Assent must need no command."""
        bed = self.bed
        if self.may_lose:
            entries = "', '".join(bed.differences())
            bed.ledger.database.run(f"DELETE FROM entries WHERE id IN ('{entries}')")
            for one in bed.report("list")["transactions"]:
                bed.command("forget", one["gtrid"])
            if LOSSES & set(bed.findings()):
                bed.clear()
        if not self.standby_intact:
            bed.build_standby(synchronous=True)
        bed.wait_until_healthy()
        assert not bed.differences()

    def remove_primary(self) -> None:
        bed = self.bed
        leader = bed.leader() if self.choose("with the leader", 0.4) else None
        self.network.remove(bed.primary.database.machine)
        if leader is not None:
            leader.stop()
        bed.primary.stop()

    def boot(self, host: Host, synchronous: bool = False) -> None:
        with self.traffic.slowed():
            host.database.boot(synchronous=synchronous)

    def wait_until_missed(self, host: Host) -> None:
        self.bed.expect("the agent is disconnected", lambda: not self.bed.is_connected(host))

    def expect_refusal(self) -> None:
        """Applications try the writable server on the other host, and must not commit there."""
        bed = self.bed
        strays = [worker for worker in self.traffic.start(bed.standby) if worker.way != "batch"]
        message = bed.wait_for_finding("server_refused")
        assert f"agent {bed.standby.agent.name} " in message, message
        self.traffic.wait_for("the copy was tried", strays,
                              lambda: all(worker.failures or worker.commits for worker in strays))
        assert not any(worker.commits for worker in strays), strays

    def cut_link(self) -> None:
        bed = self.bed
        primary = bed.primary.database.machine
        if self.choose("between the databases", 0.3):
            self.network.cut(primary, bed.standby.database.machine)
            self.traffic.wait_for("a transaction fails", self.workers,
                                  lambda: any(worker.failures for worker in self.workers))
        else:
            host = bed.standby if self.choose("of the standby", 0.3) else bed.primary
            self.network.cut(self.network.hub, host.database.machine)
            self.wait_until_missed(host)
        self.network.heal()
        self.standby_intact = True

    def remove_host(self) -> None:
        """The host returns with its disk."""
        host = self.bed.primary
        self.remove_primary()
        if self.choose("until it is missed"):
            self.wait_until_missed(host)
        self.network.heal()
        self.boot(host)
        host.agent.start()

    def crash(self) -> None:
        self.bed.primary.database.stop()
        self.boot(self.bed.primary, synchronous=True)

    def lossless_failover(self) -> None:
        bed = self.bed
        if self.choose("the agent survives", 0.3):
            bed.primary.database.stop()
        else:
            self.remove_primary()
        bed.standby.database.take_over()
        bed.swap_roles()

    def lossy_failover(self) -> None:
        bed = self.bed
        self.may_lose = True
        bed.primary.database.set_synchronous(False)
        self.network.cut(*self.network.hosts)
        self.commit_some()
        self.lossless_failover()

    def old_primary_returns(self) -> None:
        """A lossless failover away from an isolated host, which keeps running."""
        bed = self.bed
        self.network.isolate(bed.primary.database.machine)
        bed.standby.database.take_over()
        bed.swap_roles()
        self.resume()
        bed.standby.database.set_synchronous(False)
        self.network.heal()
        self.expect_refusal()

    def promote(self) -> None:
        self.bed.primary.database.set_synchronous(False)
        self.bed.standby.database.take_over()
        self.resolve_fork()

    def clone(self) -> None:
        bed = self.bed
        bed.primary.database.set_synchronous(False)
        bed.standby.stop()
        bed.standby.database.clone(bed.primary.database)
        self.boot(bed.standby)
        bed.standby.agent.start()
        self.resolve_fork()

    def resolve_fork(self) -> None:
        self.expect_refusal()
        self.commit_some()
        if self.choose("the operator accepts the copy", 0.4):
            self.may_lose = True
            self.bed.accept(self.bed.standby)
            self.bed.swap_roles()
        elif self.choose("the primary is away for a while"):
            self.remove_host()

    def restore(self) -> None:
        bed, host = self.bed, self.bed.primary
        self.may_lose = True
        position = host.database.position()
        if self.choose("the host is lost"):
            self.remove_primary()
        host.database.restore(bed.backup)
        bed.standby.database.stop()
        self.network.heal()
        if self.choose("it overtakes the old position", 0.7):
            with self.traffic.slowed():
                host.database.boot(hidden=True)
                host.database.overtake([counter + 100 for counter in position])
                host.database.shut_down()
        self.boot(host)
        if not host.agent.running:
            host.agent.start()
        found: Set[str] = bed.expect("the restore is noticed",
                                     lambda: {"server_refused", *LOSSES} & set(bed.findings()))
        if "server_refused" in found:  # The backup is older than the fence.
            bed.accept(host)


FAULTS: Dict[str, Callable[[Campaign], None]] = {fault.__name__: fault for fault in (
    Campaign.cut_link, Campaign.remove_host, Campaign.crash, Campaign.lossless_failover,
    Campaign.lossy_failover, Campaign.old_primary_returns, Campaign.promote, Campaign.clone,
    Campaign.restore)}


def main(kind: str, seed: str, *faults: str) -> None:
    with Network() as network, Installation(kind, network, nodes=3, link_silence_max_ms=3000,
                                            prepare_timeout_ms=10_000, apply_wait_ms=5000) as bed:
        bed.build_standby(synchronous=True)
        bed.wait_until_healthy()
        campaign = Campaign(bed, network, f"{kind} {seed}")
        for number, fault in enumerate(faults, 1):
            print(f"{time.strftime('%T')} {kind} {bed.name}, fault {number}: {fault}", flush=True)
            print(f"    passed: {campaign.run(fault)}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
