#!/usr/bin/env python3
"""Transfers money from PostgreSQL to MariaDB or MySQL in one transaction, with plain gRPC, psycopg2
and PyMySQL. It calls the agents only with --protocol 3pc, which requires agent-held sessions. Both
databases have accounts(id BIGINT PRIMARY KEY, balance BIGINT).

    pip install grpcio protobuf psycopg2-binary pymysql
    examples/python/stubs build/python-stubs
    PYTHONPATH=build/python-stubs examples/python/transfer.py \\
        127.0.0.1:7400 postgresql://postgres@127.0.0.1/bank root@127.0.0.1:3306/bank 1 2 50
    ... --protocol 3pc --postgres-agent 127.0.0.1:7410 --mariadb-agent 127.0.0.1:7420

Exit codes: 0 committed, 1 aborted, 2 usage error, 3 outcome unknown.
"""
import argparse
import random
import re
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import grpc
import psycopg2
import pymysql
from assent.v1 import branch_service_pb2 as agent_api, common_pb2
from assent.v1 import transaction_service_pb2 as tx_api
from assent.v1.branch_service_pb2_grpc import BranchServiceStub
from assent.v1.transaction_service_pb2_grpc import TransactionServiceStub

TRY_TIMEOUT = 20  # Seconds. Commit may take prepare_timeout and apply_wait: 10 s and 5 s.
PERMANENT_ERRORS = {grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.FAILED_PRECONDITION,
                    grpc.StatusCode.UNAUTHENTICATED, grpc.StatusCode.PERMISSION_DENIED,
                    grpc.StatusCode.UNIMPLEMENTED}


class WorkFailed(Exception):
    """A call to an agent failed. The drivers raise their own exceptions."""


def ask(method: Callable[..., Any], request: Any, retry_for: float = 30) -> Any:
    """Retries Commit or Rollback with the same gtrid until the outcome is known. Returns None if it
    stays unknown, which is neither success nor failure."""
    give_up, delay = time.monotonic() + retry_for, 0.01
    while True:
        try:
            reply = method(request, timeout=TRY_TIMEOUT)
            if reply.outcome in (common_pb2.OUTCOME_COMMITTED, common_pb2.OUTCOME_ABORTED):
                return reply
        except grpc.RpcError as error:
            if error.code() in PERMANENT_ERRORS:
                print(error.details(), file=sys.stderr)
                return None  # A retry would not help, but an earlier attempt may have taken effect.
        if time.monotonic() > give_up:
            return None
        time.sleep(delay * random.uniform(0.5, 1))
        delay = min(2 * delay, 0.5)


class Session:
    """An app-held branch. `run` sends one plain statement."""

    def __init__(self, resource: str, connection: Any, connection_id: int) -> None:
        self.resource, self.connection, self.connection_id = resource, connection, connection_id
        self.gid = ""
        self.sql = common_pb2.BranchStatements()  # None yet.
        self.prepared = False

    def run(self, sql: str, parameters: Sequence[int] | None = None) -> int:
        with self.connection.cursor() as cursor:
            cursor.execute(sql, parameters)
            return int(cursor.rowcount)

    def planned(self) -> Any:
        held = common_pb2.AppHeld(connection_id=str(self.connection_id),
                                  finisher=common_pb2.FINISHER_APP)
        return tx_api.BranchRequest(resource=self.resource, app_held=held)

    def begin(self, branch: Any, _remaining_ms: int) -> None:
        self.gid, self.sql = branch.gid, branch.statements
        for statement in [*self.sql.begin, *self.sql.tag]:
            self.run(statement)

    def prepare(self) -> None:
        # Once the last statement is sent, the branch may be prepared even if that call fails. Only
        # the transaction's outcome may end it then.
        *first, last = self.sql.prepare
        for statement in first:
            self.run(statement)
        self.prepared = True
        self.run(last)

    def abandon(self) -> None:
        """Rolls the branch back, unless it may be prepared."""
        if not self.prepared:
            self.run_ignoring_errors(self.sql.abandon)

    def run_ignoring_errors(self, statements: Iterable[str]) -> None:
        for statement in statements:
            try:
                self.run(statement)
            except (psycopg2.Error, pymysql.Error):
                pass  # The agent finishes the branch.

    def finish(self, outcome: int) -> bool:
        """Applies the outcome to a prepared branch. Returns whether it was committed here."""
        if outcome == common_pb2.OUTCOME_ABORTED:
            if self.prepared:
                self.run_ignoring_errors([self.sql.rollback])
            return False
        try:
            self.run(self.sql.commit)
            return True
        except (psycopg2.Error, pymysql.Error) as error:
            print(f"{self.resource}: the agent will commit the branch: {error}", file=sys.stderr)
            return False


