"""The installed jar and POM: they keep the released API, and expose no other library."""
import re
import subprocess
import unittest
import zipfile
from pathlib import Path
from typing import Set
from xml.etree import ElementTree

from java_programs import JAR, JAVA

SERVICES = "META-INF/services/"


def public_api(jar: Path) -> Set[str]:
    """A line for each public type and each of its public or protected members."""
    with zipfile.ZipFile(jar) as archive:
        classes = [name.removesuffix(".class") for name in archive.namelist()
                   if re.fullmatch(r"assent/(jakarta/|javax/)?[\w$]+\.class", name)]
    listing = subprocess.check_output(["javap", "-protected", "-constants", "-cp", jar, *classes],
                                      text=True)
    lines = set()
    for header, name, body in re.findall(r"^(public [a-z ]+ (assent[\w.$]+).*) {\n((?:  .*\n)*)",
                                         listing, re.M):
        lines |= {header, *(f"{name}: {member.strip()}" for member in body.splitlines())}
    return lines


class Jar(unittest.TestCase):
    def setUp(self) -> None:
        self.jar = self.enterContext(zipfile.ZipFile(JAR))
        self.files = [name for name in self.jar.namelist() if not name.endswith("/")]

    def test_released_signatures_remain(self) -> None:
        """The file is public_api() of 83dad9e, without the lines that name assent.internal.
        It includes every line of b9a1a7c."""
        released = Path(__file__).with_name("released-api.txt").read_text("utf-8").splitlines()
        self.assertEqual(set(released) - public_api(JAR), set())

    def test_the_api_has_no_relocated_type(self) -> None:
        self.assertEqual([line for line in public_api(JAR) if ".shaded." in line], [])

    def test_all_classes_and_services_are_in_its_own_packages(self) -> None:
        own = re.compile(rf"assent/(?!v1/)|{SERVICES}assent\.|META-INF/(?!services/|.*\.class$)")
        self.assertEqual([name for name in self.files if not own.match(name)], [])

    def test_it_is_a_valid_module(self) -> None:
        description = subprocess.check_output([*JAVA, "-p", JAR, "--describe-module", "assent"],
                                              text=True)
        self.assertIn("provides assent.internal.shaded.io.grpc.ManagedChannelProvider", description)

    def test_the_pom_adds_no_dependency_to_an_application(self) -> None:
        pom = ElementTree.parse(JAR.with_name("reduced-pom.xml"))
        self.assertEqual({one.findtext("{*}scope") for one in pom.iterfind(".//{*}dependency")},
                         {"provided", "test"})

    def test_the_notice_names_every_included_library(self) -> None:
        packages = set(re.findall(r"^assent/internal/shaded/(io/\w+|com/google/\w+)/",
                                  "\n".join(self.files), re.M))
        named = re.findall(r"\b(?:io|com\.google)\.\w+", self.jar.read("META-INF/NOTICE").decode())
        self.assertEqual(packages, {name.replace(".", "/") for name in named})
