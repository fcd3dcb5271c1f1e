#include "client/internal/values/safeguards.h"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <cstdlib>

namespace assent::client::internal {

Result<bool> SafeguardsFromEnvironment() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): libassent sets none.
  const char* variable = std::getenv("ASSENT_SAFEGUARDS");
  if (variable == nullptr) return false;
  std::string value = variable;
  std::erase_if(value, [](unsigned char c) { return std::isspace(c) != 0; });
  std::ranges::transform(value, value.begin(), [](unsigned char c) { return std::tolower(c); });
  if (value == "1" || value == "true") return true;
  if (value.empty() || value == "0" || value == "false") return false;
  return InvalidArgument("ASSENT_SAFEGUARDS is '" + std::string(variable) + "': set it to 1 or 0");
}

bool Safeguards::Apply(const std::string& hazard) {
  if (on_) return true;
  MutexLock lock(mutex_);
  if (logged_.insert(hazard).second) {
    std::fprintf(stderr,
                 "libassent: %s. To prevent this, set ClientOptions::safeguards or "
                 "ASSENT_SAFEGUARDS=1\n",
                 hazard.c_str());
  }
  return false;
}

}  // namespace assent::client::internal
