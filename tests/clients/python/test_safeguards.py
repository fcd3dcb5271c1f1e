"""The option safeguards and its variable."""
from typing import Any

import assent
import pytest
from assent._values.safeguards import Safeguards


def test_option_or_variable_turns_them_on(monkeypatch: Any) -> None:
    for variable, on in {" ": False, "0": False, "False": False, " 1": True, "TRUE": True}.items():
        monkeypatch.setenv("ASSENT_SAFEGUARDS", variable)
        assert assent.Client("127.0.0.1:1")._shared.safeguards.on is on
        assert assent.AsyncClient("127.0.0.1:1", safeguards=True)._shared.safeguards.on


def test_bad_value_is_refused_by_name(monkeypatch: Any) -> None:
    with pytest.raises(assent.InvalidArgument, match="safeguards is 'no'"):
        assent.Client("127.0.0.1:1", safeguards="no")  # type: ignore[arg-type]
    monkeypatch.setenv("ASSENT_SAFEGUARDS", "maybe")
    with pytest.raises(assent.InvalidArgument, match="ASSENT_SAFEGUARDS is 'maybe'"):
        assent.Client("127.0.0.1:1", safeguards=True)


def test_each_hazard_is_logged_once_and_only_without_them(monkeypatch: Any, caplog: Any) -> None:
    monkeypatch.delenv("ASSENT_SAFEGUARDS", raising=False)
    assert Safeguards(True).apply("prevented")
    without = Safeguards(False)
    assert not any(without.apply(hazard) for hazard in ("first", "second", "first"))
    assert caplog.messages == [
        f"{hazard}. To prevent this, set the client's option safeguards or ASSENT_SAFEGUARDS=1"
        for hazard in ("first", "second")]
