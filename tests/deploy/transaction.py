"""A client transaction over the HTTP API."""
import json

from sandbox import Host
from tools import Failed, Object, retry


def insert(client: Host, key: str, *resources: str, caller: str = "shop") -> Object:
    """Inserts a row into each resource's table t. The certificates must be mounted at /certs."""
    batch = {"client_key": key, "statements": [
        {"resource": resource, "sql": "INSERT INTO t VALUES (1)"} for resource in resources]}
    answer: Object = json.loads(client.run(
        "curl", "--silent", "--show-error", "--fail-with-body", "--location", "--max-time", "30",
        "--cacert", "/certs/ca.pem", "--cert", f"/certs/{caller}.pem",
        "--key", f"/certs/{caller}.key", "--json", json.dumps(batch),
        "https://assentd:7403/v1/batches"))
    if answer["outcome"] != "COMMITTED":
        raise Failed(answer)
    return answer


def expect_rows(postgres: Host, database: str, count: int) -> None:
    def check() -> None:
        found = int(postgres.run("psql", "-Atc", "SELECT count(*) FROM t", database))
        if found != count:
            raise Failed(f"{database} has {found} rows instead of {count}")
    retry(check)
