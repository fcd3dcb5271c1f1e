#include "base/http/response_writer.h"

#include <sstream>
#include <utility>

#include "base/http/compression.h"
#include "base/http/request_reader.h"

namespace assent::http {
namespace {

std::string HeaderOf(const Response& response) {
  std::ostringstream text;
  text << kResponsePrefix << response.status << ' ' << ReasonPhrase(response.status) << "\r\n";
  for (const auto& [name, value] : response.headers) {
    if (value.find_first_of("\r\n") == std::string::npos) text << name << ": " << value << "\r\n";
  }
  text << "Content-Type: " << response.content_type
       << "\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n";
  return text.str();
}

std::string ChunkOf(const std::string& part) {
  std::ostringstream text;
  if (!part.empty()) text << std::hex << part.size() << "\r\n" << part << "\r\n";
  return std::move(text).str();
}

}  // namespace

std::string WriteResponse(const Request& request, Response response,
                          const std::function<bool(std::string)>& send) {
  if (!response.next) {
    if (response.status == 200 &&
        request.Header("accept-encoding").find("gzip") != std::string::npos) {
      response.body = Gzip(response.body);
      response.headers["Content-Encoding"] = "gzip";
    }
    response.headers["Content-Length"] = std::to_string(response.body.size());
    return request.method == "HEAD" ? HeaderOf(response) : HeaderOf(response) + response.body;
  }
  response.headers["Transfer-Encoding"] = "chunked";
  std::string bytes = HeaderOf(response) + ChunkOf(response.body);
  while (send(std::exchange(bytes, {}))) {
    std::string part;
    const Response::Stream state = response.next(&part);
    bytes = ChunkOf(part);
    if (state == Response::Stream::kComplete) bytes += "0\r\n\r\n";
    if (state != Response::Stream::kContinues) break;
  }
  return bytes;
}

}  // namespace assent::http
