"""tools/version, and the versions that find_package(assent) accepts."""
import re
import runpy
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOL = runpy.run_path(str(ROOT / "tools/version"))
VERSION: str = TOOL["source_version"]()
FILES = {name for names in TOOL["COPIES"].values() for name in names}


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True)


class VersionTool(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (*FILES, "CMakeLists.txt", "tools/version"):
            (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.tree / name)
        self.tool = self.tree / "tools/version"

    def edit(self, name: str, old: str, new: str) -> None:
        path = self.tree / name
        path.write_text(path.read_text("utf-8").replace(old, new, 1), "utf-8")

    def reported(self) -> set[str]:
        result = run(self.tool, "--check")
        self.assertEqual(result.returncode, 1 if result.stderr else 0)
        return {line.split(":")[0] for line in result.stderr.splitlines()}

    def test_one_stale_copy_is_reported_and_repaired(self) -> None:
        name = "clients/node/package-lock.json"
        self.edit(name, VERSION, "0.1.0")
        self.assertEqual(self.reported(), {name})
        self.assertEqual(self.reported(), {name}, "--check must not write")
        run(self.tool, "--write").check_returncode()
        self.assertEqual((self.tree / name).read_bytes(), (ROOT / name).read_bytes())

    def test_a_missing_copy_is_reported(self) -> None:
        self.edit("deploy/compose/compose.yaml", VERSION, "latest")
        self.assertEqual(self.reported(), {"deploy/compose/compose.yaml"})

    def test_a_new_version_reaches_every_file_and_changes_nothing_else(self) -> None:
        self.edit("CMakeLists.txt", VERSION, "98.76.54")
        self.assertEqual(run(self.tool).stdout, "98.76.54\n")
        self.assertEqual(self.reported(), FILES)
        run(self.tool, "--write").check_returncode()
        self.assertEqual(self.reported(), set())
        for name in FILES:
            self.assertEqual((self.tree / name).read_text("utf-8").replace("98.76.54", VERSION),
                             (ROOT / name).read_text("utf-8"), name)

    def test_every_pom_that_uses_a_jar_is_listed(self) -> None:
        """Another pom would silently use an old jar from the local Maven repository."""
        uses = re.compile("<artifactId>assent-(client|spring-boot-starter)<")
        poms = {str(path.relative_to(ROOT)) for folder in ("clients", "examples", "tests")
                for path in (ROOT / folder).rglob("pom.xml")
                if uses.search(path.read_text("utf-8"))}
        self.assertEqual(poms, {name for name in FILES if name.endswith("pom.xml")})


class FindPackage(unittest.TestCase):
    def test_earlier_versions_are_accepted_and_later_ones_refused(self) -> None:
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        result = run("cmake", "-GNinja", "-S", ROOT, "-B", work / "lib", "-DASSENT_CLIENT_ONLY=ON")
        self.assertEqual(result.returncode, 0, result.stderr)
        # The version file alone decides. The real config file would need the compiled library.
        shutil.copy(work / "lib/client/library/assent-config-version.cmake", work)
        (work / "assent-config.cmake").touch()
        major, minor, _ = map(int, VERSION.split("."))
        accepted = ["", "0.1", "0.1.0", "0.4", f"{VERSION} EXACT"]
        refused = [f"{major}.{minor + 1}", f"{major + 1}.0", "0.1.0 EXACT", "0.1...<0.2"]
        for number, request in enumerate(accepted + refused):
            with self.subTest(request):
                (work / "CMakeLists.txt").write_text(
                    "cmake_minimum_required(VERSION 4.4)\nproject(shop NONE)\n"
                    f'find_package(assent {request} REQUIRED PATHS "{work}" NO_DEFAULT_PATH)\n')
                result = run("cmake", "-GNinja", "-S", work, "-B", work / str(number))
                self.assertEqual(result.returncode == 0, request in accepted, result.stderr)
                if request in refused:
                    self.assertIn(f"version: {VERSION}", result.stderr)


if __name__ == "__main__":
    unittest.main()
