"""The conformance driver of assent.django, on Assent's backends with psycopg 3 and mysqlclient. See
../README.md."""
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any, List, Optional, Sequence
from urllib.parse import urlsplit

import assent
import django
from blocking_driver import Driver, first_field, main
from django.conf import settings
from django.db import close_old_connections, connections, transaction
from django.http import HttpResponse
from django.urls import re_path
from json_lines import client_options, is_named, run_options

_ALIASES = {"bank_pg": "default", "bank_my": "stock"}
_DATABASES: Any = {}
for _resource, _backend in (("bank_pg", "postgresql"), ("bank_my", "mysql")):
    _second = {"ENGINE": f"assent.django.backends.{_backend}", "CONN_MAX_AGE": None,
               "CONN_HEALTH_CHECKS": True}
    _DATABASES[_ALIASES[_resource]] = {**_second, "ASSENT_RESOURCE": _resource,
                                       "ATOMIC_REQUESTS": True}
    _DATABASES[f"second_{_ALIASES[_resource]}"] = _second
settings.configure(DATABASES=_DATABASES, MIDDLEWARE=["assent.django.Middleware"],
                   ROOT_URLCONF=__name__)
django.setup()

import assent.django  # noqa: E402  It reads the settings.


def view(request: Any) -> Any:
    request.META["body"]()
    return HttpResponse()


urlpatterns = [re_path("^ordinary", view), re_path("^declared", assent.django.distributed(view))]


def aliases(resources: List[str]) -> Optional[List[str]]:
    """None selects all databases, because a scope needs at least one."""
    return [_ALIASES[resource] for resource in resources] or None


class DjangoDriver(Driver):
    def do_connect(self, **command: Any) -> None:
        self.opened.close()
        url = urlsplit(command["postgresql"])
        postgresql = {"host": url.hostname, "port": url.port, "user": url.username,
                      "database": url.path[1:]}
        for alias, login in (("default", postgresql), ("stock", command["mariadb"])):
            for name in (alias, f"second_{alias}"):
                connections[name].settings_dict.update(HOST=login["host"], PORT=login["port"],
                                                       USER=login["user"], NAME=login["database"])
        settings.ASSENT = {name.upper(): value for name, value in client_options(command).items()}
        settings.ASSENT["SAFEGUARDS"] = command.get("safeguards", True)
        assent.django.client.cache_clear()
        self.opened.callback(connections.close_all)
        self.client = self.opened.enter_context(assent.django.client())
        self.thread = self.opened.enter_context(ThreadPoolExecutor(1))
        self.opened.callback(lambda: self.thread.submit(connections.close_all))

    def end_request(self) -> None:
        if not self.bodies:
            close_old_connections()

    def serve_request(self, target: str) -> None:
        from django.test import Client  # Importing it would slow the start of every driver.
        Client().get(target, body=lambda: self.body(None, named=False))

    def do_transaction(self, own: List[str], ordinary: bool = False, declared: bool = False,
                       **options: Any) -> None:
        named, using = is_named(options), aliases(own)
        given = {name: value for name, value in run_options(**options).items()
                 if value and name != "local_first"}

        def work(tx: assent.Transaction) -> None:
            self.body(tx, named)

        try:
            with suppress(assent.AlreadyCommitted):
                if ordinary:
                    self.serve_request("/declared" if declared else "/ordinary")
                elif "retry_for" in given:
                    assent.django.run(work, using=using, **given)
                else:
                    with assent.django.atomic(using, **given) as tx:
                        work(tx)
        finally:
            self.end_request()

    def do_join(self, context: str, own: List[str], **options: Any) -> Any:
        try:
            with assent.django.join({assent.HEADER: context}, using=aliases(own), **options) as tx:
                result = self.body(tx)
                tx.set_result(result)
            return result
        except assent.AlreadyJoined as earlier:
            return earlier.result
        finally:
            self.end_request()

    def do_local(self, resource: str) -> None:
        with transaction.atomic(_ALIASES[resource]):
            self.body(None, named=False)

    def do_query(self, resource: str, sql: str, parameters: Sequence[str] = ()) -> Optional[str]:
        with connections[_ALIASES[resource]].cursor() as cursor:
            return first_field(cursor, sql, parameters)

    def do_bypass(self, resource: str, sql: str) -> None:
        with connections[_ALIASES[resource]].connection.cursor() as cursor:
            cursor.execute(sql)

    def do_outside(self, resource: str, sql: str) -> None:
        with assent.detached():
            self.thread.submit(self.do_query, resource, sql).result()

    def do_second_pool(self, resource: str, sql: str) -> None:
        with connections[f"second_{_ALIASES[resource]}"].cursor() as cursor:
            cursor.execute(sql)

    def do_end_locally(self, resource: str, commit: bool) -> None:
        getattr(connections[_ALIASES[resource]].connection, "commit" if commit else "rollback")()

    def do_nested(self, resource: str, sql: str, commit: bool) -> None:
        with transaction.atomic(_ALIASES[resource]):
            self.do_query(resource, sql)
            transaction.set_rollback(not commit, _ALIASES[resource])

    def do_on_commit(self, path: str) -> None:
        transaction.on_commit(Path(path).touch)


if __name__ == "__main__":
    main(DjangoDriver())
