// Builds the transactions that create a group in etcd from a restored state. Pure. The state is
// written first, in unreferenced chunks. The last step refers to them and creates the group. An
// interrupted attempt therefore leaves no group, and can be restarted at any time.
//
// etcd may execute a request long after it was abandoned, when its group has been removed and
// another attempt is in progress. Each step is therefore conditional on the previous one: a chunk
// requires the previous chunk, creating the group requires the last chunk, and the sweep requires
// the group that this attempt created. The chunks of an attempt must be deleted all together, so
// that the last one never exists without the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "txlog/etcd/core/kv.h"
#include "txlog/etcd/core/layout.h"

namespace assent::txlog::etcd {

class Restoring {
 public:
  // `draw` is unique to this attempt. `state` must not be empty.
  Restoring(const std::string& prefix, Identity identity, std::string state, uint64_t draw,
            uint64_t chunk_bytes);

  // The number of steps. Step numbers start at 0.
  size_t steps() const { return value_.chunks + 1; }
  // A step succeeds only after the previous one, and only while there is no group. All but the last
  // may be repeated. A step whose compares fail reads the identity and the current snapshot.
  Txn Step(size_t number) const;
  // Takes the response to a last step whose compares failed. Returns whether this attempt had
  // already executed that step.
  bool IsOurs(const Done& refused) const;
  // Deletes the chunks of interrupted attempts. `named`: the response to the last step, which must
  // have succeeded or satisfy IsOurs.
  Txn Sweep(const Done& named) const;

 private:
  Put Chunk(size_t number) const;

  const Layout layout_;
  const Identity identity_;
  const std::string state_;
  const uint64_t chunk_bytes_;
  SnapshotValue value_;
};

}  // namespace assent::txlog::etcd
