"""One Java client outlives the replacement of its TLS files."""
import os
import shutil
import unittest
from pathlib import Path
from typing import List, Optional

import assent
from assent_testkit.certificates import Authority
from assent_testkit.policies import certificate, policy, serial
from assent_testkit.ports import HOST
from assent_testkit.testbed import Testbed
from java_programs import JAVA, ROOT, class_path
from line_process import LineProcess


class RenewableTestbed(Testbed):
    """Its servers and callers get their certificates from `authority`, once that is set."""
    authority: Optional[Authority] = None

    def certificate(self, name: str) -> assent.Tls:
        if self.authority is None:
            return certificate(name)
        role = {"root": "admin", "prometheus": "monitor", "shop": "service"}.get(name)
        return assent.Tls(*(self.authority.issue(role, name) if role else self.authority.issue(
            "node" if name.startswith("node") else "agent", name, "--host", HOST)))


class ReplacedFiles(unittest.TestCase):
    def setUp(self) -> None:
        self.bed = RenewableTestbed(policy())
        self.enterContext(self.bed)
        self.current = self.bed.directory / "current"
        self.install(certificate("shop"))
        self.client = LineProcess(
            self.bed, [*JAVA, "-cp", f"{class_path()}:{ROOT}/build/java/newest/test-classes",
                       "LongLivedClient"],
            env={**os.environ, "ASSENT_COORDINATORS": self.bed.node.address,
                 "ASSENT_AGENTS": self.bed.pg.address,
                 **{f"ASSENT_TLS_{name.upper()}_FILE": str(self.current / name)
                    for name in ("ca", "cert", "key")}})
        self.assertEqual(self.reconnect(), [])

    def install(self, tls: assent.Tls) -> None:
        """Swaps a symbolic link, as Kubernetes does. All sets have equal sizes and times."""
        directory = self.bed.directory / f"files-{len(list(self.bed.directory.glob('files-*')))}"
        directory.mkdir()
        for name, source in (("ca", tls.ca_file), ("cert", tls.cert_file), ("key", tls.key_file)):
            (directory / name).write_bytes(Path(str(source)).read_bytes().ljust(4096, b"#"))
            os.utime(directory / name, (1, 1))
        link = self.bed.directory / "link"
        link.symlink_to(directory)
        link.replace(self.current)

    def reconnect(self) -> List[str]:
        """Returns the warnings about the files."""
        self.assertEqual(self.client.ask("reconnect"), "committed")
        return [one for one in self.client.ask("warnings").split("\t") if str(self.current) in one]

    def assert_one_warning(self, name: str) -> None:
        [warning] = self.reconnect()
        self.assertIn(str(self.current / name), warning)
        self.assertEqual(self.reconnect(), [])

    def test_a_renewal_in_steps_and_a_new_authority(self) -> None:
        renewed = certificate("shop#2")
        shutil.copyfile(str(renewed.cert_file), self.current / "cert")
        self.assert_one_warning("key")
        (self.current / "key").write_text("", "ascii")
        self.assert_one_warning("key")
        (self.current / "ca").unlink()
        self.assert_one_warning("ca")
        self.install(renewed)
        # The servers keep running, and so may resume a TLS session of the old certificate.
        self.bed.apply(policy({"revoked": {"serials": [serial("shop")]}}))
        self.assertEqual(self.reconnect(), [])

        self.bed.authority = Authority(self.bed.directory / "new-ca")
        self.install(self.bed.certificate("shop"))
        for server in self.bed.servers:
            server.stop()
            server.options.update(self.bed.tls_options(server.name))
            server.start()
        self.bed.wait_until_ready()
        self.assertEqual(self.reconnect(), [])
