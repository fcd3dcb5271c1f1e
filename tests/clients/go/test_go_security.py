"""The Go tests under mutual TLS and an access policy."""
import shutil
import unittest
from typing import Dict

import assent
from assent_testkit.certificates import Authority
from assent_testkit.policies import certificate, policy
from assent_testkit.ports import HOST
from assent_testkit.testbed import Testbed, databases, stored_in
from assent_testkit.waiting import wait_until
from go_programs import run_tests, running_tests


def addresses(bed: Testbed) -> Dict[str, str]:
    return {"ASSENT_COORDINATORS": ",".join(bed.addresses),
            "ASSENT_AGENTS": ",".join(one.options["listen"] for one in bed.agents.values())}


class RenewingTestbed(Testbed):
    """Has its own authority. The link `client` leads to the files of the service shop."""

    authority = "old"

    def certificate(self, name: str) -> assent.Tls:
        role = next((one for one in ("node", "agent") if name.startswith(one)), "")
        options = ["--host", HOST] if role else []
        role = role or {"root": "admin", "prometheus": "monitor"}.get(name, "service")
        return assent.Tls(*Authority(self.directory / self.authority).issue(role, name, *options))

    def point_client_to(self, name: str) -> None:
        (self.directory / "next").symlink_to(name)
        (self.directory / "next").replace(self.directory / "client")

    def replace_half(self) -> None:
        renewed = Authority(self.directory / "new").issue("service", "shop")
        shutil.copytree(self.directory / "old", self.directory / "half")
        shutil.copy(renewed.cert_file, self.directory / "half")
        self.point_client_to("half")

    def replace_authority(self) -> None:
        self.authority = "new"
        self.point_client_to("new")

    def restart(self) -> None:
        for server in self.servers:
            server.stop()
        for server in self.servers:
            server.options.update(self.tls_options(server.name))
            server.start()
        self.wait_until_ready()


class Security(unittest.TestCase):
    def test_least_privilege(self) -> None:
        with Testbed(policy()) as bed:
            environment = {
                **addresses(bed),
                "GO_TEST_MARIADB_DSN":
                    f"ordinary@tcp(127.0.0.1:{databases()['bank_my'].port})/bank"}
            for name in ("shop", "billing", "stranger"):
                tls = certificate(name)
                environment[f"GO_TEST_TLS_{name}"] = f"{tls.ca_file},{tls.cert_file},{tls.key_file}"
            run_tests("security", environment)
        self.assertEqual([stored_in(f"go-{name}") for name in ("agent", "own", "denied")],
                         [["bank_pg", "bank_my"], ["bank_my"], []])

    def test_replaced_files(self) -> None:
        bed = RenewingTestbed()
        with bed:
            bed.certificate("shop")
            bed.point_client_to("old")
            files = bed.directory / "client"
            environment = {**addresses(bed), "GO_TEST_STEPS": str(bed.directory),
                           "ASSENT_TLS_CA_FILE": f"{files}/ca.pem",
                           "ASSENT_TLS_CERT_FILE": f"{files}/shop.pem",
                           "ASSENT_TLS_KEY_FILE": f"{files}/shop.key"}
            with running_tests("renewal", environment):
                steps = (bed.replace_half, bed.restart, bed.replace_authority, bed.restart)
                for number, step in enumerate(steps):
                    request = bed.directory / f"step-{number}"
                    wait_until(f"the test asks for {step.__name__}", request.exists)
                    step()
                    request.unlink()
        for row in ("before", "during", "half0", "half1", "renewed0", "renewed1"):
            self.assertEqual(stored_in(f"go-{row}"), ["bank_pg"])
