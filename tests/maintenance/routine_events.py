"""The events. Each consists of the steps that the manual gives an operator, and returns a
description of its variant."""
import random
import re
import time
from typing import Callable, Dict, Sequence

from assent_testkit.waiting import wait_until
from database_service import DatabaseService
from expiring_certificates import InstalledCertificate
from maintained_site import RECOVERY_SECONDS, MaintainedSite
from owned_database import OwnedDatabase

Event = Callable[[MaintainedSite, DatabaseService, random.Random], str]

_LAST_SECONDS_OF_A_CERTIFICATE = 12
_READING_SECONDS = 2  # The manual's delay until a replaced file is in use.


def _database(site: MaintainedSite, service: DatabaseService,
              choice: random.Random) -> OwnedDatabase:
    return choice.choice([one for one in site.databases if one.service is service])


def migration(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    database = _database(site, service, choice)
    database.migrate()
    return database.name


def dump(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    database = _database(site, service, choice)
    earlier = site.record.acknowledged(database.name)
    site.wait_for_commits()  # A worker's next update waits until its commit has been applied.
    script = database.dump()
    missing = earlier - set(re.findall(r"[a-z]+-\d+", script))
    assert not missing, f"the dump lacks {sorted(missing)[:10]}"
    assert "assent_history" in script, "the dump lacks the history table"
    return database.name


def switchover(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    early = choice.random() < 0.5
    service.switch_over(early, RECOVERY_SECONDS)
    return f"the address moves {'before' if early else 'after'} the promotion"


def host_name(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    name = f"db-{choice.getrandbits(32):08x}"
    service.restart_as(name)
    return name


def password(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    """Also ends the sessions of the old password, which would otherwise hide a failure."""
    database = _database(site, service, choice)
    users = [database.agent_user, *[database.app_user] * choice.randrange(2)]
    for user in users:
        database.store_password(user, database.change_password(user))
        database.end_sessions(user)
    return " and ".join(users)


def certificates(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    renew_before_expiry(site, choice.sample(site.cluster.certificates,
                                            len(site.cluster.certificates)))
    return "all servers and the service"


def renew_before_expiry(site: MaintainedSite, renewed: Sequence[InstalledCertificate]) -> None:
    """Brings all certificates close to their expiry, renews these, and waits until the expiry has
    passed. Certificates are read and verified at handshakes, so each stage forces new ones."""
    cluster = site.cluster
    expiry = max(one.expire_in(_LAST_SECONDS_OF_A_CERTIFICATE) for one in cluster.certificates)
    time.sleep(_READING_SECONDS)
    cluster.drop_connections()
    time.sleep(_READING_SECONDS)
    for certificate in renewed:
        certificate.renew()
    wait_until("the certificates have expired",
               lambda: time.time() > max(expiry, cluster.first_certificates_expire) + 1, 120)
    cluster.drop_connections()


def added_database(site: MaintainedSite, service: DatabaseService, choice: random.Random) -> str:
    database = site.create_database(service)
    site.cluster.add_resources({database.name: database.resource_keys()})
    site.load.add(database)
    return database.name


EVENTS: Dict[str, Event] = {event.__name__: event for event in (
    migration, dump, switchover, host_name, password, certificates, added_database)}
