"""Newly initialized servers with default settings and ports. They end with the PID namespace."""
import subprocess
from pathlib import Path

from session import AS_NOBODY, wait_until


def run(*command: str | Path, stdin: str = "") -> str:
    return subprocess.check_output([*AS_NOBODY, *command], input=stdin, text=True)


class PostgreSQL:
    def __init__(self, directory: Path) -> None:
        self.bin = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
        self.data = directory / "postgresql"
        run(self.bin / "initdb", "--no-sync", "--auth-local=peer", "--auth-host=scram-sha-256",
            self.data)
        self.control("start")

    def control(self, action: str) -> None:
        run(self.bin / "pg_ctl", action, "-D", self.data, "-l", f"{self.data}.log",
            "-o", f"-k {self.data}")

    def execute(self, sql: str, database: str = "postgres") -> str:
        return run(self.bin / "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", self.data, database,
                   stdin=sql)


class MariaDB:
    def __init__(self, directory: Path) -> None:
        data = directory / "mariadb"
        self.socket = data / "socket"
        options = ["--no-defaults", f"--datadir={data}"]
        run("mariadb-install-db", *options, "--skip-test-db",
            "--auth-root-authentication-method=normal")
        self.process = subprocess.Popen([*AS_NOBODY, "/usr/sbin/mariadbd", *options,
                                         f"--socket={self.socket}", f"--log-error={data}.log"])
        log = Path(f"{data}.log")
        wait_until(lambda: log.exists() and "ready for connections" in log.read_text(), "MariaDB")

    def execute(self, sql: str, database: str = "mysql") -> str:
        return run("mariadb", "--no-defaults", "-NB", "-u", "root", "-S", self.socket, database,
                   stdin=sql)
