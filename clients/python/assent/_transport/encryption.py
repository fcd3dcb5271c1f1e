"""TLS for direct connections. It works on bytes, so it suits both threads and event loops."""
import ssl
from typing import Optional

from .channels import Tls


def context_of(tls: Tls) -> Optional[ssl.SSLContext]:
    """None if only gRPC can use these settings, or has to report what is wrong with them."""
    if not (tls.ca_file and ssl.HAS_TLSv1_3):
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # It verifies the chain and the name.
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    try:
        context.load_verify_locations(tls.ca_file)
        if tls.cert_file:
            # Without a password, OpenSSL would prompt for that of an encrypted key.
            context.load_cert_chain(tls.cert_file, tls.key_file, password="")
    except OSError:
        return None
    return context


class Encryption:
    """The state of one connection. The methods raise ssl.SSLError, which is an OSError."""

    def __init__(self, context: ssl.SSLContext, server_name: str) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=server_name)

    def continue_handshake(self, received: bytes) -> bool:
        """Whether it is complete. In either case, send output()."""
        self._incoming.write(received)
        try:
            self._tls.do_handshake()
        except ssl.SSLWantReadError:
            return False
        return True

    def output(self) -> bytes:
        return self._outgoing.read()

    def encrypt(self, data: bytes) -> bytes:
        self._tls.write(data)
        return self.output()

    def decrypt(self, received: bytes) -> bytes:
        self._incoming.write(received)
        data = b""
        try:
            while self._incoming.pending or self._tls.pending():
                part = self._tls.read(1 << 16)
                if not part:
                    raise ConnectionResetError
                data += part
        except ssl.SSLWantReadError:  # The rest of a record has not arrived.
            pass
        return data
