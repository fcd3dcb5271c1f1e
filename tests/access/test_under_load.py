"""The bank check while leaders, the policy and the transport change."""
import json
import random
import signal
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, Dict, Iterator, List, Tuple

import assent
from assent_testkit.policies import policy, tls_options
from assent_testkit.testbed import Testbed, databases, denied, insert, retry, unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Refused

WORKERS = 3


class Bank:
    """Each worker moves money from its account in PostgreSQL, as the first service, to its account
    in MariaDB, as the second, which joins."""

    def __init__(self, bed: Testbed, protocol: str = "2pc") -> None:
        self._bed = bed
        self._protocol = protocol
        self._stop = threading.Event()
        self._clients: List[Tuple[assent.Client, assent.Client]] = []
        self._workers: List[Any] = []
        # By account: the amount of each gtrid that was reported as committed.
        self.committed: Dict[str, Dict[str, int]] = {unique(): {} for _ in range(WORKERS)}
        for database in databases().values():
            database.run(*(f"INSERT INTO totals VALUES ('{one}', 0)" for one in self.committed))

    def connect(self, payer: str, payee: str) -> None:
        self._clients = [(self._bed.client(payer), self._bed.client(payee)) for _ in range(WORKERS)]

    @contextmanager
    def running(self) -> Iterator[None]:
        """Checks the books at the end."""
        with ThreadPoolExecutor(WORKERS) as pool:
            self._workers = [pool.submit(self._work, *one) for one in enumerate(self.committed)]
            try:
                self.wait_for_progress()
                yield
            finally:
                self._stop.set()
        for worker in self._workers:
            worker.result()
        self._check_books()

    def wait_for_progress(self, transfers: int = 5) -> None:
        goals = [(done, len(done) + transfers) for done in self.committed.values()]

        def reached() -> bool:
            for worker in self._workers:
                if worker.done():
                    worker.result()
            return all(len(done) >= goal for done, goal in goals)

        wait_until("every worker commits", reached)

    def _work(self, number: int, account: str) -> None:
        while not self._stop.is_set():
            payer, payee = self._clients[number]
            amount = random.randint(1, 99)
            change = f"UPDATE totals SET n = n + %s WHERE worker = '{account}'"
            try:
                # The key selects the group.
                with payer.transaction(protocol=self._protocol, client_key=unique()) as tx:
                    tx.lock(f"shop/{tx.gtrid}")
                    tx.execute_batch("bank_pg", [(change, [-amount]), insert(tx.gtrid)])
                    with payee.join(tx.headers(), key="credit") as joined:
                        joined.execute_batch("bank_my", [(change, [amount]), insert(tx.gtrid)])
            except (assent.Aborted, assent.JoinTooLate, assent.KeyInUse) as error:
                assert "access denied" not in str(error)
                continue
            except assent.OutcomeUnknown as error:
                assert "access denied" not in str(error)
                if not payer.resolve(tx.gtrid, HANG_TIMEOUT).committed:
                    continue
            self.committed[account][tx.gtrid] = amount

    def _check_books(self) -> None:
        cluster = self._bed.name
        told = {gtrid for done in self.committed.values() for gtrid in done}
        for sign, database in zip((-1, 1), databases().values()):
            wait_until("no branch is prepared", lambda: cluster not in str(database.prepared()))
            rows = database.run(f"SELECT id FROM entries WHERE id LIKE '{cluster}.%'")
            differing = told ^ {gtrid for gtrid, in rows}
            assert not differing, (database.kind, differing)
            for account, done in self.committed.items():
                balance = database.value(f"SELECT n FROM totals WHERE worker = '{account}'")
                assert balance == sign * sum(done.values()), (database.kind, account, balance)


class LeastPrivilege(unittest.TestCase):
    def kill_leaders(self, protocol: str = "2pc", **options: Any) -> None:
        bed = self.enterContext(Testbed(policy(), nodes=3, **options))
        bank = Bank(bed, protocol)
        bank.connect("shop", "billing")
        with bank.running():
            for guest in ("guest1", "guest2"):
                bed.submit(policy({f"monitor.{guest}": {}}))
                leader = bed.leader()
                self.assertEqual(leader.denials(), 0, leader.log.read_text())
                leader.stop()
                version = bed.apply(policy({f"monitor.{guest}": {}, "revoked": {"names": [guest]}}),
                                    force=True)
                bank.wait_for_progress()
                leader.start()
                leader.wait_for("access_policy_version", version)
                bed.wait_until_ready()
                bank.wait_for_progress(10)
        groups = {gtrid.split(".")[2] for done in bank.committed.values() for gtrid in done}
        self.assertEqual(len(groups), options.get("groups", 1))
        for node in bed.nodes:  # A console asks the leaders with its node's certificate.
            wait_until("the console is complete", lambda: {"leader", "live", "past", "metrics"} <=
                       set(json.loads(node.http("prometheus").fetch("/console/now")[1])))
        bed.ctl("prometheus", "status", exits=[0, 3])
        for server in bed.servers:
            self.assertEqual(server.denials(), 0, server.log.read_text())
        for node in bed.nodes:
            with denied("revoked"):
                retry(lambda: node.call("guest2", "GetStatus"))

    def test_raft(self) -> None:
        self.kill_leaders(groups=3)

    def test_etcd(self) -> None:
        self.kill_leaders(engine="etcd", groups=3)

    def test_three_phase(self) -> None:
        self.kill_leaders("3pc", three_phase=True)


class Migration(unittest.TestCase):
    def test_plaintext_to_tls_and_a_policy(self) -> None:
        bed = self.enterContext(Testbed(nodes=3, tls=False))
        bank = Bank(bed)
        bank.connect("", "")
        with bank.running():
            for mode in ("allow", "prefer", "require"):
                if mode == "require":
                    bank.connect("shop", "billing")
                    bank.wait_for_progress()
                for server in bed.servers:
                    server.stop(signal.SIGTERM)
                    server.options.update(tls_options(server.name), tls_mode=mode)
                    server.start()
                    bed.wait_until_ready()
                    bank.wait_for_progress()
            for mode in ("report", "enforce"):
                bed.apply(policy(mode=mode))
                bank.wait_for_progress()
        for server in bed.servers:
            with self.assertRaisesRegex(Refused, "UNAVAILABLE"):
                server.call("", "Offer")
