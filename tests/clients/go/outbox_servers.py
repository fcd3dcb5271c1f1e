"""A second database `outbox` on each server of cluster.shared(), with its own coordinator and
agent. The other tests keep databases without an outbox, whose commits need no seal."""
import functools
import json
from contextlib import closing
from typing import Any, Dict

import psycopg2
import pymysql
from assent_testkit.cluster import shared
from assent_testkit.deployment import Deployment
from assent_testkit.programs import assentctl


def _execute(connection: Any, *statements: str) -> None:
    with closing(connection), connection.cursor() as cursor:
        for statement in statements:
            cursor.execute(statement)


def _postgresql(database: str) -> Any:
    connection = psycopg2.connect(shared().postgresql, dbname=database)
    connection.autocommit = True
    return connection


def _mariadb(database: str) -> Any:
    return pymysql.connect(**{**shared().mariadb, "database": database}, autocommit=True)


@functools.lru_cache(maxsize=None)
def outbox_environment() -> Dict[str, str]:
    """Starts the servers. No agent delivers the destination `events`, so its rows remain."""
    for kind, connect, prefix in (("postgresql", _postgresql, "assent_messages."),
                                  ("mysql", _mariadb, "assent_")):
        schema = json.loads(assentctl("outbox", "schema", kind, "--outbox", "--json"))
        _execute(connect("bank"), "CREATE DATABASE outbox")
        _execute(connect("outbox"), *schema["statements"],
                 f"INSERT INTO {prefix}destinations (name, message_bytes_max, service, kind, "
                 "routes) VALUES ('events', 524288, false, 'kafka', '.')")
    deployment = Deployment()
    agent = deployment.add_agent("outbox", {name: {**keys, "database": "outbox"} for name, keys
                                            in shared().resources("outbox").items()})
    deployment.leader()
    deployment.wait_for_resources(2)
    return {"GO_TEST_OUTBOX_COORDINATOR": deployment.coordinators[0],
            "GO_TEST_OUTBOX_AGENT": agent.address}
