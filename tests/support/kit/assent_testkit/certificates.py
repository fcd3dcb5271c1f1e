"""Certificates as `assentctl certs` makes them."""
import ssl
from pathlib import Path
from typing import Any, Dict, NamedTuple

from assent_testkit.programs import assentctl


class Certificate(NamedTuple):
    ca_file: str
    cert_file: str
    key_file: str

    def options(self) -> Dict[str, Any]:
        """The settings of a server."""
        return {f"tls_{key}": path for key, path in self._asdict().items()}

    def client_context(self) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.ca_file)
        context.load_cert_chain(self.cert_file, self.key_file)
        return context


class Authority:
    """Is created in `directory` at the first use."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    def issue(self, role: str, name: str, *options: str) -> Certificate:
        """Returns the existing certificate if this name has one."""
        if not self.directory.exists():
            assentctl("certs", "init", str(self.directory))
        files = Certificate(*(f"{self.directory}/{file}"
                              for file in ("ca.pem", f"{name}.pem", f"{name}.key")))
        if not Path(files.cert_file).exists():
            assentctl("certs", role, str(self.directory), name, *options)
        return files
