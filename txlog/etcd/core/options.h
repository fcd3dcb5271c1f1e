// The core's options. All processes of a group should use the same limits.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "txlog/etcd/core/layout.h"

namespace assent::txlog::etcd {

struct Options {
  std::string prefix;                // The prefix of the group's keys; see layout.h.
  std::optional<Identity> identity;  // The expected group; nullopt: the first one found.
  Revision identity_revision = 0;    // The expected mod revision of its key; 0: any.
  uint64_t owner = 0;                // Chosen randomly at process startup; never 0.
  std::string address;               // The address for clients while this process leads. No spaces.
  // The Lineage of etcd at this process's startup, stored for later processes. Empty: unknown.
  std::string lineage;

  // The duration of the leader's lease: a failed leader is replaced this long after its last
  // renewal. etcd may grant a longer lease.
  std::chrono::milliseconds lease{5000};
  // A leader steps down this long before its lease expires by its own clock. This only makes the
  // handover orderly; safety rests on the compares of each write.
  std::chrono::milliseconds lease_margin{500};
  // The retry delay starts at retry_min, and doubles up to retry_max.
  std::chrono::milliseconds retry_min{50};
  std::chrono::milliseconds retry_max{1000};

  // The maximum size of a log key's value; must fit one record of kRecordBytesMax. etcd's
  // max-request-bytes, 1.5 MiB by default, must be greater.
  uint64_t batch_bytes_max = 1'280 * 1024;
  uint64_t batches_in_flight_max = 4;
  // While a batch is in flight, another is sent only if this many bytes are pending. A request
  // costs etcd about the same for one record as for hundreds, so records are left to accumulate.
  uint64_t further_batch_bytes = 32 * 1024;
  // The limit on records that wait for a batch; further proposals are refused.
  uint64_t pending_bytes_max = 64 << 20;

  // Request a snapshot once this many bytes of values, or this many batches, follow the last one.
  uint64_t snapshot_after_bytes = 64 << 20;
  uint64_t snapshot_after_batches = 20'000;
  uint64_t chunk_bytes = 1 << 20;
  // The number of batches that one request deletes, and the pause before the next request. Together
  // with the puts, this stays below 512 keys in 100 ms: each transaction of etcd 3.4 copies a
  // buffer that grows to the peak number of changes in such an interval, and hardly shrinks
  // (mvcc/backend, bucketBuffer.Copy).
  uint64_t trim_batches = 100;
  std::chrono::milliseconds trim_pause{25};
  // The target size of one response when the log is loaded.
  uint64_t page_bytes = 4 << 20;
};

}  // namespace assent::txlog::etcd
