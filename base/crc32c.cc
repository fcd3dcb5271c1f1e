#include "base/crc32c.h"

#include <isa-l/crc.h>

namespace assent {

uint32_t Crc32c(std::string_view data, uint32_t previous) {
  constexpr size_t kPartBytesMax = 1 << 30;  // ISA-L takes the length as an int.
  uint32_t crc = ~previous;                  // It inverts neither its input nor its result.
  while (!data.empty()) {
    const std::string_view part = data.substr(0, kPartBytesMax);
    auto* bytes = reinterpret_cast<unsigned char*>(const_cast<char*>(part.data()));  // Only read.
    crc = crc32_iscsi(bytes, static_cast<int>(part.size()), crc);
    data.remove_prefix(part.size());
  }
  return ~crc;
}

}  // namespace assent
