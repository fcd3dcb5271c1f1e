#include "adapters/common/replica.h"

namespace assent::adapters {
namespace {

bool RefusesLogin(const WorkError& error) {
  return error.cause == Cause::kPermission || error.cause == Cause::kConfiguration;
}

}  // namespace

ReplicaProblem ProblemOfReplica(const WorkError& error) {
  if (RefusesLogin(error)) {
    return {.needs_operator = true,
            .found = error.detail,
            .remedy =
                "grant the agent the same access as on the primary: it connects to a replica with "
                "the same database, user, password and tls_ca_file"};
  }
  return {.found = error.detail,
          .remedy =
              "check that the replica is running, has free connections and is reachable from the "
              "agent, or remove it from `replicas`"};
}

ReplicaProblem ProblemOfPrimary(const WorkError& error) {
  return {.needs_operator = RefusesLogin(error),
          .found = "can't read the primary's log position: " + error.detail,
          .remedy =
              "check that the resource's host and port point to a primary that accepts the agent"};
}

}  // namespace assent::adapters
