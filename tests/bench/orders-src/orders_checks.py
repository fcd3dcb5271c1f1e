"""Verifies that the configuration which the benchmark claims is in effect."""
import socket
import ssl
import statistics
import subprocess
import tempfile
import time
from contextlib import closing, suppress
from typing import Any, Optional

import assent
from assent_testkit.ports import HOST
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.wire import Refused
from orders_cluster import OrdersCluster, metric_total
from orders_databases import AGENT_USER, Databases


def _expect(what: str, found: Any, expected: Any) -> None:
    if found != expected:
        raise AssertionError(f"{what}: found {found!r}, expected {expected!r}")


def check_disk() -> str:
    """Returns the type of the file system."""
    folder = tempfile.gettempdir()
    mounts = subprocess.check_output(["findmnt", "-no", "FSTYPE", "-T", folder], text=True)
    kind = mounts.split()[-1]
    if kind in ("tmpfs", "ramfs"):
        raise AssertionError(f"{folder} is in memory ({kind}): set TMPDIR to a folder on a disk")
    return kind


def check_delay(delay_ms: float) -> float:
    """Returns the median round trip of a TCP connection, in milliseconds."""
    with socket.create_server((HOST, 0)) as listener, \
            socket.create_connection(listener.getsockname()) as near, listener.accept()[0] as far:
        round_trips = []
        for _ in range(15):
            started = time.perf_counter()
            for sender, receiver in ((near, far), (far, near)):
                sender.sendall(b"x")
                receiver.recv(1)
            round_trips.append(1000 * (time.perf_counter() - started))
    if min(round_trips) < 2 * delay_ms:
        raise AssertionError(
            f"the delay is not in effect: a round trip took {min(round_trips):.2f} ms")
    return statistics.median(round_trips)


def check_replication(databases: Databases) -> None:
    _expect("a synchronous standby", databases.has_synchronous_standby(), True)
    _expect("a semi-synchronous replica", databases.has_semi_synchronous_replica(), True)


def check_durability(databases: Databases) -> None:
    for server in (databases.postgresql, databases.standby):
        for setting in ("fsync", "synchronous_commit", "full_page_writes"):
            _expect(setting, server.value(f"SHOW {setting}"), "on")
    for mariadb in (databases.mariadb, databases.replica):
        for setting in ("innodb_flush_log_at_trx_commit", "log_bin", "sync_binlog",
                        "sync_relay_log"):
            _expect(setting, mariadb.value(f"SELECT @@{setting}"), 1)
    _expect("the semi-synchronous wait point",
            databases.mariadb.value("SELECT @@rpl_semi_sync_master_wait_point"), "AFTER_SYNC")
    check_replication(databases)


def check_database_users(databases: Databases, services: int) -> None:
    """Looks at the sessions that the running services have opened."""
    sessions = databases.postgresql.run(
        "SELECT DISTINCT datname, usename, rolsuper OR rolcreaterole OR rolcreatedb "
        "OR rolreplication FROM pg_stat_activity JOIN pg_roles ON rolname = usename "
        "WHERE datname IN ('orders', 'payments')")
    sessions += databases.mariadb.run(
        "SELECT DISTINCT db, user, privilege_type <> 'USAGE' FROM information_schema.processlist "
        "JOIN information_schema.user_privileges ON grantee LIKE concat('''', user, '''@%') "
        "WHERE db = 'stock'")
    # The benchmark's own connections may not have ended yet.
    found = {(database, user, bool(special)) for database, user, special in sessions
             if user not in (AGENT_USER, "privileged")}
    _expect("the services' databases, users and special privileges", found,
            {(name, name, False) for name in list(databases.server_of)[:services]})


def check_cluster(cluster: OrdersCluster) -> None:
    _expect("coordinators", len(cluster.ctl_json("root", "member", "list")["members"]), 3)
    for node in cluster.nodes:
        _expect(f"{node.name} has fsynced its log",
                metric_total(node, "assent_log_forced_writes_total") > 0, True)
    _check_mutual_tls(cluster)
    _check_policy(cluster)
    cluster.ctl("root", "doctor")


def _check_mutual_tls(cluster: OrdersCluster) -> None:
    tls = cluster.certificate("node1")
    for server in cluster.servers:
        _expect(f"a plaintext call to {server.name}",
                _refusal(server.grpc(""), "Offer"), "UNAVAILABLE")
        for option, address in server.options.items():
            if option.endswith("listen") and address:
                # A timeout would close the older connection first.
                with closing(_connect(address, tls, tls.cert_file)) as with_certificate:
                    _expect(f"{option} of {server.name} requires a certificate",
                            _closes_without_certificate(address, tls), True)
                    _expect(f"{option} of {server.name} accepts a certificate",
                            _is_open(with_certificate), True)


def _connect(address: str, tls: assent.Tls, cert_file: Optional[str]) -> ssl.SSLSocket:
    context = ssl.create_default_context(cafile=tls.ca_file)
    context.set_alpn_protocols(["h2", "http/1.1"])
    if cert_file:
        context.load_cert_chain(cert_file, tls.key_file)
    connection = socket.create_connection((HOST, int(address.rpartition(":")[2])), HANG_TIMEOUT)
    return context.wrap_socket(connection, server_hostname=HOST)


def _closes_without_certificate(address: str, tls: assent.Tls) -> bool:
    with suppress(ssl.SSLError, ConnectionError), _connect(address, tls, None) as connection:
        return not connection.recv(1)
    return True


def _is_open(connection: ssl.SSLSocket) -> bool:
    connection.setblocking(False)
    try:
        while connection.recv(4096):
            pass
    except (ssl.SSLError, ConnectionError) as error:
        return isinstance(error, ssl.SSLWantReadError)
    return False


def _check_policy(cluster: OrdersCluster) -> None:
    """Each service must be denied the databases of the others."""
    leader = cluster.leader()
    for service in cluster.agents:
        begun = leader.call(service, "Begin")
        for resource, agent in cluster.agents.items():
            if resource != service:
                _expect(f"a branch of {service} on {resource}",
                        _refusal(agent.grpc(service), "Open", gtrid=begun.gtrid, token=begun.token,
                                 resource=resource, open_id="denied"), "PERMISSION_DENIED")
        leader.call(service, "Rollback", gtrid=begun.gtrid)
    for node in cluster.nodes:
        _expect(f"a transaction of an unlisted caller at {node.name}",
                _refusal(node.grpc("stranger"), "Begin"), "PERMISSION_DENIED")


def _refusal(connection: Any, call: str, **fields: Any) -> Optional[str]:
    """Makes one call and closes the connection. Returns the error code, if any."""
    with closing(connection):
        try:
            connection.call(call, **fields)
        except Refused as error:
            return error.code
    return None
