#include "tests/bench/workers/worker.h"

namespace assent::bench {

Status ToStatus(const client::CommitResult& result, client::Acknowledgement ack) {
  if (result.aborted()) return Aborted(result.ToString());
  if (!result.committed()) return Internal(result.ToString());
  if (ack == client::Acknowledgement::kApplied && !result.applied) {
    return Internal("not applied: " + result.ToString());
  }
  return Ok();
}

}  // namespace assent::bench
