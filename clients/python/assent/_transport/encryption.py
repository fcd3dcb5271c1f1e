"""TLS for direct connections. It works on bytes, so it suits both threads and event loops."""
import ssl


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
