"""A hook is in effect, or the connection is refused."""
import sys
from typing import Any
from unittest import mock

import assent
from assent._branch.interception.hooks import Hooks
from assent._branch.patching import wrap_method
from test_outcomes import WithServers


class Patching(WithServers):
    def test_hook_that_cannot_be_installed_is_an_error(self) -> None:
        def with_setattr(behavior: Any) -> Any:
            return type("Meta", (type,), {"__setattr__": behavior})("Driver", (), {"commit": id})

        self.assertRaisesRegex(assent.InvalidArgument, "no such class", Hooks, "fake.Missing")
        for cls, why in ((type("Driver", (), {}), "no such method"),
                         (with_setattr(mock.Mock()), "ignores"),
                         (with_setattr(mock.Mock(side_effect=TypeError)), "ctypes")):
            with mock.patch.dict(sys.modules, ctypes=None):
                with self.assertRaisesRegex(assent.InvalidArgument, f"Driver.commit.*{why}"):
                    wrap_method(cls, "commit", print)

    def test_hook_that_another_library_removed_is_restored(self) -> None:
        cls = type("Driver", (), {"commit": lambda _: "commit"})
        with mock.patch.object(cls, "commit", lambda _: "traced"):
            wrap_method(cls, "commit", lambda original, target: f"guarded {original(target)}")
        for _ in range(2):
            with self.client.transaction():
                self.assertEqual(cls().commit(), "guarded commit")
