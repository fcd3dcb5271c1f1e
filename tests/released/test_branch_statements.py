"""Released clients parse BranchStatements, so its released fields must keep their exact text.
Run as a program with the servers of b9a1a7c in ASSENT_BIN, this file prints the sample."""
import itertools
import json
import re
import unittest
from typing import Any, Dict

from google.protobuf.json_format import MessageToDict
from sample_cluster import SampleCluster
from testbed import databases
from wire import ROOT

SAMPLE = ROOT / "tests/testdata/released/b9a1a7c/branch_statements.json"
SESSION = {"finisher": "FINISHER_APP", "connection_id": "1"}


def released_fields(statements: Any, gtrid: str) -> Any:
    fields = {name: value for name, value in MessageToDict(statements).items()
              if name not in ("tag", "steps")}
    text = json.dumps(fields).replace(gtrid, "GTRID").replace(gtrid.encode().hex(), "HEX")
    return json.loads(re.sub(r"regclass, '\d+'", "regclass, 'OID'", text))


def collect() -> Dict[str, Any]:
    found = {}
    with SampleCluster("raft") as bed:
        # Serializable transactions leave tables and guards, so later tests get new servers.
        bed.callback(databases.cache_clear)
        databases()["bank_pg"].run("GRANT CREATE ON DATABASE bank TO ordinary")
        bed.create()
        for resource, serializable in itertools.product(databases(), (False, True)):
            name = resource + " serializable" * serializable
            level = {"isolation": "TRANSACTION_ISOLATION_SERIALIZABLE"} if serializable else {}
            for kind, session in (("plain", SESSION),
                                  ("marked", {**SESSION, "mark": "m", "tells": True})):
                begun = bed.begin("shop", **level,
                                  branches=[{"resource": resource, "app_held": session}])
                found[f"{name} {kind}"] = released_fields(begun.branches[0].statements, begun.gtrid)
            enlisted = bed.agents[resource].call("shop", "Enlist", gtrid=begun.gtrid, open_id="a",
                                                 resource=resource, app_held=SESSION)
            found[f"{name} enlisted"] = released_fields(enlisted.statements, begun.gtrid)
        begun = bed.begin_one_phase()
        found["one phase"] = released_fields(begun.branches[0].statements, begun.gtrid)
    return found


class BranchStatements(unittest.TestCase):
    maxDiff = None

    def test_released_fields_keep_their_text(self) -> None:
        self.assertEqual(collect(), json.loads(SAMPLE.read_text()))


if __name__ == "__main__":
    print(json.dumps(collect(), indent=1, sort_keys=True))
