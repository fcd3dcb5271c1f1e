"""The certificates and the least-privilege policy of the tests."""
import atexit
import functools
import json
import os
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Dict, Mapping, Optional

import assent

BIN = Path(os.environ["ASSENT_BIN"]).resolve()
ENVIRONMENT = {"PATH": os.defpath}  # The programs would take ASSENT_BIN for an option.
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


def toml(keys: Mapping[str, Any]) -> str:
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())


def _certs(*arguments: str) -> str:
    return subprocess.check_output([BIN / "assentctl", "certs", *arguments], env=ENVIRONMENT,
                                   text=True)


@functools.lru_cache(maxsize=None)
def _authority() -> str:
    directory = tempfile.TemporaryDirectory()
    atexit.register(directory.cleanup)
    _certs("init", f"{directory.name}/ca")
    return f"{directory.name}/ca"


@functools.lru_cache(maxsize=None)
def certificate(name: str) -> assent.Tls:
    """Issued at first use. `NAME#2` is a second certificate for NAME. `pod` has SHOP_URI."""
    ca, common_name = _authority(), name.partition("#")[0]
    role = _ROLES.get(common_name, "service")
    options = ["--uri", SHOP_URI] if name == "pod" else []
    for server in ("node", "agent"):
        if name.startswith(server):
            role, options = server, ["--host", "127.0.0.1"]
    _certs(role, ca, common_name, *options)
    for suffix in ("pem", "key"):
        os.rename(f"{ca}/{common_name}.{suffix}", f"{ca}-{name}.{suffix}")
    return assent.Tls(f"{ca}/ca.pem", f"{ca}-{name}.pem", f"{ca}-{name}.key")


def tls_options(name: str) -> Dict[str, Any]:
    tls = certificate(name)
    return {"tls_ca_file": tls.ca_file, "tls_cert_file": tls.cert_file,
            "tls_key_file": tls.key_file}


def serial(name: str) -> str:
    words = _certs("show", str(certificate(name).cert_file)).split()
    return words[words.index("serial") + 1]
