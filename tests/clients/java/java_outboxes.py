"""A private cluster with outboxes. They would change the statements that other tests count."""
from contextlib import closing, contextmanager
from typing import Iterator

from assent_testkit.cluster import Cluster


@contextmanager
def with_outboxes(mysql: bool = False) -> Iterator[Cluster]:
    """No agent serves the destination `events`, so its messages stay in the outboxes."""
    cluster = Cluster(mysql=mysql)
    with cluster.members:
        for resource, prefix, connection in (
                ("bank_pg", "assent_messages.", cluster.connect_postgresql()),
                ("bank_my", "assent_", cluster.connect_mariadb())):
            cluster.members.assentctl("resource", "init", resource, "--outbox")
            with closing(connection), connection.cursor() as cursor:
                cursor.execute(
                    f"INSERT INTO {prefix}destinations (name, message_bytes_max, service, kind, "
                    "routes) VALUES ('events', 524288, false, 'kafka', '.')")
                connection.commit()
        yield cluster
