"""The version in the name and in the metadata of each package from tools/build-packages."""
import json
import subprocess
import tempfile
import unittest
import zipfile
from pathlib import Path
from xml.etree import ElementTree


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


ROOT = Path(__file__).resolve().parents[2]
PACKAGES = ROOT / "build/packages"
VERSION = output(ROOT / "tools/version")


def lines_in_zip(archive: str, member: str) -> list[str]:
    with zipfile.ZipFile(PACKAGES / archive) as opened:
        return opened.read(member).decode().splitlines()


class Artifacts(unittest.TestCase):
    def test_deb(self) -> None:
        tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("assent-server", "assent-agent", "assentctl", "libassent-dev"):
            [package] = PACKAGES.glob(f"{name}_{VERSION}_*.deb")
            self.assertEqual(output("dpkg-deb", "--field", package, "Version"), VERSION)
            # A rolling upgrade replaces the coordinator's package before the agent's.
            self.assertNotIn("assent", output("dpkg-deb", "--field", package, "Depends"))
            output("dpkg-deb", "--extract", package, tree)
        for name in ("assentd", "assent-agent", "assentctl"):
            self.assertEqual(output(tree / "usr/bin" / name, "--version"), f"{name} {VERSION}")
        [pkg_config] = tree.rglob("assent.pc")
        self.assertIn(f"Version: {VERSION}", pkg_config.read_text().splitlines())

    def test_wheel(self) -> None:
        stem = f"assent_client-{VERSION}"
        self.assertIn(f"Version: {VERSION}",
                      lines_in_zip(f"{stem}-py3-none-any.whl", f"{stem}.dist-info/METADATA"))

    def test_npm(self) -> None:
        text = output("tar", "-xOf", PACKAGES / f"assent-{VERSION}.tgz", "package/package.json")
        self.assertEqual(json.loads(text)["version"], VERSION)

    def test_jar(self) -> None:
        for name in ("assent-client", "assent-spring-boot-starter"):
            self.assertIn(f"version={VERSION}", lines_in_zip(
                f"{name}-{VERSION}.jar", f"META-INF/maven/assent/{name}/pom.properties"))
            pom = ElementTree.parse(PACKAGES / f"{name}-{VERSION}.pom")
            self.assertEqual(pom.findtext("{*}version"), VERSION)

    def test_chart(self) -> None:
        text = output("tar", "-xOf", PACKAGES / f"assent-chart-{VERSION}.tgz", "assent/Chart.yaml")
        self.assertIn(f"version: {VERSION}", text.splitlines())
        self.assertIn(f'appVersion: "{VERSION}"', text.splitlines())


if __name__ == "__main__":
    unittest.main()
