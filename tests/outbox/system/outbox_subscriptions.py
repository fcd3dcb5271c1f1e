"""Real brokers as destinations, and threads that pass their messages to the consumer."""
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Dict, List

from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.receivers import Arrival, Consumer
from brokers import PASSWORD, USER, Broker, Kafka, RabbitMq, Record

_TOPIC = "events"


class _FollowedKafka(Kafka):
    """`read` returns only the records that it has not returned before."""

    def __init__(self) -> None:
        super().__init__()
        self._offsets: Dict[int, int] = {}

    def _fetch(self, topic: str, partition: int, offset: int, bytes_max: int) -> bytes:
        self._offsets[partition] = max(offset, self._offsets.get(partition, 0))
        return super()._fetch(topic, partition, self._offsets[partition], bytes_max)


class Subscription:
    def __init__(self, name: str, broker: Broker, read: Callable[[str], List[Record]],
                 consumer: Consumer) -> None:
        self.name = name
        self._broker, self._read, self._consumer = broker, read, consumer
        self._reading = threading.Lock()  # A kill during a read would lose what was removed.
        self._stopped = threading.Event()
        self._pool = ThreadPoolExecutor(1)
        self._follower = self._pool.submit(self._follow)

    def crash_broker(self) -> None:
        """Also restarts it."""
        with self._reading:
            self._broker.kill()
            self._broker.start()

    def finish(self) -> None:
        """Consumes the messages that remain in the broker."""
        self._stopped.set()
        self._pool.shutdown()
        self._follower.result()

    def _follow(self) -> None:
        while not self._stopped.wait(0.25):
            self._consume()
        self._consume()

    def _consume(self) -> None:
        with self._reading:
            records = self._read(_TOPIC)
        self._consumer.take([Arrival(self.name, one.id, one.key or None, one.headers,
                                     json.loads(one.payload)) for one in records])


def subscribe(bed: OutboxCluster) -> List[Subscription]:
    """Call it before the cluster starts. It adds the destinations `kafka` and `rabbitmq`."""
    kafka, rabbitmq = bed.enter_context(_FollowedKafka()), bed.enter_context(RabbitMq())
    kafka.create_topic(_TOPIC, partitions=3)
    rabbitmq.create_queue(_TOPIC, exchange=_TOPIC)
    settings: Dict[str, Dict[str, Any]] = {
        "kafka": {"brokers": [kafka.address], "topic": _TOPIC},
        "rabbitmq": {"url": rabbitmq.url, "exchange": _TOPIC, "user": USER,
                     "secret_file": bed.write_secret("rabbitmq", PASSWORD)}}
    for resource in bed.databases:
        for kind, keys in settings.items():
            bed.add_table("destination", resource, name=kind, kind=kind, **keys)
    subscriptions = [Subscription("kafka", kafka, kafka.read, bed.consumer),
                     Subscription("rabbitmq", rabbitmq, rabbitmq.read, bed.consumer)]
    for one in subscriptions:
        bed.callback(one.finish)
    return subscriptions