class AgentBranch:
    """An agent-held branch: the agent runs, prepares and finishes it."""

    def __init__(self, resource: str, option: str, address: str) -> None:
        self.resource, self.place = resource, f"{option} {address}"
        self.agent = BranchServiceStub(grpc.insecure_channel(address))
        self.gid, self.kind, self.calls = "", "", 0

    def ask_agent(self, method: Callable[..., Any], request: Any) -> Any:
        try:
            return method(request, timeout=TRY_TIMEOUT)
        except grpc.RpcError as error:
            # The call may have taken effect. An identical retry is safe; this example rolls back.
            unreachable = error.code() == grpc.StatusCode.UNAVAILABLE
            advice = f"; is the agent for {self.resource} running there?" if unreachable else ""
            raise WorkFailed(f"{self.place}: {error.details()}{advice}") from error

    def run(self, sql: str, parameters: Sequence[int]) -> int:
        # Agents take the placeholders of the database, not those of Python's drivers.
        marks = [f"${i + 1}" if self.kind == "postgresql" else "?" for i in range(len(parameters))]
        statement = agent_api.Statement(
            sql=sql % tuple(marks), parameters=[common_pb2.Value(integer=p) for p in parameters])
        self.calls += 1
        reply = self.ask_agent(self.agent.Execute, agent_api.ExecuteRequest(
            gid=self.gid, seq=self.calls, statements=[statement]))
        if reply.results[0].HasField("error"):
            raise WorkFailed(f"{self.resource}: {reply.results[0].error.message}")
        return int(reply.results[0].rows_affected)

    def planned(self) -> Any:
        return tx_api.BranchRequest(resource=self.resource)

    def begin(self, branch: Any, remaining_ms: int) -> None:
        self.gid, self.kind = branch.gid, branch.kind
        self.ask_agent(self.agent.Open, agent_api.OpenRequest(
            gid=self.gid, agent_incarnation=branch.agent_incarnation, remaining_ms=remaining_ms))

    def prepare(self) -> None:
        """Done by the agent at Commit."""

    def abandon(self) -> None:
        """Done by the agent at Rollback."""

    def finish(self, _outcome: int) -> bool:
        return False  # Done by the agent.


Branch = Session | AgentBranch


def finish(transactions: Any, branches: Iterable[Branch], outcome: int) -> None:
    """Applies the outcome, and reports the branches that this process committed."""
    done = [branch.gid for branch in branches if branch.finish(outcome)]
    if not done:
        return
    try:
        # A busy service puts this into `finished` of its next Begin instead.
        transactions.ReportFinished(tx_api.ReportFinishedRequest(gids=done), timeout=1)
    except grpc.RpcError:
        pass  # The agent checks the database after finish_grace_ms (2 s).


def work(orders: Branch, stock: Branch, arguments: argparse.Namespace) -> bool:
    taken = orders.run("UPDATE accounts SET balance = balance - %s WHERE id = %s AND balance >= %s",
                       (arguments.amount, arguments.source, arguments.amount))
    given = stock.run("UPDATE accounts SET balance = balance + %s WHERE id = %s",
                      (arguments.amount, arguments.target))
    # An UPDATE that matches no row is not a database error, so check the row counts.
    return taken == 1 and given == 1


def own_sessions(arguments: argparse.Namespace) -> tuple[Branch, Branch]:
    postgres = psycopg2.connect(arguments.postgresql)
    address = re.fullmatch(r"(.+)@(.+):(\d+)/(.+)", arguments.mysql)
    if address is None:
        sys.exit(f"{arguments.mysql}: expected USER@HOST:PORT/DATABASE")
    user, host, port, database = address.groups()
    mysql = pymysql.connect(user=user, host=host, port=int(port), database=database)
    # The drivers must not begin or end transactions of their own.
    postgres.autocommit = True
    mysql.autocommit(True)
    return (Session("bank_pg", postgres, postgres.get_backend_pid()),
            Session("bank_my", mysql, mysql.thread_id()))


