"""The services that `docker-compose config` prints, as real processes."""
import json
from pathlib import Path

from sandbox import USER, Host, SandboxTest, kill
from tools import Failed, Object, retry, run
from transaction import expect_rows, insert

PASSWORD = "it's \"$HOME\" \\ #1: x"


def services(*flags: str, password: str = PASSWORD) -> Object:
    text = run("docker-compose", "--file=deploy/compose/compose.yaml", *flags, "config",
               "--format=json", env={"DATABASE_PASSWORD": password})
    return dict(json.loads(text.replace("$$", "$"))["services"])


class ComposeTest(SandboxTest):
    def service(self, name: str) -> tuple[Host, list[str]]:
        service = services("--profile=bootstrap")[name]
        host = self.host(name)
        host.env = service["environment"]
        host.user = int(service.get("user", str(USER)).split(":")[0])
        for mount in service["volumes"]:
            source = mount["source"]
            host.mount(Path(source) if mount["type"] == "bind" else self.volume(source, owner=0),
                       mount["target"], writable=not mount.get("read_only"))
        return host, (service.get("entrypoint") or []) + service["command"]

    def test_up_needs_a_password_and_does_not_bootstrap(self) -> None:
        self.assertRaisesRegex(Failed, "set DATABASE_PASSWORD", services, password="")
        self.assertEqual(set(services()), {"assentd", "assentctl", "agent", "postgres"})

    def test_commits_restarts_and_refuses_a_lost_log(self) -> None:
        postgres, command = self.service("postgres")
        self.assertEqual(postgres.env["POSTGRES_PASSWORD"], PASSWORD)
        self.start_postgres(postgres, PASSWORD, *command)
        setup, bootstrap = self.service("bootstrap")
        setup.run(*bootstrap)
        coordinator, assentd = self.service("assentd")
        health_check = services()["assentd"]["healthcheck"]["test"][1:]
        admin, apply_policy = self.service("assentctl")
        admin.mount(self.volume("client-tls"), "/certs")
        agent, assent_agent = self.service("agent")
        for count in (1, 2):
            processes = [self.start(coordinator, *assentd)]
            retry(lambda: coordinator.run(*health_check))
            admin.run(*apply_policy)  # Compose does not retry it.
            processes.append(self.start(agent, *assent_agent))
            retry(lambda: insert(admin, str(count), "orders_pg", "stock_pg"))
            for database in ("orders", "stock"):
                expect_rows(postgres, database, count)
            retry(lambda: admin.run("assentctl", "status"))
            for process in processes:
                kill(process)
        (self.volume("log") / "assentd").rename(self.dir / "lost")
        self.assertRaisesRegex(Failed, "not empty", setup.run, *bootstrap)
        self.assertRaisesRegex(Failed, "bootstrap", coordinator.run, *assentd)
