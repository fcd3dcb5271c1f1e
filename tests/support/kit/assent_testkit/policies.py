"""The certificates and the least-privilege policy of the tests."""
import atexit
import functools
import os
import tempfile
from pathlib import Path
from typing import Any, Dict, Mapping, Optional

import assent
from assent_testkit.certificates import Authority, Certificate
from assent_testkit.ports import HOST
from assent_testkit.programs import assentctl, toml

SHOP_URI = "spiffe://example.org/shop"

Sections = Mapping[str, Optional[Dict[str, Any]]]

LEAST_PRIVILEGE: Sections = {
    "node.node1": {}, "node.node2": {}, "node.node3": {},
    "agent.agent-pg": {"resources": ["bank_pg"]},
    "agent.agent-my": {"resources": ["bank_my"]},
    "service.shop": {"write": ["bank_pg"], "locks": ["shop/"]},
    "service.billing": {"write": ["bank_my"]},
    "monitor.prometheus": {},
    "operator.anna": {},
    "admin.root": {},
}

# Any other name gets a service's certificate. No policy lists `stranger`.
_ROLES = {"prometheus": "monitor", "anna": "operator", "root": "admin", "stranger": "admin"}


def policy(changes: Sections = {}, mode: str = "enforce") -> str:
    """LEAST_PRIVILEGE with sections added, replaced, or removed by None."""
    text = f'mode = "{mode}"\n'
    for section, keys in {**LEAST_PRIVILEGE, **changes}.items():
        if keys is not None:
            text += f"[{section}]\n" + toml(keys)
    return text


@functools.lru_cache(maxsize=None)
def _authority() -> Authority:
    directory = tempfile.TemporaryDirectory()
    atexit.register(directory.cleanup)
    return Authority(Path(directory.name, "ca"))


@functools.lru_cache(maxsize=None)
def certificate(name: str) -> assent.Tls:
    """Issued at first use. `NAME#2` is a second certificate for NAME. `pod` has SHOP_URI."""
    common_name = name.partition("#")[0]
    role = _ROLES.get(common_name, "service")
    options = ["--uri", SHOP_URI] if name == "pod" else []
    for server in ("node", "agent"):
        if name.startswith(server):
            role, options = server, ["--host", HOST]
    ca_file, *issued = _authority().issue(role, common_name, *options)
    renamed = [f"{_authority().directory}-{name}.{suffix}" for suffix in ("pem", "key")]
    for old, new in zip(issued, renamed):  # Frees the common name.
        os.rename(old, new)
    return assent.Tls(ca_file, *renamed)


def server_options(tls: assent.Tls) -> Dict[str, Any]:
    return Certificate(tls.ca_file, tls.cert_file, tls.key_file).options()


def tls_options(name: str) -> Dict[str, Any]:
    return server_options(certificate(name))


def serial(name: str) -> str:
    words = assentctl("certs", "show", str(certificate(name).cert_file)).split()
    return words[words.index("serial") + 1]
