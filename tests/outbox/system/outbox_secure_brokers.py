"""An agent's configuration reaches real brokers that require mutual TLS and a password."""
from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import PG, shared_databases
from assent_testkit.outbox.receivers import note
from assent_testkit.policies import tls_options
from brokers import PASSWORD, USER, Kafka, RabbitMq, Tls
from outbox_case import OutboxCase


class SecureBrokers(OutboxCase):
    def test_each_broker_receives_its_message(self) -> None:
        files = tls_options("node-broker")
        tls = Tls(files["tls_cert_file"], files["tls_key_file"], files["tls_ca_file"])
        kafka, rabbitmq = self.enterContext(Kafka(tls, sasl=True)), self.enterContext(RabbitMq(tls))
        kafka.create_topic("events")
        rabbitmq.create_queue("events", exchange="events")
        bed = OutboxCluster({PG: shared_databases()[PG]})
        login = {"user": USER, "secret_file": bed.write_secret("broker", PASSWORD),
                 **tls_options("agent-pg")}
        bed.add_table("destination", PG, name="kafka", kind="kafka", brokers=[kafka.address],
                      topic="events", tls=True, sasl_mechanism="PLAIN", **login)
        bed.add_table("destination", PG, name="rabbitmq", kind="rabbitmq", url=rabbitmq.url,
                      exchange="events", **login)
        self.start(bed).install()

        for name, read in (("kafka", kafka.read), ("rabbitmq", rabbitmq.read)):
            entry = self.publish(PG, "key", name)
            self.wait_until_drained(PG)
            self.assertEqual({(one.key, one.payload.decode()) for one in read("events")},
                             {("key", note(entry, [PG]))})
