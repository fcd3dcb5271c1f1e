// How answers are compressed.
#pragma once

#include <httplib.h>

namespace assent::http {

// Has the answer sent with gzip if the request accepts that, and else as it is. The library would
// prefer Brotli, at its slowest setting: under load an answer to the console would take a second.
void CompressByGzipOnly(httplib::Request& request);

}  // namespace assent::http
