// Any bytes are a policy with an admin, or an error that names the file.
#include <cstddef>
#include <cstdint>

#include "base/access/policy_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto policy =
      assent::access::ParsePolicy({reinterpret_cast<const char*>(data), size}, "file");
  ASSENT_CHECK(policy.ok() ? !policy->identities.empty()
                           : policy.status().message().starts_with("file:"));
  return 0;
}
