"""The output and the errors of `helm template`."""
import json
import re
import tempfile
import tomllib
import unittest
from pathlib import Path

import yaml

from tools import (CHART, ETCD, OPERATORS, PAGE, ROOT, Failed, Object, example, only,
                   released_chart, released_values, render, render_list, run)

TEXTS = ["it's \"quoted\" \\n C:\\x", "a\n---\nkind: Pod\r\n[admin.x]\t# b", "no", "0123", "1.10",
         "$(POD_IP) `id` $HOME {{ .Release.Name }} %s", " é😀\x85\xa0\u2028 ", "<no value>", "a.b"]


class ChartTest(unittest.TestCase):
    def test_lint(self) -> None:
        for settings in (ETCD, OPERATORS):
            output = run("helm", "lint", "--strict", CHART, "--namespace=assent", "--values=-",
                         "--set", ",".join(settings), stdin=yaml.dump(example()))
            self.assertIn("0 chart(s) failed", output)

    def test_manifests_are_current(self) -> None:
        with tempfile.TemporaryDirectory() as copy:
            run("cp", "-r", "deploy", copy)
            check = (f"{copy}/deploy/helm/regenerate", "--check")
            run(*check)
            Path(copy, "deploy/kubernetes/service.yaml").write_text("")
            self.assertRaisesRegex(Failed, "service.yaml differs", run, *check)

    def test_versions_match_the_product(self) -> None:
        [version] = re.findall(r"assent VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())
        files = ("helm/assent/Chart.yaml", "compose/compose.yaml", "kubernetes/kustomization.yaml")
        for text in [PAGE] + [(ROOT / "deploy" / file).read_text() for file in files]:
            found = re.findall(r'(?:assent:|ersion: |newTag: )"?(\d[\d.]+)', text)
            self.assertEqual(set(found), {version})

    def test_no_workload_bootstraps_by_default(self) -> None:
        for settings in (["engine=raft"], ETCD):
            for name, found in render(*settings, values=released_values()).items():
                if found["kind"] == "CronJob":
                    self.assertIs(found["spec"]["suspend"], True)
                elif name != "ConfigMap/assentd-raft":
                    self.assertNotIn("bootstrap", json.dumps(found).lower())

    def test_released_values_render_the_same_objects(self) -> None:
        optional = [f"{server}.{setting}" for server in ("coordinator", "agents.orders")
                    for setting in ("secretMounts={a}", "storage.className=fast",
                                    "secretEnv.X.name=a", "secretEnv.X.key=b", "podAnnotations.a=b",
                                    "scheduling.nodeSelector.disk=ssd", "scheduling.affinity.a=b")]
        optional += [*OPERATORS, "certManager.clients={shop,prometheus}", "monitoring.labels.a=b",
                     "monitoring.alerts=false", "httpApi=true", "ipv6=true", "forcePolicy=true",
                     "image.pullSecrets={registry}", "agents.orders.imageTag=old"]

        def comparable(chart: Path, settings: list[str]) -> Object:
            rendered = render("image.tag=same", *settings, values=released_values(), chart=chart)
            text = re.sub(r"assentd-policy-\w{8}", "assentd-policy", json.dumps(rendered))
            objects: Object = json.loads(text)
            objects.get("ConfigMap/assentd-raft", {"data": {}})["data"].pop("node", None)
            del objects["StatefulSet/orders-agent"]["spec"]["template"]["spec"]["containers"][0][
                "readinessProbe"]["exec"]
            return objects

        with tempfile.TemporaryDirectory() as folder:
            old = released_chart(Path(folder))
            for settings in (["engine=raft"], ETCD, optional, optional + ETCD):
                self.assertEqual(comparable(CHART, settings), comparable(old, settings))

    def test_callers_get_certificates_in_their_namespaces(self) -> None:
        clients = ["batch", *({"name": "shop", "namespace": name} for name in ("shop", "no"))]
        issuer = {"kind": "ClusterIssuer", "name": "company"}
        objects = render_list(values=example() | {
            "certManager": {"enabled": True, "issuerRef": issuer, "clients": clients}})
        self.assertCountEqual(
            [(o["metadata"].get("namespace"), o["spec"]["secretName"], o["spec"]["commonName"])
             for o in objects if o["metadata"]["name"].startswith("assent-client-")],
            [(None, "assent-client-batch", "batch"), ("shop", "assent-client-shop", "shop"),
             ("no", "assent-client-shop", "shop")])

    def test_values_keep_their_text_and_type(self) -> None:
        values = example()
        texts = {f"text_{i}": text for i, text in enumerate(TEXTS)}
        options = {"inbox_retention_ms": 31622400000, "find_deadlocks": False,
                   "resource": [{"name": text, "port": 5432, "replicas": TEXTS} for text in TEXTS],
                   "service": [{"name": "payments"}], "destination": [{"name": "events"} | texts]}
        values["agents"]["orders"]["options"] = options
        values["coordinator"] |= {"podAnnotations": texts, "options": {
            **texts, "segment_bytes": 16777216, "one_phase": False, "extra_peers": ["a", "b"]}}
        values["policy"] = {"service": {text: {"locks": TEXTS} for text in TEXTS},
                            "revoked": {"names": TEXTS}, "admin": {"anna": {}}}
        objects = render(values=values)
        agent = tomllib.loads(objects["ConfigMap/orders-agent"]["data"]["agent.toml"])
        self.assertEqual({key: agent[key] for key in options}, options)
        self.assertIsInstance(agent["inbox_retention_ms"], int)
        policy = tomllib.loads(objects["ConfigMap/assentd-policy"]["data"]["policy.toml"])
        values["policy"]["admin"]["deploy"] = {}
        self.assertEqual(policy, policy | values["policy"])
        self.assertEqual(policy["agent"], {"orders-1": {"resources": TEXTS + ["payments"]}})
        expected = texts | {"segment_bytes": "16777216", "one_phase": "false", "extra_peers": "a,b"}
        for key, text in expected.items():
            self.assertEqual(objects["ConfigMap/assentd"]["data"][f"ASSENT_{key.upper()}"], text)
        annotations = objects["StatefulSet/assentd"]["spec"]["template"]["metadata"]["annotations"]
        self.assertEqual(annotations, annotations | texts)

    def test_errors_name_the_value(self) -> None:
        for setting, message in {
            "cluster.name=My Shop": "cluster.name.*lowercase",
            "cluster.uuid=": "cluster.uuid.*uuidgen",
            "engine=Raft": "engine.*raft.*etcd",
            "engine=etcd": "etcd.endpoints",
            "etcd.endpoints={etcd:2379}": "engine: etcd",
            "engine=etcd,etcd.endpoints={https://etcd:2379}": "without https",
            "coordinator.replica=3": "replica.*not allowed",
            "coordinator.replicas=0": "replicas",
            "coordinator.storage.size=10GB": "storage.size",
            "coordinator.options.bootstrap=true": "bootstrap.*every start",
            "coordinator.options.BOOTSTRAP=true": "BOOTSTRAP.*not allowed",
            "coordinator.options.data_dir=/data": "data_dir.*chart manages",
            "coordinator.options.etcd_user=a\a": "etcd_user",
            "image.repository=assent:1": "image.repository",
            "agents.orders.options.repin=true": "repin.*every start",
            "agents.orders.options.resource[0].database=123": "database.*string",
            "agents.orders.options.resource[0].password_env=X": 'secretEnv lacks "X"',
            "agents.a_b.options.resource[0].name=a": "a_b.*lowercase",
            "agents.b.id=orders-1,agents.b.options.resource[0].name=a": "same id",
            "policy.service.shop.write=orders_pg": "write.*array",
            "certManager.enabled=true": "ClusterIssuer",
            "certManager.enabled=true,certManager.clients[0].name=a,"
            "certManager.clients[0].namespace=b": "clients has a.*ClusterIssuer",
            "certManager.clients[0].name=deploy,certManager.clients[0].namespace=b": "administr",
            "coordinator.serviceAccount.create=false": "autoBootstrap needs a service account",
            "tools.serviceAccount.annotations.a=b": "tools.serviceAccount.annotations needs create",
            "coordinator.zoneSpread=true": "zoneSpread",
            "coordinator.extraEnv[0].name=ASSENT_BOOTSTRAP": "bootstrap.*every start",
            "coordinator.extraEnv[0].name=POD_NAME": "POD_NAME.*already sets",
            "tools.extraEnv[0].name=A,tools.extraEnv[0].value=1": "value.*string",
            "agents.orders.extraVolumeMounts[0].name=a,"
            "agents.orders.extraVolumeMounts[0].mountPath=/var/lib/assent/agent": "persistent",
            r"commonLabels.app\.kubernetes\.io/name=a": "commonLabels.*chart manages",
            r"backup.podLabels.app\.kubernetes\.io/name=a": "backup.podLabels.*chart manages",
            "commonLabels.team=1": "team.*string",
            "backup.keep=0": "keep",
            "backup.schedule=daily": "schedule",
            "backup.restoring=true,adminPod=false": "restoring needs",
        }.items():
            with self.subTest(setting):
                self.assertRaisesRegex(Failed, message, render, setting)

    def test_changes_restart_only_the_affected_pods(self) -> None:
        before = render()
        for setting, expected in {"coordinator.options.log_level=debug": ["assentd"],
                                  "agents.orders.options.sessions_max=8": ["orders-agent"],
                                  "agents.orders.imageTag=old": ["orders-agent"],
                                  "coordinator.replicas=5": ["orders-agent"],
                                  "policy.mode=report": []}.items():
            restarted = [new["metadata"]["name"] for key, new in render(setting).items()
                         if new["kind"] == "StatefulSet"
                         and new["spec"]["template"] != before[key]["spec"]["template"]]
            self.assertEqual(restarted, expected, setting)

    def test_certificates_cover_the_secrets_hosts_and_policy(self) -> None:
        objects = render(*OPERATORS, "certManager.clients={shop}")
        issued = {o["spec"]["secretName"]: o["spec"] for o in objects.values()
                  if o["kind"] == "Certificate"}
        self.assertEqual(set(re.findall(r'"secretName": "(.*?)"', json.dumps(objects))), {*issued})
        agent = tomllib.loads(objects["ConfigMap/orders-agent"]["data"]["agent.toml"])
        for address in agent["coordinators"] + [agent["tls_server_name"], "assent-node"]:
            self.assertIn(address.split(":")[0], issued["assentd-tls"]["dnsNames"])
        self.assertIn(agent["advertise"].split(":")[0], issued["orders-agent-tls"]["dnsNames"])
        del issued["assent-ca"]
        for certificate in issued.values():
            self.assertIn(f".{certificate['commonName']}]",
                          objects["ConfigMap/assentd-policy"]["data"]["policy.toml"])

    def test_service_monitors_set_the_labels_of_the_alerts(self) -> None:
        objects = render(*OPERATORS, *ETCD)
        for name, job, port in (("assentd", "assentd", 7402),
                                ("orders-agent", "assent-agent", 7412)):
            monitor = objects[f"ServiceMonitor/{name}"]["spec"]
            [endpoint] = monitor["endpoints"]
            labels = monitor["selector"]["matchLabels"].items()
            [service] = [o["spec"] for o in objects.values()
                         if o["kind"] == "Service" and labels <= o["metadata"]["labels"].items()]
            self.assertIn((endpoint["port"], port),
                          [(p["name"], p["port"]) for p in service["ports"]])
            self.assertEqual({r["targetLabel"]: r["replacement"] for r in endpoint["relabelings"]},
                             {"job": job, "cluster": "shop"})
            self.assertIn(f"Certificate/{endpoint['tlsConfig']['keySecret']['name']}", objects)

    def test_packaged_chart_has_the_alerts(self) -> None:
        url = "https://wiki.example.org/runbook"
        with tempfile.TemporaryDirectory() as folder:
            run("helm", "package", CHART, "--destination", folder)
            [package] = Path(folder).iterdir()
            objects = render(*OPERATORS, f"monitoring.runbookUrl={url}", chart=package)
        alerts = (ROOT / "deploy/prometheus/assent-alerts.yml").read_text()
        self.assertEqual(only(objects, "PrometheusRule")["spec"],
                         yaml.safe_load(alerts.replace("docs/operations/runbook.md", url)))
