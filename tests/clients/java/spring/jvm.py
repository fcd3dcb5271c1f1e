"""Starts the programs of project/. ASSENT_SPRING is the output directory of build-project."""
import os
from pathlib import Path
from typing import Dict, List

from assent_testkit.cluster import Cluster
from java_programs import JAVA, jdbc_urls

ASSENT = "bank.beans.AssentBeans"
BITRONIX = "bank.beans.BitronixBeans"


def built(stack: str) -> Path:
    return Path(os.environ["ASSENT_SPRING"]) / stack / "target"


def java(main: str, home: str, stack: str) -> List[str]:
    """The command for a JVM whose home and temporary directory is `home`."""
    # For the proxies that Spring 4 and Hibernate 3 generate.
    opens = ["--add-opens=java.base/java.lang=ALL-UNNAMED"] if stack == "spring-4" else []
    return [*JAVA, "-XX:-UsePerfData", f"-Duser.home={home}", f"-Djava.io.tmpdir={home}", *opens,
            "-cp", f"{built(stack)}/classes:{built(stack)}/dependency/*", main]


def environment(cluster: Cluster) -> Dict[str, str]:
    postgresql, mariadb = jdbc_urls(cluster)
    return {"PATH": os.environ["PATH"], "POSTGRESQL_JDBC_URL": postgresql,
            "MARIADB_JDBC_URL": mariadb, **cluster.environment()}
