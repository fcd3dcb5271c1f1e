"""Runs every scenario against every client."""
import atexit
import unittest

import agent_scenarios
import feature_scenarios
import guard_scenarios
import join_scenarios
import outcome_scenarios
import routing_scenarios
import session_scenarios
import switchover_scenarios
from driver_process import CLIENTS

MODULES = (join_scenarios, guard_scenarios, outcome_scenarios, feature_scenarios, routing_scenarios,
           agent_scenarios, session_scenarios, switchover_scenarios)


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    classes = [member for module in MODULES for member in vars(module).values()
               if hasattr(member, "variants")]
    return unittest.TestSuite(
        scenario(method, client, variant) for scenario in classes
        for method in loader.getTestCaseNames(scenario)
        for variant in scenario.variants
        for client in (CLIENTS[:1] if scenario.runs_all_clients else CLIENTS))


@atexit.register
def _stop_drivers() -> None:
    for client in CLIENTS:
        for driver in client.idle:
            driver.kill()
