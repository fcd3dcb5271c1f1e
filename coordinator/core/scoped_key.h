// Idempotency keys under an enforced access policy. The log stores such a key with the name of its
// service appended, so that equal keys of two services do not collide.
#pragma once

#include <string>
#include <string_view>

namespace assent::coordinator {

// Part of the stored format. Begin refuses a key that contains it.
inline constexpr std::string_view kKeyScope = "\036service\037";

inline std::string ScopedKey(std::string_view key, std::string_view service) {
  return std::string(key).append(kKeyScope).append(service);
}
// The key as the client sent it.
inline std::string_view BareKey(std::string_view stored) {
  return stored.substr(0, stored.find(kKeyScope));
}

// The entry of an ordered map that a Begin of `service` with this key repeats, or null. A key that
// was stored without a scope matches every service, and an unknown (empty) service matches every
// scope: a retry must be recognized across a change of the policy.
template <typename Map>
const typename Map::mapped_type* FindRepeated(const Map& keys, std::string_view key,
                                              std::string_view service) {
  const std::string scoped = ScopedKey(BareKey(key), service);
  auto found = keys.lower_bound(scoped);
  const bool matches = found != keys.end() && (service.empty() ? found->first.starts_with(scoped)
                                                               : found->first == scoped);
  if (!matches) found = keys.find(std::string(BareKey(key)));
  return found == keys.end() ? nullptr : &found->second;
}

}  // namespace assent::coordinator
