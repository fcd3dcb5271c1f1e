#include "coordinator/core/key_archive.h"

#include <algorithm>
#include <numeric>

#include "base/check.h"
#include "base/sha256.h"
#include "coordinator/core/scoped_key.h"

namespace assent::coordinator {

namespace {

using KeyEntry = KeySegment::Entry;

struct EntryField {
  size_t begin;
  size_t end;

  uint64_t Read(const KeyEntry& entry) const {
    uint64_t value = 0;
    for (size_t i = begin; i < end; ++i) value = value << 8 | entry[i];
    return value;
  }
  void Write(uint64_t value, KeyEntry& entry) const {
    for (size_t i = end; i > begin; value >>= 8) entry[--i] = static_cast<uint8_t>(value);
    ASSENT_CHECK(value == 0);
  }
};
constexpr size_t kDigestBytes = 12;
constexpr EntryField kPrefixField{0, 4};
constexpr EntryField kSeqField{kDigestBytes, 17};
constexpr EntryField kOriginField{17, 20};
constexpr size_t kEntriesPerBucket = 4;

KeyEntry EntryOfKey(std::string_view key) {
  KeyEntry entry{};
  std::copy_n(Sha256(BareKey(key)).begin(), kDigestBytes, entry.begin());
  return entry;
}

std::string_view ScopeOfKey(std::string_view stored) {
  return stored.substr(BareKey(stored).size());
}

}  // namespace

std::shared_ptr<const KeySegment> KeySegment::Make(std::vector<Origin> origins,
                                                   std::vector<Entry> entries) {
  if (!std::ranges::is_sorted(entries)) return nullptr;
  const auto made = std::make_shared<KeySegment>();
  made->starts_.resize(entries.size() / kEntriesPerBucket + 2);
  std::vector<size_t> counts(origins.size());
  for (const Entry& entry : entries) {
    const uint64_t origin = kOriginField.Read(entry);
    if (origin >= origins.size()) return nullptr;
    ++counts[origin];
    ++made->starts_[made->BucketOf(entry) + 1];
  }
  std::partial_sum(made->starts_.begin(), made->starts_.end(), made->starts_.begin());
  for (size_t i = 0; i < origins.size(); ++i) made->by_tick_[origins[i].tick] += counts[i];
  made->origins_ = std::move(origins);
  made->entries_ = std::move(entries);
  return made;
}

size_t KeySegment::BucketOf(const Entry& entry) const {
  return kPrefixField.Read(entry) * (starts_.size() - 1) >> 32;
}

std::span<const KeyEntry> KeySegment::Near(const Entry& wanted) const {
  const size_t bucket = BucketOf(wanted);
  return std::span(entries_).subspan(starts_[bucket], starts_[bucket + 1] - starts_[bucket]);
}

size_t KeySegment::CountFrom(uint64_t tick) const {
  size_t count = 0;
  for (auto it = by_tick_.lower_bound(tick); it != by_tick_.end(); ++it) count += it->second;
  return count;
}

bool KeyArchive::operator==(const KeyArchive& other) const {
  return first_tick_ == other.first_tick_ &&
         std::ranges::equal(segments_, other.segments_, [](const auto& a, const auto& b) {
           return a->origins() == b->origins() && a->entries() == b->entries();
         });
}

void KeyArchive::Add(const std::map<std::string, Key>& keys) {
  if (segments_.empty() || segments_.back()->entries().size() >= kSegmentKeys) {
    segments_.push_back(KeySegment::Make({}, {}));
  }
  const KeySegment& last = *segments_.back();
  std::vector<KeySegment::Origin> origins = last.origins();
  std::map<KeySegment::Origin, size_t> numbers;
  std::vector<KeyEntry> added;
  added.reserve(keys.size());
  for (const auto& [name, key] : keys) {
    KeySegment::Origin origin{key.tick, key.gtrid, std::string(ScopeOfKey(name))};
    origin.gtrid.seq = 0;
    const auto [number, fresh] = numbers.try_emplace(origin, origins.size());
    if (fresh) origins.push_back(std::move(origin));
    KeyEntry& entry = added.emplace_back(EntryOfKey(name));
    kSeqField.Write(key.gtrid.seq, entry);
    kOriginField.Write(number->second, entry);
  }
  std::ranges::sort(added);
  std::vector<KeyEntry> merged(last.entries().size() + added.size());
  std::ranges::merge(last.entries(), added, merged.begin());
  segments_.back() = KeySegment::Make(std::move(origins), std::move(merged));
  size_ += keys.size();
}

void KeyArchive::ExpireBefore(uint64_t tick) {
  first_tick_ = std::max(first_tick_, tick);
  size_ = 0;
  std::erase_if(segments_, [this](const auto& segment) {
    const size_t count = segment->CountFrom(first_tick_);
    size_ += count;
    return count == 0;
  });
  if (segments_.empty()) first_tick_ = 0;  // A snapshot then has no field that older nodes reject.
}

template <typename Matches>
std::optional<Gtrid> KeyArchive::Find(std::string_view key, const Matches& scope_matches) const {
  if (segments_.empty()) return std::nullopt;
  const KeyEntry wanted = EntryOfKey(key);
  // Two passes, so that the cache misses of different segments overlap.
  std::vector<std::span<const KeyEntry>> candidates;
  candidates.reserve(segments_.size());
  for (const auto& segment : segments_)
    __builtin_prefetch(candidates.emplace_back(segment->Near(wanted)).data());
  for (size_t i = 0; i < segments_.size(); ++i) {
    for (const KeyEntry& entry : candidates[i]) {
      if (!std::equal(wanted.begin(), wanted.begin() + kDigestBytes, entry.begin())) continue;
      const KeySegment::Origin& origin = segments_[i]->origins()[kOriginField.Read(entry)];
      if (origin.tick < first_tick_ || !scope_matches(origin.scope)) continue;
      Gtrid gtrid = origin.gtrid;
      gtrid.seq = kSeqField.Read(entry);
      return gtrid;
    }
  }
  return std::nullopt;
}

bool KeyArchive::Contains(std::string_view stored_key) const {
  return Find(stored_key, [&](const std::string& scope) { return scope == ScopeOfKey(stored_key); })
      .has_value();
}

std::optional<Gtrid> KeyArchive::Repeated(std::string_view key, std::string_view service) const {
  return Find(key, [&](const std::string& scope) {
    return scope.empty() || service.empty() || scope == ScopedKey("", service);
  });
}

}  // namespace assent::coordinator
