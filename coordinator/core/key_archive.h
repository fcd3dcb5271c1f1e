// Committed idempotency keys in 20 bytes each: a 96-bit digest of the key, and its transaction.
// They are stored in immutable sorted segments, so a copy is cheap and may be read by another
// thread.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"

namespace assent::coordinator {

class KeySegment {
 public:
  // The stored format, big-endian: 12 bytes of the bare key's SHA-256, 5 of the seq, and 3 of the
  // origin's index.
  using Entry = std::array<uint8_t, 20>;
  // The values that many keys share.
  struct Origin {
    uint64_t tick = 0;
    Gtrid gtrid;        // With seq 0.
    std::string scope;  // The part of the stored key after the bare key (scoped_key.h).

    auto operator<=>(const Origin&) const = default;
  };

  // Null if the entries are not sorted, or refer to a missing origin.
  static std::shared_ptr<const KeySegment> Make(std::vector<Origin> origins,
                                                std::vector<Entry> entries);

  const std::vector<Origin>& origins() const { return origins_; }
  const std::vector<Entry>& entries() const { return entries_; }
  // The bucket of `wanted`: a few entries, including all that have its digest.
  std::span<const Entry> Near(const Entry& wanted) const;
  size_t CountFrom(uint64_t tick) const;

 private:
  size_t BucketOf(const Entry& entry) const;

  std::vector<Origin> origins_;
  std::vector<Entry> entries_;
  std::map<uint64_t, size_t> by_tick_;
  std::vector<uint32_t> starts_;  // The offset of each bucket in entries_, then entries_.size().
};

class KeyArchive {
 public:
  struct Key {
    Gtrid gtrid;
    uint64_t tick = 0;

    bool operator==(const Key&) const = default;
  };
  using Segments = std::vector<std::shared_ptr<const KeySegment>>;

  // Balances the cost of rewriting the last segment against the number of segments to search.
  static constexpr size_t kSegmentKeys = size_t{1} << 18;

  KeyArchive() = default;
  KeyArchive(Segments segments, uint64_t first_tick) : segments_(std::move(segments)) {
    ExpireBefore(first_tick);
  }
  bool operator==(const KeyArchive& other) const;

  // The keys are as stored in the log, with their scope.
  void Add(const std::map<std::string, Key>& keys);
  void ExpireBefore(uint64_t tick);

  bool Contains(std::string_view stored_key) const;
  // With the matching rules of FindRepeated.
  std::optional<Gtrid> Repeated(std::string_view key, std::string_view service) const;

  size_t size() const { return size_; }
  const Segments& segments() const { return segments_; }
  // Entries of earlier ticks have expired. They are freed with their segment.
  uint64_t first_tick() const { return first_tick_; }

 private:
  template <typename Matches>
  std::optional<Gtrid> Find(std::string_view key, const Matches& scope_matches) const;

  Segments segments_;
  uint64_t first_tick_ = 0;
  size_t size_ = 0;
};

}  // namespace assent::coordinator
