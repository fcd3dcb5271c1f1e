#include "coordinator/core/key_home.h"

#include "coordinator/core/scoped_key.h"

namespace assent::coordinator {
namespace {

// FNV-1a.
uint64_t HashOf(std::string_view text) {
  uint64_t hash = 14695981039346656037u;
  for (const char c : text) {
    hash ^= static_cast<unsigned char>(c);
    hash *= 1099511628211u;
  }
  return hash;
}

template <typename Visit>
void ForEachHome(std::string_view client_key, uint32_t groups, const Visit& visit) {
  uint64_t random = HashOf(BareKey(client_key));
  for (int64_t home = 0; home < static_cast<int64_t>(groups);) {
    visit(static_cast<uint32_t>(home));
    random = random * 2862933555777941757u + 1;
    home = static_cast<int64_t>(
        static_cast<double>(home + 1) *
        (static_cast<double>(1LL << 31) / static_cast<double>((random >> 33) + 1)));
  }
}

}  // namespace

uint32_t HomeOf(std::string_view client_key, uint32_t groups) {
  uint32_t last = 0;
  ForEachHome(client_key, groups, [&last](uint32_t home) { last = home; });
  return last;
}

std::vector<uint32_t> HomesOf(std::string_view client_key, uint32_t groups) {
  std::vector<uint32_t> homes;
  ForEachHome(client_key, groups, [&homes](uint32_t home) { homes.push_back(home); });
  return homes;
}

}  // namespace assent::coordinator
