"""The manual's remedies after a crash of MariaDB. They use only what an operator has: the text of a
finding, the binary logs and the replica's status."""
import re
from typing import Any, Dict, List, Optional

from assent_testkit.databases.mysql_family import MysqlFamily
from assent_testkit.databases.server import Server

UNIDENTIFIED = "unidentified branch"
ONLY_ON_REPLICA = "prepared only on replica"
STOPPED = "replication stopped on"
_XAER_NOTA = 1397
_XID = re.compile(r"(X?'[^'\s]+'), ?(X?'[^'\s]*'), ?(\d+)")


def _status(replica: Server) -> Dict[str, Any]:
    assert isinstance(replica, MysqlFamily)
    return replica.replica_status()


def xids_in(text: str) -> List[str]:
    """The distinct XID literals of a text, in the hexadecimal form of the binary log."""
    def in_hex(literal: str) -> str:
        return literal[2:-1].lower() if literal[0] == "X" else literal[1:-1].encode().hex()

    return sorted({f"X'{in_hex(gtrid)}',X'{in_hex(bqual)}',{format_id}"
                   for gtrid, bqual, format_id in _XID.findall(text)})


def last_logged(server: Server, xid: str) -> Optional[str]:
    """Returns "PREPARE", "COMMIT" or "ROLLBACK", or None if the binary log lacks the XID."""
    statement = re.compile(f"XA (PREPARE|COMMIT|ROLLBACK) {xid}")
    for file, *_ in reversed(server.run("SHOW BINARY LOGS")):
        for *_, info in reversed(server.run(f"SHOW BINLOG EVENTS IN '{file}'")):
            if found := statement.search(info):
                return found[1]
    return None


def finish_unidentified(primary: Server, xid: str) -> Optional[str]:
    """Returns `last_logged`. After None, compare the replicas, and seed those that differ."""
    logged = last_logged(primary, xid)
    if logged == "PREPARE":  # It was never acknowledged, and the replicas have prepared it.
        primary.run(f"XA ROLLBACK {xid}")
    else:
        primary.run("SET sql_log_bin = 0", f"XA {logged or 'COMMIT'} {xid}")
    return logged


def roll_back_on_replica(primary: Server, replica: Server, xid: str) -> None:
    """For a branch that is prepared only on the replica."""
    logged = last_logged(primary, xid)
    assert logged, f"the primary's log lacks {xid}; seed the replica again"
    if logged != "PREPARE":  # The replica is blocked before the branch's end.
        return
    replica.run("SET sql_log_bin = 0", f"XA ROLLBACK {xid}", "FLUSH LOCAL ENGINE LOGS")
    if _status(replica)["Slave_SQL_Running"] == "No":
        replica.run("START REPLICA")


def skip_repeated_finish(replica: Server) -> Optional[str]:
    """If MDEV-21469 has stopped the replica, skips that event and returns its XID."""
    status = _status(replica)
    if status["Last_SQL_Errno"] != _XAER_NOTA:
        return None
    error = status["Last_SQL_Error"]
    xid, = xids_in(error)
    logged = last_logged(replica, xid)
    assert f"XA {logged} {xid}" in error, f"the replica's log has {logged}; seed it again: {error}"
    replica.run("STOP REPLICA", "SET GLOBAL sql_slave_skip_counter = 1", "START REPLICA")
    return xid
