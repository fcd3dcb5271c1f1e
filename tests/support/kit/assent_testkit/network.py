"""Machines in network namespaces, whose links can fail silently."""
import socket
import subprocess
from contextlib import ExitStack
from typing import List, Set

from assent_testkit.ports import HOST


class Machine:
    """The machine of the test process."""

    def __init__(self, address: str = HOST) -> None:
        self.address = address
        self.wrapper: List[str] = []

    def ip(self, *commands: str) -> None:
        subprocess.run([*self.wrapper, "ip", "-batch", "-"], input="\n".join(commands) + "\n",
                       text=True, check=True)


class Network(ExitStack):
    """A bridge between `hub`, where the test runs, and two `hosts`."""

    def __init__(self) -> None:
        super().__init__()
        self.hub, *self.hosts = self._all = [Machine(f"192.0.2.{n}") for n in (1, 2, 3)]
        self._namespaces = {host: self.enter_context(ExitStack()) for host in self.hosts}
        self._removed: Set[Machine] = set()
        assert not subprocess.check_output(["ip", "link", "show", "up"]), "run under unshare --net"
        self.hub.ip("link add name lan type bridge")
        self._configure(self.hub)
        for host in self.hosts:
            self._boot(host)

    def cut(self, one: Machine, other: Machine) -> None:
        """Frames go to an unused hardware address, so neither side receives an error."""
        for source, target in ((one, other), (other, one)):
            source.ip(_neighbor(target, "02:ff:00:00:00:00"))

    def isolate(self, host: Machine) -> None:
        self.hub.ip(f"link set {self._port(host)} nomaster")

    def remove(self, host: Machine) -> None:
        """Isolates the host. It returns without its sockets, so stop its processes meanwhile."""
        self.isolate(host)
        self._removed.add(host)

    def heal(self) -> None:
        while self._removed:
            host = self._removed.pop()
            self.hub.ip(f"link delete {self._port(host)}")
            self._namespaces[host].close()
            self._boot(host)
        self.hub.ip(*(f"link set {self._port(host)} master lan" for host in self.hosts))
        for machine in self._all:
            self._set_neighbors(machine)

    def _port(self, host: Machine) -> str:
        return f"port{self.hosts.index(host)}"

    def _boot(self, host: Machine) -> None:
        holder = self._namespaces[host].enter_context(subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; read -r _"], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        assert holder.stdout is not None and holder.stdout.readline()
        host.wrapper[:] = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
        self.hub.ip(f"link add name {self._port(host)} type veth peer name lan netns {holder.pid}",
                    f"link set {self._port(host)} master lan up")
        self._configure(host)

    def _configure(self, machine: Machine) -> None:
        machine.ip("link set lo up", f"link set lan address {_mac(machine)} up",
                   f"address add {machine.address}/24 dev lan")
        self._set_neighbors(machine)

    def _set_neighbors(self, machine: Machine) -> None:
        machine.ip(*(_neighbor(other, _mac(other)) for other in self._all if other is not machine))


def _mac(machine: Machine) -> str:
    return "02:00:" + socket.inet_aton(machine.address).hex(":")


def _neighbor(machine: Machine, mac: str) -> str:
    """The entry is permanent, because a failed ARP request would report the host as unreachable."""
    return f"neighbor replace {machine.address} lladdr {mac} nud permanent dev lan"
