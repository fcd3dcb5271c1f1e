// Compression of request and response bodies.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/status.h"

namespace assent::http {

std::string Gzip(std::string_view text);

// Decodes the content codings gzip and deflate.
// OUT_OF_RANGE: the result is larger than `bytes_max`. INVALID_ARGUMENT: the data is corrupt.
Result<std::string> Inflate(std::string_view data, size_t bytes_max);
// The same for the content coding br.
Result<std::string> DecodeBrotli(std::string_view data, size_t bytes_max);

}  // namespace assent::http
