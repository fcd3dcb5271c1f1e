"""A front for a coordinator, whose direct connections end at a TLS server of the test."""
import socket
import ssl
from contextlib import suppress
from pathlib import Path

from assent_testkit.ports import HOST
from assent_testkit.relay import Relay

_FIRST_BYTE = b"\xa5"


class DirectTlsServer(Relay):
    """Passes gRPC to the coordinator. The file `report` gets "accepted" when a direct connection
    sends data, and "refused" when the client rejects the certificate."""

    def __init__(self, coordinator: str, cert_file: str, key_file: str, report: Path) -> None:
        self._report = report
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.load_cert_chain(cert_file, key_file)
        report.touch()
        super().__init__(int(coordinator.rpartition(":")[2]))
        self.address = f"{HOST}:{self.port}"

    def serve(self, client: socket.socket) -> None:
        with client, suppress(OSError):
            if client.recv(1, socket.MSG_PEEK) != _FIRST_BYTE:
                super().serve(client)
                return
            client.recv(1)
            with self._report.open("a", encoding="ascii") as report:
                report.write(self._handshake(client))

    def _handshake(self, request: socket.socket) -> str:
        """Empty if the client has given up, as after its timeout."""
        try:
            with self._context.wrap_socket(request, server_side=True) as secured:
                return "accepted\n" if secured.recv(1) else ""
        except OSError as error:
            return "refused\n" if "ALERT_CERTIFICATE" in str(error) else ""
