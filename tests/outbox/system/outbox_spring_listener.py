"""Spring AMQP's listener receives the objects that the Spring Boot starter publishes."""
import os
import subprocess

from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import PG, shared_databases
from assent_testkit.ports import HOST
from assent_testkit.programs import ROOT
from brokers import PASSWORD, USER, RabbitMq
from outbox_case import OutboxCase

BUILT = ROOT / "build/java/starter-tests/amqp"


class SpringListener(OutboxCase):
    def test_it_receives_typed_objects(self) -> None:
        rabbitmq, database = self.enterContext(RabbitMq()), shared_databases()[PG]
        bed = OutboxCluster({PG: database})
        bed.add_table("destination", PG, name="orders", kind="rabbitmq", url=rabbitmq.url,
                      exchange="amq.direct", routes=["order.*"], user=USER,
                      secret_file=bed.write_secret("broker", PASSWORD))
        self.start(bed).install()
        class_path = (BUILT / "class-path").read_text("utf-8").strip()
        self.assertEqual(subprocess.call(
            ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{class_path}:{BUILT}/classes", "RunTests",
             BUILT / "classes", "ListenerTest"],
            env={**os.environ, "ASSENT_COORDINATORS": ",".join(bed.addresses),
                 "ASSENT_RESOURCE": PG, "ASSENT_SAFEGUARDS": "1",
                 "SPRING_DATASOURCE_URL":
                     f"jdbc:postgresql://{HOST}:{database.gate.port}/bank?user=ordinary",
                 "SPRING_RABBITMQ_ADDRESSES": rabbitmq.address, "SPRING_RABBITMQ_USERNAME": USER,
                 "SPRING_RABBITMQ_PASSWORD": PASSWORD}), 0)
