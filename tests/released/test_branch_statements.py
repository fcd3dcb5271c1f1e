"""Released clients parse BranchStatements, so its released fields must keep their exact text.
Run as a program with the servers of a release in ASSENT_BIN, this file prints its sample."""
import itertools
import json
import re
import unittest
from typing import Any, Dict

from assent_testkit.programs import ROOT
from assent_testkit.testbed import databases
from google.protobuf.json_format import MessageToDict
from sample_cluster import SampleCluster

SAMPLES = ROOT / "tests/testdata/released"
# For each release, the fields that were added after it.
LATER_FIELDS = {"b9a1a7c": ("tag", "steps"), "83dad9e": ()}
SESSION = {"finisher": "FINISHER_APP", "connection_id": "1"}
MARKED: Dict[str, Any] = {**SESSION, "mark": "m", "tells": True}


def normalized(statements: Any, gtrid: str) -> Any:
    text = json.dumps(MessageToDict(statements))
    text = text.replace(gtrid, "GTRID").replace(gtrid.encode().hex(), "HEX")
    text = re.sub(r"timeout = '\d+s'", "timeout = 'SECONDS'", text)  # Depends on the time left.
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
            sessions: Dict[str, Any] = {"plain": SESSION, "marked": MARKED}
            if not serializable:
                local = "0123456789abcdef" * 2 if resource == "bank_my" else ""
                sessions["positions"] = {**MARKED, "plans": True, "positions": True}
                sessions["promoted"] = {**MARKED, "promoted": True, "local_name": local}
            for kind, session in sessions.items():
                begun = bed.begin("shop", **level,
                                  branches=[{"resource": resource, "app_held": session}])
                found[f"{name} {kind}"] = normalized(begun.branches[0].statements, begun.gtrid)
            enlisted = bed.agents[resource].call("shop", "Enlist", gtrid=begun.gtrid, open_id="a",
                                                 resource=resource, app_held=SESSION)
            found[f"{name} enlisted"] = normalized(enlisted.statements, begun.gtrid)
        begun = bed.begin_one_phase()
        found["one phase"] = normalized(begun.branches[0].statements, begun.gtrid)
    return found


class BranchStatements(unittest.TestCase):
    maxDiff = None

    def test_released_fields_keep_their_text(self) -> None:
        current = collect()
        for release, later in LATER_FIELDS.items():
            sample = json.loads((SAMPLES / release / "branch_statements.json").read_text())
            for case, released in sample.items():
                with self.subTest(release, case=case):
                    self.assertEqual({name: value for name, value in current[case].items()
                                      if name not in later}, released)


if __name__ == "__main__":
    print(json.dumps(collect(), indent=1, sort_keys=True))
