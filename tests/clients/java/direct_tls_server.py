"""A front for a coordinator, whose direct connections end at a TLS server of the test."""
import socket
import socketserver
import ssl
import threading
from contextlib import suppress
from pathlib import Path

_FIRST_BYTE = b"\xa5"


def _forward(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class DirectTlsServer(socketserver.ThreadingTCPServer):
    """Passes gRPC to the coordinator. The file `report` gets "accepted" when a direct connection
    sends data, and "refused" when the client rejects the certificate."""

    daemon_threads = True

    def __init__(self, coordinator: str, cert_file: str, key_file: str, report: Path) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.address = f"127.0.0.1:{self.socket.getsockname()[1]}"
        host, port = coordinator.split(":")
        self._coordinator = host, int(port)
        self._report = report
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.load_cert_chain(cert_file, key_file)
        report.touch()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()

    def finish_request(self, request: object, client_address: object) -> None:
        assert isinstance(request, socket.socket)
        first = request.recv(1)
        if first == _FIRST_BYTE:
            with self._report.open("a", encoding="ascii") as report:
                report.write(self._handshake(request))
            return
        with socket.create_connection(self._coordinator) as server:
            server.sendall(first)
            threading.Thread(target=_forward, args=(server, request), daemon=True).start()
            _forward(request, server)

    def _handshake(self, request: socket.socket) -> str:
        """Empty if the client has given up, as after its timeout."""
        try:
            with self._context.wrap_socket(request, server_side=True) as secured:
                return "accepted\n" if secured.recv(1) else ""
        except OSError as error:
            return "refused\n" if "ALERT_CERTIFICATE" in str(error) else ""
