"""Configures Django for a test process. Its settings can be given only once."""
from typing import Any, Dict
from urllib.parse import urlparse

import django.conf
from assent_testkit.clients import PATIENCE
from assent_testkit.cluster import shared
from django.db import models


def database(vendor: str, engines: str, **more: Any) -> Dict[str, Any]:
    """`engines`: "assent.django.backends" or "django.db.backends"."""
    url, mariadb = urlparse(shared().postgresql), shared().mariadb
    if vendor == "postgresql":
        where = {"NAME": url.path[1:], "USER": url.username, "PORT": url.port,
                 "ASSENT_RESOURCE": "bank_pg"}
    else:
        where = {"NAME": "bank", "USER": "root", "PORT": mariadb["port"],
                 "ASSENT_RESOURCE": "bank_my"}
    return {"ENGINE": f"{engines}.{vendor}", "HOST": "127.0.0.1", "CONN_MAX_AGE": None, **where,
            **more}


def servers() -> Dict[str, Any]:
    """The setting ASSENT."""
    return {"COORDINATORS": shared().coordinators, "AGENTS": shared().agents, "PATIENCE": PATIENCE}


def configure(urls: str, **settings: Any) -> Any:
    """Returns the model of the table `entries`."""
    django.conf.settings.configure(ROOT_URLCONF=urls, ALLOWED_HOSTS=["*"], SECRET_KEY="test",
                                   USE_TZ=True, **settings)
    django.setup()
    return type("Entry", (models.Model,), {
        "__module__": urls, "v": models.CharField(max_length=40, primary_key=True),
        "Meta": type("Meta", (), {"app_label": "shop", "db_table": "entries"})})
