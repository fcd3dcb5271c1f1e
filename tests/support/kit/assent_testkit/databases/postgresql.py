"""The newest PostgreSQL that is installed."""
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any, List, Set

import psycopg2
from assent_testkit.databases.server import TABLES, Server
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until

# fsync, full_page_writes and synchronous_commit are on by default.
_SETTINGS = ("--max_prepared_transactions=200", "--wal_keep_size=256MB",
             "--wal_retrieve_retry_interval=100ms")
_COPYABLE = ("--shared_buffers=16MB", "--wal_keep_size=8MB", "--min_wal_size=2MB")


def program(name: str) -> str:
    initdb = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"),
                 key=lambda path: float(path.parts[-3]))
    return str(initdb.with_name(name))


class Postgresql(Server):
    kind = "postgresql"
    mark_table = "assent_history.marks"
    crash_signal = signal.SIGQUIT  # Immediate shutdown: no checkpoint, and no orphaned backends.
    shutdown_signal = signal.SIGINT

    def _initdb(self) -> None:
        self.call(program("initdb"), "-D", "data", "-U", "privileged", "-A", "trust", "-E", "UTF8",
                  "--no-locale", "--no-sync", *(["--wal-segsize=1"] if self._copyable else []))
        with (self.data / "pg_hba.conf").open("a") as rules:
            rules.write("host all,replication all samenet trust\n")

    def _create(self) -> None:
        self._initdb()
        self.call("sh", "-c", f"echo CREATE DATABASE bank | {program('postgres')} --single -F "
                  "-c log_checkpoints=off -D data postgres")
        self.boot()
        self.run(*TABLES, "CREATE ROLE ordinary LOGIN", "GRANT ALL ON entries, totals TO ordinary")

    def _create_replica(self, primary: Server) -> None:
        self.clone(primary)
        self.boot_as_standby(primary)

    def boot(self, *options: str, synchronous: bool = False, hidden: bool = False) -> None:
        self._configure(synchronous)
        self._launch(program("postgres"), "-D", "data", "-k", str(self.directory),
                     "-h", "" if hidden else self.machine.address, "-p", str(self.port),
                     *_SETTINGS, *(_COPYABLE if self._copyable else ()), *self.options, *options)

    def _configure(self, synchronous: bool) -> None:
        (self.data / "postgresql.auto.conf").write_text(
            "synchronous_standby_names = 'walreceiver'\n" if synchronous else "")

    def connect(self) -> Any:
        connection = psycopg2.connect(host=str(self.directory), port=self.port, user="privileged",
                                      dbname="bank")
        connection.autocommit = True
        return connection

    def connect_as_application(self, timeout: int = int(HANG_TIMEOUT),
                               user: str = "ordinary") -> Any:
        return psycopg2.connect(host=self.machine.address, port=self.port, user=user,
                                dbname="bank", connect_timeout=timeout, keepalives_idle=1,
                                keepalives_interval=1, tcp_user_timeout=1000 * timeout)

    def prepared(self) -> Set[Any]:
        return set(self.run("SELECT gid FROM pg_prepared_xacts"))

    def roll_back_prepared(self) -> None:
        self.run(*(f"ROLLBACK PREPARED '{gid}'" for gid, in self.prepared()))

    def boot_as_standby(self, primary: Server) -> None:
        self.call("touch", "data/standby.signal")
        self.boot(f"--primary_conninfo=host={primary.machine.address} port={primary.port} "
                  "user=privileged")
        wait_until("the standby streams", lambda: self.run(
            "SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'"))

    def set_synchronous(self, on: bool) -> None:
        self._configure(on)
        self.run("SELECT pg_reload_conf()")
        wait_until("the setting applies", lambda: on == bool(self.run(
            "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'")))

    def has_replayed(self, primary: Server) -> bool:
        position = primary.value("SELECT pg_current_wal_lsn()")
        return bool(self.value(f"SELECT pg_last_wal_replay_lsn() >= '{position}'"))

    def take_over(self) -> None:
        assert self.value("SELECT pg_promote()")

    def demote(self) -> None:
        self.shut_down()

    def promote(self, old: Server) -> None:
        self.take_over()

    def follow(self, primary: Server) -> None:
        self.boot_as_standby(primary)

    def _tool(self, name: str, user: str = "privileged") -> List[str]:
        return [program(name), "-h", str(self.directory), "-p", str(self.port), "-U", user]

    def back_up(self, target: Path) -> None:
        shutil.rmtree(target, ignore_errors=True)
        self.call(*self._tool("pg_basebackup"), "-D", str(target), "--checkpoint=fast", "--no-sync",
                  "--no-manifest", "--wal-method=fetch")

    def recover_to_before(self, backup: Path, xid: str) -> None:
        self.stop()
        self.call("mv", "data/pg_wal", "archive")
        self.restore(backup)
        self.call("touch", "data/recovery.signal")
        self.boot("--restore_command=cp ../archive/%f %p", f"--recovery_target_xid={xid}",
                  "--recovery_target_inclusive=off", "--recovery_target_action=promote")
        wait_until("recovery has ended", lambda: not self.value("SELECT pg_is_in_recovery()"))

    def upgrade(self) -> None:
        """Runs pg_upgrade, with the same version on both sides."""
        self.shut_down()
        self.call("mv", "data", "old")
        self._initdb()
        self.call(program("pg_upgrade"), "-b", str(Path(program("postgres")).parent), "-d", "old",
                  "-D", "data", "-U", "privileged", "--no-sync")
        self.boot()

    def dump(self, user: str = "privileged") -> bytes:
        return subprocess.check_output([*self._tool("pg_dump", user), "--clean", "--if-exists",
                                        "bank"])

    def reload(self, dump: bytes) -> None:
        subprocess.check_output([*self._tool("psql"), "-X", "-v", "ON_ERROR_STOP=1", "bank"],
                                input=dump)

    def position(self) -> List[int]:
        return list(self.run("SELECT (pg_current_wal_lsn() - '0/0')::bigint, "
                             "txid_snapshot_xmax(txid_current_snapshot())")[0])

    def _fill_log(self) -> None:
        super()._fill_log()
        self.run("SELECT pg_switch_wal()")
