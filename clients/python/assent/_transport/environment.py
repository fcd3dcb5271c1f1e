"""The settings in environment variables (docs/internals/clients.md 6)."""
import os
from typing import List, Optional

from ..errors import InvalidArgument
from .channels import agent_entry, check_address, entries
from .tls_files import Tls, read_pem

_COORDINATORS, _AGENTS = "ASSENT_COORDINATORS", "ASSENT_AGENTS"
_CA, _CERT, _KEY, _NAME = _TLS = ("ASSENT_TLS_CA_FILE", "ASSENT_TLS_CERT_FILE",
                                  "ASSENT_TLS_KEY_FILE", "ASSENT_TLS_SERVER_NAME")


def coordinators() -> List[str]:
    return [check_address(_COORDINATORS, entry)
            for entry in entries(os.environ.get(_COORDINATORS, "127.0.0.1:7400"))]


def agents() -> Optional[List[str]]:
    if not os.environ.get(_AGENTS, "").strip():
        return None
    listed = entries(os.environ[_AGENTS])
    for entry in listed:
        agent_entry(_AGENTS, entry)
    return listed


def tls() -> Optional[Tls]:
    """For the coordinators in ASSENT_COORDINATORS."""
    values = {name: os.environ.get(name, "") for name in _TLS}
    if _COORDINATORS not in os.environ or not any(values.values()):
        return None
    for given, needed in ((_CERT, _KEY), (_KEY, _CERT), (_CERT, _CA), (_NAME, _CA)):
        if values[given] and not values[needed]:
            raise InvalidArgument(f"{given} is set without {needed}: set both, or neither")
    for name in (_CA, _CERT, _KEY):
        read_pem(name, values[name])
    return Tls(*values.values())
