"""Starts the programs of project/. ASSENT_SPRING is the output directory of build-project."""
import os
from pathlib import Path
from typing import Dict, List
from urllib.parse import urlsplit

from cluster import Cluster

ASSENT = "bank.beans.AssentBeans"
BITRONIX = "bank.beans.BitronixBeans"


def built(api: str) -> Path:
    """`api` is javax or jakarta."""
    return Path(os.environ["ASSENT_SPRING"]) / api


def java(main: str, home: str, api: str = "javax") -> List[str]:
    """The command for a JVM whose home and temporary directory is `home`."""
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
            f"-Duser.home={home}", f"-Djava.io.tmpdir={home}",
            # For the proxies that Hibernate 3.6 generates.
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "-cp", f"{built(api)}/classes:{built(api)}/dependency/*", main]


def environment(cluster: Cluster) -> Dict[str, str]:
    url = urlsplit(cluster.postgresql)
    return {
        "PATH": os.environ["PATH"],
        "POSTGRESQL_JDBC_URL":
            f"jdbc:postgresql://{url.hostname}:{url.port}{url.path}?user={url.username}",
        "MARIADB_JDBC_URL":
            "jdbc:mariadb://{host}:{port}/{database}?user={user}".format(**cluster.mariadb),
        **cluster.environment()}
