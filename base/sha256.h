// SHA-256 as a pure function, for code that may not include OpenSSL.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace assent {

std::array<uint8_t, 32> Sha256(std::string_view bytes);

}  // namespace assent
