"""The TLS settings, and the current content of their files."""
import os
import ssl
import time
from dataclasses import dataclass, replace
from typing import NamedTuple, Optional, Tuple

import grpc

from .._values.log import log
from ..errors import InvalidArgument

CHECK_INTERVAL = 1.0  # Seconds.
_Content = Tuple[Optional[bytes], ...]  # In the order of grpc.ssl_channel_credentials.


@dataclass(frozen=True)
class Tls:
    """Paths of PEM files. A running client notices when they are replaced."""

    # The CA certificates that verify the servers.
    ca_file: str
    # The client's certificate and private key, if the servers require them.
    cert_file: str = ""
    key_file: str = ""
    # The name to verify in a server's certificate. Default: the host of its address.
    server_name: str = ""

    def credentials(self) -> grpc.ChannelCredentials:
        return grpc.ssl_channel_credentials(*_read(self))


def read_pem(option: str, path: str) -> Optional[bytes]:
    if not path:
        return None
    try:
        with open(path, "rb") as file:
            content = file.read()
    except OSError as error:
        raise InvalidArgument(f"{option} '{path}' can't be read: {error.strerror}") from error
    if b"-----BEGIN " not in content:
        raise InvalidArgument(f"{option} '{path}' is not a PEM file: it must contain "
                              "-----BEGIN")
    return content


def _read(tls: Tls) -> _Content:
    if bool(tls.cert_file) != bool(tls.key_file):
        given, missing = ("cert_file", "key_file") if tls.cert_file else ("key_file", "cert_file")
        raise InvalidArgument(f"{given} is set without {missing}: set both, or neither")
    return (read_pem("ca_file", tls.ca_file), read_pem("key_file", tls.key_file),
            read_pem("cert_file", tls.cert_file))


def _load(tls: Tls) -> Optional[ssl.SSLContext]:
    """Raises if the files are damaged or do not fit. None: only gRPC can use these settings."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # It verifies the chain and the name.
    try:
        if tls.ca_file:
            context.load_verify_locations(tls.ca_file)
    except OSError as error:
        raise InvalidArgument(f"ca_file '{tls.ca_file}' can't be used: {error}") from error
    try:
        if tls.cert_file:
            # Without a password, OpenSSL would prompt for that of an encrypted key.
            context.load_cert_chain(tls.cert_file, tls.key_file, password="")
    except OSError as error:
        raise InvalidArgument(f"cert_file '{tls.cert_file}' can't be used with key_file "
                              f"'{tls.key_file}': {error}") from error
    if not (tls.ca_file and ssl.HAS_TLSv1_3):
        return None
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    return context


class Credentials(NamedTuple):
    content: _Content
    for_grpc: grpc.ChannelCredentials
    context: Optional[ssl.SSLContext]  # For direct connections.


class TlsFiles:
    """It needs no lock: in a race, the files are loaded twice."""

    def __init__(self, tls: Tls) -> None:
        content = _read(tls)
        # The process may change its directory. Symbolic links are followed at each read.
        self._paths = Tls(*(path if not path or os.path.isabs(path) else
                            os.path.join(os.getcwd(), path)
                            for path in (tls.ca_file, tls.cert_file, tls.key_file)))
        try:
            context = _load(tls)
        except InvalidArgument:  # gRPC may accept them, and otherwise reports the problem.
            context = None
        self._good = Credentials(content, grpc.ssl_channel_credentials(*content), context)
        self._check_at = time.monotonic() + CHECK_INTERVAL
        self._problem = ""

    def recent(self) -> Credentials:
        """Like read(), but the result may be CHECK_INTERVAL old."""
        return self._good if time.monotonic() < self._check_at else self.read()

    def read(self) -> Credentials:
        """The last usable set. It stays the same object until the content changes."""
        self._check_at = time.monotonic() + CHECK_INTERVAL
        try:
            content = _read(self._paths)
            if content != self._good.content:
                context = _load(self._paths)
                if _read(self._paths) == content:  # Otherwise they are still being replaced.
                    self._good = Credentials(content, grpc.ssl_channel_credentials(*content),
                                             context)
            self._problem = ""
        except InvalidArgument as error:
            reported, self._problem = self._problem, str(error)
            if reported != self._problem:
                log.warning("%s; the previous certificates stay in use", error)
        return self._good


class Security(NamedTuple):
    """The TLS settings for one kind of server."""

    files: TlsFiles
    server_name: str


def security_of(tls: Optional[Tls],
                agent_tls: Optional[Tls]) -> Tuple[Optional[Security], Optional[Security]]:
    """For the coordinators, and for the agents. They share equal files, and so their warnings."""
    first = None if tls is None else Security(TlsFiles(tls), tls.server_name)
    if agent_tls is None:
        return first, first and Security(first.files, "")
    same = replace(agent_tls, server_name=tls.server_name if tls else "") == tls
    return first, Security(first.files if first and same else TlsFiles(agent_tls),
                           agent_tls.server_name)
