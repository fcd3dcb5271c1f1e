"""Runs a command while a cluster is running. Its environment has COORDINATORS, COORDINATOR_PIDS,
POSTGRESQL_URL, MARIADB_URL, POSTGRESQL_AGENT, MARIADB_AGENT, the directory PROGRAMS, and the
timeout profile as JSON in TIMEOUT_PROFILE."""
import argparse
import json
import os
import signal
import subprocess
import sys
from contextlib import ExitStack
from typing import Dict

from assent_testkit import timeouts
from assent_testkit.cluster import Cluster, open_to_clients, unserved_mariadb
from assent_testkit.databases.log_receiver import synchronous_receiver
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.programs import BIN, ROOT


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("with-cluster", description=__doc__)
    parser.add_argument("--mysql", action="store_true",
                        help="use MySQL 9 in place of MariaDB, and set ASSENT_TEST_MYSQL")
    parser.add_argument("--unserved-mariadb", action="store_true",
                        help="point MARIADB_URL at a further server that no agent serves")
    parser.add_argument("--standby", action="store_true",
                        help="add a PostgreSQL server, PRIMARY_URL, whose commits wait for the "
                        "process STANDBY_PID")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    arguments = parser.parse_args()
    if not arguments.command:
        parser.error("the command is missing")
    return arguments


def _start(arguments: argparse.Namespace, cleanup: ExitStack) -> Dict[str, str]:
    """Returns the command's environment."""
    if arguments.mysql:
        os.environ.update(ASSENT_TEST_MYSQL="1", ASSENT_MYSQL=subprocess.check_output(
            [ROOT / "tests/support/fetch-server", "mysql-9"], text=True).strip())
    cluster = Cluster(mysql=arguments.mysql)
    variables = {
        **os.environ, **cluster.child_environment(), "PROGRAMS": str(BIN),
        "COORDINATOR_PIDS": ",".join(str(node.pid) for node in cluster.members.nodes),
        "TIMEOUT_PROFILE": json.dumps({"assentd": timeouts.COORDINATOR,
                                       "assent-agent": timeouts.AGENT})}
    if arguments.unserved_mariadb:
        variables["MARIADB_URL"] = unserved_mariadb(cleanup)
    if arguments.standby:
        url = variables["PRIMARY_URL"] = open_to_clients(Postgresql(cleanup))
        variables["STANDBY_PID"] = str(cleanup.enter_context(synchronous_receiver(url)).pid)
    return variables


def main() -> int:
    arguments = _arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # Runs the cleanups.
    with ExitStack() as cleanup:
        status = subprocess.call(arguments.command, env=_start(arguments, cleanup))
    return status


if __name__ == "__main__":
    sys.exit(main())
