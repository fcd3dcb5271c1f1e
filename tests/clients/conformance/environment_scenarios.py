"""Addresses and TLS settings from environment variables."""
import functools
from typing import Dict

from assent_testkit.driver import Driver
from deployments import Deployment, TlsDeployment, deployment
from faulty_agents import FaultyAgents
from scenario import MY, PG, Scenario, connect_options

_secure = functools.lru_cache(maxsize=None)(TlsDeployment)


def _shop_files() -> Dict[str, str]:
    return _secure().certificate("service", "shop")._asdict()


def _tls_variables() -> Dict[str, str]:
    files = {f"TLS_{key.upper()}": path for key, path in _shop_files().items()}
    return {"COORDINATORS": _secure().coordinators[0], "AGENTS": _secure().agent, **files}


def _without_addresses(servers: Deployment) -> Dict[str, object]:
    return {**connect_options(servers), "coordinators": [], "agents": {}}


class WithVariables(Scenario):
    def process(self, **variables: str) -> Driver:
        app = Driver(self.client, {f"ASSENT_{name}": value for name, value in variables.items()})
        self.addCleanup(app.kill)
        return app


class Environment(WithVariables):
    def assert_commits(self, app: Driver) -> None:
        app.begin()
        self.write(app, "a")
        app.finish()
        self.assert_kept("a", "a")

    def test_addresses_come_from_the_environment(self) -> None:
        servers = deployment()
        # The coordinators do not know these addresses.
        for_pg, for_my = (self.enterContext(FaultyAgents(servers.agent)) for _ in range(2))
        app = self.process(COORDINATORS=f" {servers.coordinators[0]} ", TLS_CA_FILE="",
                           AGENTS=f"{PG}={for_pg.addresses[0]}, {MY}={for_my.addresses[0]}")
        app.call("connect", **_without_addresses(servers))
        self.assert_commits(app)
        self.assertEqual((len(for_pg.calls), len(for_my.calls)), (1, 1))

    def test_tls_comes_from_the_environment(self) -> None:
        app = self.process(**{**_tls_variables(), "TLS_SERVER_NAME": TlsDeployment.SERVER_NAME,
                              "AGENTS": f"{_secure().agent},{PG}={_secure().agent}"})
        app.call("connect", **_without_addresses(_secure()))
        self.assert_commits(app)

    def test_options_override_the_environment(self) -> None:
        app = self.process(**{**_tls_variables(), "TLS_KEY_FILE": "/nonexistent"})
        app.call("connect", **connect_options(deployment()))
        self.assert_commits(app)

    def test_tls_option_covers_agents(self) -> None:
        self.needs("one TLS option")
        self.assert_commits(self.driver(_secure(), tls=_shop_files(), agents={}))


class BadEnvironment(WithVariables):
    variants = ("COORDINATORS=", "AGENTS=bank_pg=", "TLS_CA_FILE=", "TLS_KEY_FILE=",
                "TLS_CERT_FILE=/nonexistent")

    def test_bad_variable_is_refused_by_name(self) -> None:
        name, value = self.variant.split("=", 1)
        app = self.process(**{**_tls_variables(), name: value})
        self.assertIn(f"ASSENT_{name}",
                      app.fails("connect", **_without_addresses(_secure()))["message"])
