"""The relocatable archive, unpacked by an ordinary user in a minimal Debian. Needs root."""
import re
import shutil
import subprocess
import unittest
from contextlib import ExitStack
from pathlib import Path

import assent
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.ports import reserve_port
from assent_testkit.processes import LAUNCHER, spawn, unprivileged_directory
from assent_testkit.programs import ROOT
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until

HOME = "/mnt/any one"
ENTER = """mount --bind "$0" "$0" && mount -o remount,ro,bind "$0" && mount --rbind /dev "$0/dev" &&
mount --rbind /proc "$0/proc" && mount -t tmpfs tmpfs "$0/mnt" && mkdir "$0$HOME" &&
mount --bind "$1" "$0$HOME" && shift && exec chroot "$0" setpriv --reuid=nobody --regid=nogroup \
--clear-groups --pdeathsig KILL env -C "$HOME" "$@\""""


def issue_certificate(directory: Path) -> tuple[Path, Path]:
    """Self-signed, so that it is also the authority."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1",
                    "-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1",
                    "-keyout", "key.pem", "-out", "cert.pem"],
                   cwd=directory, check=True, capture_output=True)
    shutil.chown(directory / "key.pem", "nobody")
    return directory / "cert.pem", directory / "key.pem"


class Archive(unittest.TestCase):
    def setUp(self) -> None:
        self.cleanup = self.enterContext(ExitStack())
        self.home = unprivileged_directory(self.cleanup)
        [self.archive] = (ROOT / "build/packages").glob("assent-*-linux-*.tar.gz")
        self.name = self.archive.name.removesuffix(".tar.gz")

    def start_databases(self) -> tuple[Postgresql, Mysql]:
        """Both accept the user shop only with TLS and a password."""
        cert, key = issue_certificate(unprivileged_directory(self.cleanup))
        shutil.copy(cert, self.home / "ca.pem")
        postgresql = Postgresql(self.cleanup, options=[
            "--ssl=on", f"--ssl_cert_file={cert}", f"--ssl_key_file={key}"])
        (postgresql.data / "pg_hba.conf").write_text(
            "local all privileged trust\nhostssl bank shop 127.0.0.1/32 scram-sha-256\n")
        postgresql.run("SELECT pg_reload_conf()", "CREATE ROLE shop LOGIN PASSWORD 'secret'",
                       "ALTER DATABASE bank OWNER TO shop", "GRANT ALL ON totals TO shop")
        mysql = Mysql(self.cleanup, options=[f"--ssl-cert={cert}", f"--ssl-key={key}"])
        mysql.run("CREATE USER shop IDENTIFIED WITH caching_sha2_password BY 'secret' REQUIRE SSL",
                  f"GRANT {mysql.agent_privileges} ON *.* TO shop", "GRANT ALL ON bank.* TO shop")
        for server in postgresql, mysql:
            server.run("INSERT INTO totals VALUES ('account', 100)")
        return postgresql, mysql

    def check_libraries(self, system: Path, pid: int) -> None:
        """The system's root has some libraries of the same names, which must stay unused."""
        glibc = {Path(line).name for list_ in system.glob("var/lib/dpkg/info/libc6:*.list")
                 for line in list_.read_text().splitlines()}
        servers = [child for task in Path(f"/proc/{pid}/task").iterdir()
                   for child in (task / "children").read_text().split()]
        self.assertEqual(len(servers), 2)
        mapped = {Path(path) for process in [pid, *servers] for path in re.findall(
            r" (/.*\.so[.\d]*)$", Path(f"/proc/{process}/maps").read_text(), re.M)}
        bundled = {path.name for path in mapped if self.name in path.parts}
        self.assertIn("caching_sha2_password.so", bundled)
        self.assertEqual({path.name for path in mapped if self.name not in path.parts} - glibc,
                         set())

    def commit_transfer_on(self, version: str) -> None:
        system = Path(subprocess.check_output([ROOT / "tests/support/fetch-debian", version],
                                              text=True).strip(), "root")
        inside: list[str | Path]
        inside = [*LAUNCHER, "env", "-i", "PATH=/usr/sbin:/usr/bin", f"HOME={HOME}",
                  "unshare", "--mount", "sh", "-c", ENTER, system, self.home]
        for suffix in "", ".sha256":
            shutil.copy(f"{self.archive}{suffix}", self.home)
        subprocess.run([*inside, "sh", "-ec", f"""sha256sum -c {self.archive.name}.sha256
            tar -xf {self.archive.name}
            ln -s {self.name}/bin/assentctl .
            cd {self.name} && sha256sum --quiet -c share/doc/assent/SHA256SUMS"""], check=True)
        postgresql, mysql = self.start_databases()
        endpoint = f"127.0.0.1:{reserve_port(self.cleanup)}"
        log = self.home / "dev.log"
        dev = spawn([*inside, "./assentctl", "dev", "--listen", endpoint,
                     "--agent-listen", f"127.0.0.1:{reserve_port(self.cleanup)}",
                     *(f"{server.kind}={server.kind}://shop:secret@127.0.0.1:{server.port}/bank"
                       "?sslmode=verify-full&sslrootcert=ca.pem"
                       for server in (postgresql, mysql))], log)
        self.addCleanup(lambda: print(log.read_text()))
        self.addCleanup(dev.wait, HANG_TIMEOUT)
        self.addCleanup(dev.terminate)
        wait_until("assentctl dev is ready", lambda: "\nready: " in log.read_text())

        with assent.Client([endpoint]) as client:
            client.batch([("postgresql", "UPDATE totals SET n = n - 30", [], 1),
                          ("mysql", "UPDATE totals SET n = n + 30", [], 1)])

        self.assertEqual([one.value("SELECT n FROM totals") for one in (postgresql, mysql)],
                         [70, 130])
        self.check_libraries(system, dev.pid)

    def test_debian_12(self) -> None:
        self.commit_transfer_on("12")

    def test_debian_13(self) -> None:
        self.commit_transfer_on("13")

    def test_each_bundled_package_has_its_license(self) -> None:
        subprocess.run(["tar", "-xf", self.archive, "-C", self.home], check=True)
        documents = self.home / self.name / "share/doc/assent"
        bundled = (documents / "BUNDLED").read_text()
        packages = set(re.findall(r"^(\S+): \S+=\S+$", bundled, re.M))
        self.assertLess({"libpq5", "libmariadb3", "nlohmann-json3-dev"}, packages)
        self.assertEqual({file.stem for file in documents.glob("licenses/*.txt")},
                         packages | {"gcc-runtime"})
        self.assertRegex(bundled, r"libstdc\+\+\.so\.6 .* GCC \d+\.")

    @unittest.skipUnless("bookworm" in Path("/etc/os-release").read_text(), "not Debian 12")
    def test_the_manual_names_the_oldest_glibc(self) -> None:
        bundled = subprocess.check_output(
            ["tar", "-xOf", self.archive, f"{self.name}/share/doc/assent/BUNDLED"], text=True)
        [oldest] = re.findall(r"glibc \S+ or later", bundled)
        self.assertIn(f"(#the-archive) | Linux with {oldest}",
                      (ROOT / "docs/guides/install.md").read_text())