def agents_branches(arguments: argparse.Namespace) -> tuple[Branch, Branch]:
    return (AgentBranch("bank_pg", "--postgres-agent", arguments.postgres_agent),
            AgentBranch("bank_my", "--mariadb-agent", arguments.mariadb_agent))


def transfer(arguments: argparse.Namespace) -> int:
    three_phase = arguments.protocol == "3pc"
    branches = agents_branches(arguments) if three_phase else own_sessions(arguments)
    # By default gRPC resolves a name at most every 30 s, which delays reconnection.
    transactions = TransactionServiceStub(grpc.insecure_channel(
        arguments.coordinator, options=[("grpc.dns_min_time_between_resolutions_ms", 100)]))
    # Begin changes no data, so it is safe to retry. Each retry starts a new transaction.
    begun = transactions.Begin(
        tx_api.BeginRequest(label="transfer.py", timeout_ms=1000 * arguments.timeout,
                            protocol=tx_api.PROTOCOL_THREE_PHASE if three_phase else None,
                            branches=[branch.planned() for branch in branches]),
        timeout=TRY_TIMEOUT)
    if three_phase and begun.protocol != tx_api.PROTOCOL_THREE_PHASE:
        sys.exit("--protocol is 3pc, but the coordinator is too old for it: upgrade it")

    done = False
    try:
        for branch, registered in zip(branches, begun.branches):
            branch.begin(registered, begun.remaining_ms)
        if work(*branches, arguments):
            for branch in branches:
                branch.prepare()
            done = True
        else:
            print("no such account, or not enough money", file=sys.stderr)
    except (psycopg2.Error, pymysql.Error, WorkFailed) as error:
        # MariaDB and MySQL can prepare a branch after a failed statement, so roll back explicitly.
        print(error, file=sys.stderr)
    if done:
        if arguments.hold:
            print("executed" if three_phase else "prepared", begun.gtrid, flush=True)
            time.sleep(arguments.hold)
        reply = ask(transactions.Commit, tx_api.CommitRequest(gtrid=begun.gtrid))
    else:
        for branch in branches:
            branch.abandon()
        reply = ask(transactions.Rollback, tx_api.RollbackRequest(gtrid=begun.gtrid))
    if reply is None:
        print(f"UNKNOWN: check later with assentctl show {begun.gtrid}")
        return 3
    finish(transactions, branches, reply.outcome)
    print(common_pb2.Outcome.Name(reply.outcome), reply.abort.message)
    return 0 if reply.outcome == common_pb2.OUTCOME_COMMITTED else 1


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("coordinator", help="host:port")
    parser.add_argument("postgresql", help="postgresql://user@host:port/database")
    parser.add_argument("mysql", help="user@host:port/database")
    parser.add_argument("source", type=int, help="account in PostgreSQL")
    parser.add_argument("target", type=int, help="account in MariaDB or MySQL")
    parser.add_argument("amount", type=int)
    parser.add_argument("--timeout", type=int, default=60, help="transaction timeout in seconds")
    parser.add_argument("--hold", type=float, default=0,
                        help="seconds to pause before Commit, to leave time to kill a process")
    parser.add_argument("--protocol", choices=("2pc", "3pc"), default="2pc",
                        help="3pc: three-phase commit, on agent-held sessions; "
                             "the database addresses are then ignored")
    agents = [parser.add_argument(option, metavar="HOST:PORT", help="required with 3pc")
              for option in ("--postgres-agent", "--mariadb-agent")]
    arguments = parser.parse_args()
    for agent in agents if arguments.protocol == "3pc" else []:
        address = getattr(arguments, agent.dest) or "missing"
        if not re.fullmatch(r"[^\s/]+:\d+", address):
            parser.error(f"{agent.option_strings[0]} is {address}: with --protocol 3pc, pass the "
                         "HOST:PORT on which that agent listens")
    sys.exit(transfer(arguments))


if __name__ == "__main__":
    main()
