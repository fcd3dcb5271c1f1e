#include "base/http/compression.h"

#include <string>

namespace assent::http {

// The library looks for "br" and "gzip" anywhere in this header (encoding_type in httplib.h).
void CompressByGzipOnly(httplib::Request& request) {
  constexpr char kHeader[] = "Accept-Encoding";
  const bool gzip = request.get_header_value(kHeader).find("gzip") != std::string::npos;
  request.headers.erase(kHeader);
  if (gzip) request.headers.emplace(kHeader, "gzip");
}

}  // namespace assent::http
