"""In test mode, records the messages of one of Django's databases when their transaction commits.
Inside a TestCase, that is the release of the application's outermost savepoint."""
from typing import Any, Dict, List, Optional, Sequence

from ..._branch.calls import Savepoints
from ..._branch.recording import Recording, undo_since
from ..._drivers import screening
from ..._drivers.screening import Verb


class Recorder:
    """An execute wrapper. A savepoint that it has not seen is older than all its messages."""

    def __init__(self, wrapper: Any) -> None:
        self._wrapper = wrapper
        self._dialect = screening.MYSQL if wrapper.vendor == "mysql" else screening.POSTGRESQL
        self._savepoints = Savepoints()
        self._recordings: List[Recording] = []
        self._by_release: Dict[str, List[Recording]] = {}  # By the statement that commits them.
        wrapper.execute_wrappers.insert(0, self)  # Django pops others from the end.

    @classmethod
    def of(cls, wrapper: Any) -> "Recorder":
        found = [one for one in wrapper.execute_wrappers if isinstance(one, cls)]
        return found[0] if found else cls(wrapper)

    def add(self, recording: Recording, blocks: int) -> None:
        """`blocks`: the number of open atomic blocks that are not the test's."""
        wrapper = self._wrapper
        self._recordings.append(recording)
        savepoints: Sequence[Optional[str]] = wrapper.savepoint_ids
        if blocks > len(savepoints):
            wrapper.on_commit(recording)
            # The exception of an earlier hook would skip it.
            wrapper.run_on_commit.sort(key=lambda entry: not isinstance(entry[1], Recording))
        elif outermost := next(filter(None, savepoints[-blocks:]), None):
            release = wrapper.ops.savepoint_commit_sql(outermost)
            self._by_release.setdefault(release, []).append(recording)
        else:  # With savepoint=False, a TestCase can't undo the block's rows either.
            recording()

    def __call__(self, execute: Any, sql: Any, params: Any, many: bool, context: Any) -> Any:
        result = execute(sql, params, many, context)
        for verb, name in screening.commands(str(sql), self._dialect):
            if verb is Verb.SAVEPOINT:
                self._savepoints.note(name)
            elif verb is Verb.ROLLBACK_TO:
                undo_since(self._recordings, self._savepoints.moment(name))
        for recording in self._by_release.pop(str(sql), ()):
            recording()
        return result
