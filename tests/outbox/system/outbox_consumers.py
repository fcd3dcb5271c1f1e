"""Unmodified consumers read what the Python client publishes, from each database. It runs in the
environment `consumers` of tests/support/python-env."""
import json
import subprocess
import sys
import uuid
from contextlib import closing
from pathlib import Path
from typing import Any, List

import confluent_kafka
import standardwebhooks
from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import BOTH, shared_databases
from assent_testkit.outbox.webhook import Request, Response, Webhook
from assent_testkit.timeouts import HANG_TIMEOUT, LONG_MS
from assent_testkit.waiting import wait_until
from brokers import PASSWORD, USER, Kafka, RabbitMq
from cloudevents.core.bindings import kafka as events
from outbox_case import OutboxCase

ORDER = "th\xe9 \U0001f375"


class Consumers(OutboxCase):
    def start_with(self, secret: str = "", **keys: Any) -> None:
        """Each database gets the destination `events`."""
        bed = OutboxCluster(shared_databases())
        if secret:
            keys["secret_file"] = bed.write_secret("destination", secret)
        for resource in BOTH:
            bed.add_table("destination", resource, name="events", timeout_ms=LONG_MS, **keys)
        self.start(bed).install()
        self.client = bed.application()

    def send(self, resource: str, payload: Any = None, **options: Any) -> str:
        sent = self.client.run(lambda tx: tx.publish(resource, "events", payload, **options))
        self.wait_until_drained(resource)
        return sent

    def test_celery_runs_a_task(self) -> None:
        rabbitmq = self.enterContext(RabbitMq())
        rabbitmq.create_queue("shipping")
        self.start_with(PASSWORD, kind="rabbitmq", url=rabbitmq.url, user=USER, exchange="",
                        routes=["shipping"])
        folder = self.bed.directory
        worker = self.enterContext(subprocess.Popen(
            [sys.executable, "-m", "celery", "--quiet", "--app=celery_shop",
             f"--broker=amqp://{USER}:{PASSWORD}@{rabbitmq.address}//", "worker", "--pool=solo",
             "--queues=shipping", "--without-gossip", "--without-mingle", "--without-heartbeat"],
            cwd=Path(__file__).parent))
        self.addCleanup(worker.kill)
        for resource in BOTH:
            task = folder / str(uuid.uuid4())
            self.send(resource, [[str(folder)], {"order": ORDER}, {}], key="order-1",
                      route="shipping", headers={"task": "ship", "id": task.name})
            wait_until("the task has run", lambda: task.exists() or worker.poll() is not None)
            self.assertEqual(json.loads(task.read_text()), [ORDER, "shipping"])

    def reader(self, kafka: Kafka, topic: str) -> Any:
        kafka.create_topic(topic)
        consumer = self.enterContext(closing(confluent_kafka.Consumer({
            "bootstrap.servers": kafka.address, "group.id": topic, "enable.auto.commit": False})))
        consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
        return consumer

    def read(self, consumer: Any) -> Any:
        record = consumer.poll(HANG_TIMEOUT)
        self.assertIsNone(record.error())
        return record

    def test_kafka(self) -> None:
        kafka = self.enterContext(Kafka())
        orders, refunds = self.reader(kafka, "orders"), self.reader(kafka, "refunds.eu")
        self.start_with(kind="kafka", brokers=[kafka.address], topic="orders", routes=["refunds.*"])
        for resource in BOTH:
            with self.subTest(resource, of="CloudEvents"):
                self.check_cloud_events(resource, orders)
            with self.subTest(resource, of="a tombstone"):
                self.send(resource, b"", key="empty")
                self.send(resource, key="gone", tombstone=True)
                self.assertEqual([(one.key(), one.value()) for one in map(self.read, [orders] * 2)],
                                 [(b"empty", b""), (b"gone", None)])
            with self.subTest(resource, of="a route"):
                sent = self.send(resource, b"\x08\x96\x01", key="order-1", route="refunds.eu")
                record = self.read(refunds)
                self.assertEqual((record.key(), record.value(), dict(record.headers())), (
                    b"order-1", b"\x08\x96\x01",
                    {"assent-id": sent.encode(), "content-type": b"application/octet-stream"}))

    def check_cloud_events(self, resource: str, consumer: Any) -> None:
        attributes = {"specversion": "1.0", "id": resource, "source": "/shop", "type": "ordered"}
        data = {"order": ORDER}
        self.send(resource, data, headers={f"ce_{name}": one for name, one in attributes.items()})
        self.send(resource, {**attributes, "datacontenttype": "application/json", "data": data},
                  content_type="application/cloudevents+json")
        for mode in ("binary", "structured"):  # The SDK distinguishes them by the headers.
            record = self.read(consumer)
            event = events.from_kafka_event(
                events.KafkaMessage(dict(record.headers()), record.key(), record.value()))
            self.assertEqual({name: event.get_attributes()[name] for name in attributes},
                             attributes, mode)
            self.assertEqual((event.get_datacontenttype(), event.get_data()),
                             ("application/json", data), mode)

    def test_standardwebhooks_verifies_the_request(self) -> None:
        requests: List[Request] = []

        def serve(request: Request) -> Response:
            requests.append(request)
            return 200, ""

        webhook = self.enterContext(closing(Webhook(serve)))
        self.start_with(webhook.secret, kind="webhook", url=webhook.url)
        verifier = standardwebhooks.Webhook(webhook.secret)
        for resource in BOTH:
            sent = self.send(resource, {"order": ORDER}, key="order-1")
            _, headers, body = requests.pop()
            self.assertEqual(verifier.verify(body, headers), {"order": ORDER})
            self.assertEqual((headers["webhook-id"], headers["content-type"]),
                             (sent, "application/json"))
            with self.assertRaises(standardwebhooks.WebhookVerificationError):
                verifier.verify(body + b" ", headers)
