"""Services in C++, built outside the checkout, transfer money while the leader is killed. SERVICES
is a colon-separated list of them."""
import functools
import os
import subprocess
from typing import Callable, List

import assent
import test_bank


class Services(test_bank.Bank):
    """Reuses the test of the Python client."""

    def ways(self) -> List[Callable[[], None]]:
        return [functools.partial(self.with_service, program)
                for program in os.environ["SERVICES"].split(":")]

    def with_service(self, program: str) -> None:
        agents = self.cluster.agents.split(",")
        with subprocess.Popen([program, self.cluster.coordinators, *agents], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as service:
            assert service.stdin is not None and service.stdout is not None
            while not self.over.is_set():
                print(*test_bank.draw(), file=service.stdin, flush=True)
                answer = service.stdout.readline().split()
                if len(answer) != 2:
                    self.told.other.append(f"{program}: {answer}, exit code {service.wait()}")
                    return
                gtrid, outcome = answer
                if gtrid != "-":
                    self.told.outcomes[gtrid] = assent.Outcome[outcome]
                    self.told.ways[program] += outcome == "COMMITTED"
