"""Private Kafka and RabbitMQ brokers for tests: unprivileged, on loopback, in a temporary folder.

    with Kafka() as kafka:
        kafka.create_topic("orders")
        kafka.kill()
        kafka.start()  # With the same address and data.
        records = kafka.read("orders")

tests/support/fetch-broker downloads a missing broker. No broker outlives this process.
"""
import base64
import concurrent.futures
import io
import json
import os
import pwd
import random
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Tuple, TypeVar

USER = "assent"
PASSWORD = "broker-password"
HANG_SECONDS = 180

_FETCH = Path(__file__).resolve().parents[1] / "support" / "fetch-broker"
_B = TypeVar("_B", bound="Broker")
# The kernel kills a child when the thread that started it ends, so one thread starts them all.
_spawner = concurrent.futures.ThreadPoolExecutor(max_workers=1)


class Tls(NamedTuple):
    """A broker's PEM files. With `client_ca_file`, clients need a certificate of that authority."""
    cert_file: str
    key_file: str
    client_ca_file: Optional[str] = None


class Record(NamedTuple):
    """A stored message. In RabbitMQ, `key` is the routing key."""
    id: str
    key: Optional[str]
    headers: Dict[str, str]
    payload: bytes
    partition: int = 0
    persistent: bool = True


class Broker:
    """Entering the context starts the broker. Leaving it kills the broker and removes its data."""

    def __init__(self, name: str, tls: Optional[Tls]) -> None:
        fetched = subprocess.run([_FETCH, name], stdout=subprocess.PIPE, text=True, check=True)
        self._installed = Path(fetched.stdout.splitlines()[-1])
        self._tls = tls
        self._reservations: List[socket.socket] = []
        self._process: Optional[subprocess.Popen[bytes]] = None
        self._environment = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8"}
        self.directory = Path(tempfile.mkdtemp(prefix=f"assent-{name}-"))
        self._give_away(self.directory)
        self.port = self._reserve_port()
        self.address = f"127.0.0.1:{self.port}"

    def __enter__(self: _B) -> _B:
        try:
            self._prepare()
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
        for reservation in self._reservations:
            reservation.close()
        shutil.rmtree(self.directory, ignore_errors=True)

    def start(self) -> None:
        """Returns when the broker serves its topics or queues."""
        assert self._process is None, "the broker is running"
        self._process = self._spawn(self._command())
        self._wait(self._ready)

    def kill(self) -> None:
        self._end(signal.SIGKILL)

    def stop(self) -> None:
        self._end(signal.SIGTERM)

    def freeze(self) -> None:
        """The broker keeps its connections, but neither reads nor answers until thaw."""
        assert self._process
        self._process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self._process.pid, os.WSTOPPED)

    def thaw(self) -> None:
        assert self._process
        self._process.send_signal(signal.SIGCONT)

    def log(self) -> str:
        return (self.directory / "output").read_text(errors="replace")

    def _prepare(self) -> None:
        raise NotImplementedError

    def _command(self) -> List[str]:
        raise NotImplementedError

    def _ready(self) -> bool:
        raise NotImplementedError

    def _end(self, how: signal.Signals) -> None:
        if self._process:
            self._process.send_signal(how)
            self._process.wait(HANG_SECONDS)
            self._process = None

    def _wait(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + HANG_SECONDS
        problem = "not ready"
        while self._process and self._process.poll() is None and time.monotonic() < deadline:
            try:
                if condition():
                    return
            except OSError as error:
                problem = str(error)
            time.sleep(0.1)
        raise RuntimeError(f"the broker at {self.address} failed: {problem}\n{self.log()[-4000:]}")

    def _spawn(self, command: List[str]) -> "subprocess.Popen[bytes]":
        user = ["--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.getuid() == 0 else []
        with open(self.directory / "output", "ab") as output:
            return _spawner.submit(lambda: subprocess.Popen(
                ["setpriv", *user, "--pdeathsig=KILL", *command], cwd=self.directory,
                env=self._environment, stdin=subprocess.DEVNULL, stdout=output,
                stderr=output)).result()

    def _run(self, command: List[str]) -> None:
        if self._spawn(command).wait(HANG_SECONDS) != 0:
            raise RuntimeError(f"{command} failed:\n{self.log()[-4000:]}")

    def _write(self, name: str, text: str) -> str:
        path = self.directory / name
        path.write_text(text)
        self._give_away(path)
        return str(path)

    @staticmethod
    def _give_away(path: Path) -> None:
        if os.getuid() == 0:
            os.chown(path, pwd.getpwnam("nobody").pw_uid, -1)

    def _reserve_port(self) -> int:
        """Like PickFreePort in tests/support/process/process.cc, whose reservations it shares."""
        while True:
            port = random.SystemRandom().randrange(15000, 32000)
            reservation = socket.socket(socket.AF_UNIX)
            try:
                reservation.bind(f"\0assent-test-port-{port}")
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
            except OSError:
                reservation.close()
                continue
            self._reservations.append(reservation)
            return port


class _KafkaReader(io.BytesIO):
    """Decodes the types of Kafka's protocol."""

    def take(self, layout: str) -> Tuple[int, ...]:
        return struct.unpack(">" + layout, self.read(struct.calcsize(">" + layout)))

    def string(self) -> str:
        return self.read(max(self.take("h")[0], 0)).decode()

    def varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.read(1)[0]
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return (value >> 1) ^ -(value & 1)

    def varbytes(self) -> Optional[bytes]:
        size = self.varint()
        return None if size < 0 else self.read(size)

    def record(self, partition: int) -> Record:
        self.varint()  # Length.
        self.read(1)  # Attributes.
        self.varint()  # Timestamp.
        self.varint()  # Offset.
        key, payload = self.varbytes(), self.varbytes()
        assert payload is not None, "a tombstone"
        pairs = [(self.varbytes() or b"", self.varbytes() or b"") for _ in range(self.varint())]
        headers = {name.decode(): value.decode() for name, value in pairs}
        return Record(headers.get("assent-id", ""), None if key is None else key.decode(),
                      headers, payload, partition)


def _kafka_string(text: str) -> bytes:
    return struct.pack(">h", len(text.encode())) + text.encode()


class Kafka(Broker):
    """One KRaft node. With `sasl`, `address` needs USER and PASSWORD, by PLAIN or SCRAM.

    `major` is 4 or 3. Kafka 4 refuses the SCRAM of librdkafka before 2.6.1.
    """

    def __init__(self, tls: Optional[Tls] = None, sasl: bool = False, major: int = 4) -> None:
        super().__init__({3: "kafka-3", 4: "kafka"}[major], tls)
        self._sasl = sasl
        self._admin_port = self._reserve_port()
        self._partitions: Dict[str, int] = {}

    def create_topic(self, topic: str, partitions: int = 1,
                     config: Optional[Dict[str, str]] = None) -> None:
        config = config or {}
        response = self._call(19, 2, b"".join([  # CreateTopics.
            struct.pack(">i", 1), _kafka_string(topic),
            struct.pack(">ihii", partitions, 1, 0, len(config)),
            *(_kafka_string(name) + _kafka_string(value) for name, value in config.items()),
            struct.pack(">i?", HANG_SECONDS * 1000, False)]))
        response.take("ii")
        response.string()
        if response.take("h")[0] != 0:
            raise RuntimeError(f"creating the topic {topic}: {response.string()}")
        self._partitions[topic] = partitions
        self._wait(self._ready)

    def read(self, topic: str) -> List[Record]:
        """All records of a topic, by partition and offset. They stay in the topic."""
        records: List[Record] = []
        for partition in range(self._partitions[topic]):
            offset = 0
            while batches := self._fetch_with_retry(topic, partition, offset):
                reader = _KafkaReader(batches)
                while reader.tell() + 12 <= len(batches):
                    base, size = reader.take("qi")
                    batch = _KafkaReader(reader.read(size))
                    if len(batch.getvalue()) < size:  # The next fetch returns all of it.
                        break
                    _, _, _, attributes, last, *_, count = batch.take("ibIhiqqqhii")
                    assert attributes == 0, "a compressed or transactional batch"
                    records += [batch.record(partition) for _ in range(count)]
                    offset = base + last + 1
        return records

    def _fetch_with_retry(self, topic: str, partition: int, offset: int) -> bytes:
        """A broker that stalls past its session timeout briefly stops leading its partitions."""
        batches = b""

        def fetched() -> bool:
            nonlocal batches
            batches = self._fetch(topic, partition, offset, 8 << 20)
            return True

        self._wait(fetched)
        return batches

    def _fetch(self, topic: str, partition: int, offset: int, bytes_max: int) -> bytes:
        response = self._call(1, 4, b"".join([  # Fetch.
            struct.pack(">iiiibi", -1, 0, 0, bytes_max, 0, 1), _kafka_string(topic),
            struct.pack(">iiqi", 1, partition, offset, bytes_max)]))
        response.take("ii")
        response.string()
        _, _, error, _, _, _, size = response.take("iihqqii")
        if error != 0:
            raise OSError(f"fetching {topic}/{partition}: Kafka error {error}")
        return response.read(max(size, 0))

    def _call(self, api: int, version: int, body: bytes) -> _KafkaReader:
        request = struct.pack(">hhi", api, version, 0) + _kafka_string("test") + body
        with socket.create_connection(("127.0.0.1", self._admin_port), HANG_SECONDS) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            with connection.makefile("rb") as stream:
                response = stream.read(int.from_bytes(stream.read(4), "big"))
        if not response:
            raise OSError("Kafka closed the connection")
        return _KafkaReader(response[4:])

    def _ready(self) -> bool:
        self._call(18, 0, b"")  # ApiVersions.
        for topic, partitions in self._partitions.items():
            for partition in range(partitions):
                self._fetch(topic, partition, 0, 1)
        return True

    def _java(self, *arguments: str) -> List[str]:
        return ["java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData", f"-Djava.io.tmpdir={self.directory}",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp", f"{self._installed}/libs/*", *arguments]

    def _command(self) -> List[str]:
        return self._java("kafka.Kafka", "server.properties")

    def _prepare(self) -> None:
        controller = f"127.0.0.1:{self._reserve_port()}"
        listeners = f"CLIENT://{self.address},ADMIN://127.0.0.1:{self._admin_port}"
        protocol = ("SASL_" if self._sasl else "") + ("SSL" if self._tls else "PLAINTEXT")
        lines = [
            "process.roles=broker,controller", "node.id=1", f"log.dirs={self.directory}/data",
            f"controller.quorum.voters=1@{controller}", "controller.listener.names=CONTROLLER",
            f"listeners={listeners},CONTROLLER://{controller}", f"advertised.listeners={listeners}",
            "inter.broker.listener.name=ADMIN",
            "listener.security.protocol.map="
            f"CLIENT:{protocol},ADMIN:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "offsets.topic.replication.factor=1", "log.cleaner.dedupe.buffer.size=2097152",
            "num.network.threads=1", "num.io.threads=2", "background.threads=2",
            # After a kill, the node can't register again until its old session has expired.
            "broker.heartbeat.interval.ms=500", "broker.session.timeout.ms=4000"]
        if self._tls:
            key = subprocess.run(["openssl", "pkey", "-in", self._tls.key_file], text=True,
                                 stdout=subprocess.PIPE, check=True).stdout  # As PKCS 8.
            store = self._write("keystore.pem", key + Path(self._tls.cert_file).read_text())
            lines += ["ssl.keystore.type=PEM", f"ssl.keystore.location={store}"]
            if self._tls.client_ca_file:
                store = self._write("ca.pem", Path(self._tls.client_ca_file).read_text())
                lines += ["ssl.truststore.type=PEM", f"ssl.truststore.location={store}",
                          "listener.name.client.ssl.client.auth=required"]
        users = []
        if self._sasl:
            modules = "org.apache.kafka.common.security"
            lines += ["listener.name.client.sasl.enabled.mechanisms="
                      "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                      "listener.name.client.plain.sasl.jaas.config="
                      f'{modules}.plain.PlainLoginModule required user_{USER}="{PASSWORD}";']
            for bits in (256, 512):
                lines += [f"listener.name.client.scram-sha-{bits}.sasl.jaas.config="
                          f"{modules}.scram.ScramLoginModule required;"]
                users += ["--add-scram", f"SCRAM-SHA-{bits}=[name={USER},password={PASSWORD}]"]
        self._write("server.properties", "\n".join(lines) + "\n")
        self._run(self._java("kafka.tools.StorageTool", "format", "--config", "server.properties",
                             "--cluster-id", "YXNzZW50LXRlc3Qta2Fma2", *users))


class RabbitMq(Broker):
    """One node, which `url` reaches with USER and PASSWORD."""

    def __init__(self, tls: Optional[Tls] = None, message_bytes_max: int = 16 << 20) -> None:
        super().__init__("rabbitmq", tls)
        self.url = f"{'amqps' if tls else 'amqp'}://{self.address}"
        self._message_bytes_max = message_bytes_max
        self._admin_port = self._reserve_port()
        self._epmd: Optional[subprocess.Popen[bytes]] = None

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        if self._epmd:
            self._epmd.kill()
            self._epmd.wait()

    def create_queue(self, queue: str, exchange: str = "",
                     arguments: Optional[Dict[str, Any]] = None) -> None:
        """Creates a durable queue, and optionally a fanout exchange that routes to it."""
        self._call("PUT", ["queues", "/", queue], {"durable": True, "arguments": arguments or {}})
        if exchange:
            self._call("PUT", ["exchanges", "/", exchange], {"durable": True, "type": "fanout"})
            self._call("POST", ["bindings", "/", "e", exchange, "q", queue], {})

    def read(self, queue: str) -> List[Record]:
        """Removes all messages from a queue, and returns them in order."""
        records = []
        request = {"count": 1000, "ackmode": "ack_requeue_false", "encoding": "base64"}
        while messages := self._call("POST", ["queues", "/", queue, "get"], request):
            for message in messages:
                properties = message["properties"] or {}
                records.append(Record(
                    properties.get("message_id", ""), message["routing_key"],
                    properties.get("headers") or {}, base64.b64decode(message["payload"]),
                    persistent=properties.get("delivery_mode") == 2))
        return records

    def set_memory_alarm(self, raised: bool) -> None:
        """During the alarm, the broker blocks every connection that publishes."""
        self._run([f"{self._installed}/lib/rabbitmq/sbin/rabbitmqctl",
                   "set_vm_memory_high_watermark", "absolute", "1MB" if raised else "1GB"])

    def _call(self, method: str, path: List[str], body: object = None) -> Any:
        login = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        request = urllib.request.Request(
            f"http://127.0.0.1:{self._admin_port}/api/"
            + "/".join(urllib.parse.quote(part, safe="") for part in path),
            None if body is None else json.dumps(body).encode(),
            {"Authorization": f"Basic {login}", "Content-Type": "application/json"}, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(request, timeout=HANG_SECONDS) as response:
            return json.loads(response.read() or "null")

    def _ready(self) -> bool:
        self._call("GET", ["health", "checks", "port-listener", str(self.port)])
        return True

    def _command(self) -> List[str]:
        return [f"{self._installed}/lib/rabbitmq/sbin/rabbitmq-server"]

    def _prepare(self) -> None:
        lines = [
            f"default_user = {USER}", f"default_pass = {PASSWORD}",
            "management.tcp.ip = 127.0.0.1", f"management.tcp.port = {self._admin_port}",
            "management_agent.disable_metrics_collector = true",
            "distribution.listener.interface = 127.0.0.1",
            f"max_message_size = {self._message_bytes_max}",
            "vm_memory_high_watermark.absolute = 1GB"]
        if self._tls:
            lines += ["listeners.tcp = none", f"listeners.ssl.1 = {self.address}"]
            for option, file in zip(("certfile", "keyfile", "cacertfile"), self._tls):
                if file:
                    lines += [f"ssl_options.{option} = "
                              + self._write(f"{option}.pem", Path(file).read_text())]
            if self._tls.client_ca_file:
                lines += ["ssl_options.verify = verify_peer",
                          "ssl_options.fail_if_no_peer_cert = true"]
        else:
            lines += [f"listeners.tcp.1 = {self.address}"]
        epmd_port = str(self._reserve_port())
        self._environment.update(
            PATH=f"{self._installed}/bin:{os.environ['PATH']}",
            HOME=str(self.directory),
            ERL_EPMD_PORT=epmd_port,
            ERL_EPMD_ADDRESS="127.0.0.1",
            # Also applies to the tools, and to the helper nodes that the broker starts.
            ERL_AFLAGS="-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
            RABBITMQ_NODENAME="rabbit@localhost",
            RABBITMQ_DIST_PORT=str(self._reserve_port()),
            RABBITMQ_CONF_ENV_FILE=self._write("rabbitmq-env.conf", ""),
            RABBITMQ_CONFIG_FILE=self._write("rabbitmq.conf", "\n".join(lines) + "\n"),
            RABBITMQ_ENABLED_PLUGINS_FILE=self._write("plugins", "[rabbitmq_management].\n"),
            RABBITMQ_MNESIA_BASE=f"{self.directory}/data",
            RABBITMQ_LOG_BASE=str(self.directory),
            RABBITMQ_LOGS="-",
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+S 2 +sbwt none +sbwtdcpu none +sbwtdio none",
            # The script then replaces itself with the broker, so that signals reach the broker.
            RUNNING_UNDER_SYSTEMD="true")
        self._epmd = self._spawn(["epmd", "-address", "127.0.0.1", "-port", epmd_port])
