"""Helpers that build and run Java programs, including those of the guide."""
import re
import subprocess
from pathlib import Path
from typing import Tuple
from urllib.parse import urlsplit

from assent_testkit.cluster import Cluster

ROOT = Path(__file__).parents[3]
MAVEN = ROOT / "tests/clients/java/maven"
VERSION = subprocess.check_output([ROOT / "tools/version"], text=True).strip()
JAR = ROOT / f"build/java/library/assent-client-{VERSION}.jar"
GUIDE = (ROOT / "docs/guides/java.md").read_text("utf-8")
# These options shorten the start.
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
JAVAC = ("javac", "-J-XX:TieredStopAtLevel=1")


def class_path() -> str:
    """The library with the newest drivers."""
    return (ROOT / "build/java/newest/class-path").read_text("utf-8").strip()


def example(text: str, guide: str = GUIDE) -> str:
    """The one code block that contains `text`."""
    [block] = (block for block in re.findall(r"^```\w+\n(.*?)^```$", guide, re.M | re.S)
               if text in block)
    return str(block)


def imports(*packages: str) -> str:
    return "".join(f"import {package}.*;\n" for package in packages)


def jdbc_urls(cluster: Cluster) -> Tuple[str, str]:
    pg = urlsplit(cluster.postgresql)
    return (f"jdbc:postgresql://{pg.hostname}:{pg.port}{pg.path}?user={pg.username}",
            "jdbc:mariadb://{host}:{port}/{database}?user={user}&sslMode=disable".format(
                **cluster.mariadb))
