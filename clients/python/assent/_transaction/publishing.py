"""Transaction.publish: on the resource's own connection, or else through its agent."""
from typing import Any, Optional, Protocol, runtime_checkable

from .._branch.agent_branch import Statement
from .._branch.own_branch import OwnBranch
from .._branch.recording import Recording
from .._branch.stragglers import note_statement
from .._drivers.outbox_sql import naming_remedy, publication
from .._drivers.postgresql import Postgresql
from .._drivers.session import Session
from .._values.message import Message, compose
from ..errors import InvalidArgument
from .testing import TestModeCore
from .unit import Unit


@runtime_checkable
class FrameworkScope(Protocol):
    """A binding whose connections may be missing from Unit.own."""

    def has_database(self, resource: str) -> bool: ...


async def publish(unit: Unit, resource: str, *arguments: Any) -> str:
    """`arguments`: those of compose() after the resource."""
    with unit.working():
        message = compose(unit.trace_context, resource, *arguments)
        own = _own_branch(unit, resource)
        note_statement(unit.writers, "")
        if isinstance(unit, TestModeCore):
            _record(unit, own, message)
            return message.id
        if own is None:
            await _send_to_agent(unit, message)
            return message.id
    # The guard notes a failure, which a savepoint can undo as that of any statement.
    driver = own.driver
    with naming_remedy(resource):
        await driver.run_guarded(unit.shared.io, *publication(
            message, isinstance(driver, Postgresql), driver.placeholder))
    return message.id


def _own_branch(unit: Unit, resource: str) -> Optional[OwnBranch]:
    own = next((one for one in unit.own if one.resource == resource), None)
    if (own.driver.managed if own else unit.has_connection(resource)) or any(
            isinstance(one, FrameworkScope) and one.has_database(resource)
            for one in unit.bindings):
        raise InvalidArgument(f"{resource}: a framework owns the connection: call "
                              "assent.django.publish or assent.sqlalchemy.publish",
                              gtrid=unit.gtrid)
    if own is not None and isinstance(own.driver, Session):
        raise InvalidArgument(f"{resource}: assent.Session takes no parameters: call the SQL "
                              "routine assent_publish_message on its connection", gtrid=unit.gtrid)
    return own


async def _send_to_agent(unit: Unit, message: Message) -> None:
    postgresql = await unit.agent_work.is_postgresql(message.resource)
    with naming_remedy(message.resource):
        await unit.agent_work.run(message.resource, [Statement(*publication(message, postgresql))])


def _record(unit: TestModeCore, own: Optional[OwnBranch], message: Message) -> None:
    recording = Recording(unit.shared.published, message)
    if own is None:  # As a statement through an agent, which no savepoint can undo.
        unit.check_promotable()
        unit.agent_work.calls += 1
    else:
        own.guard.recordings.append(recording)
    unit.callbacks.append(recording)
