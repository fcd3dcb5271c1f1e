#include "outbox/destinations/url.h"

#include <curl/curl.h>

#include <memory>

namespace assent::outbox {
namespace {

std::optional<std::string> UrlPart(CURLU* url, CURLUPart which, unsigned flags = 0) {
  char* text = nullptr;
  if (curl_url_get(url, which, &text, flags) != CURLUE_OK) return std::nullopt;
  std::string part = text;
  curl_free(text);
  return part;
}

}  // namespace

std::optional<Url> ParseUrl(const std::string& text) {
  // libcurl also accepts one or three slashes after the scheme.
  const size_t slashes = text.find("://");
  if (slashes == text.npos || text[slashes + 3] == '/' || text.find('\0') != text.npos) return {};
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url(curl_url(), curl_url_cleanup);
  if (curl_url_set(url.get(), CURLUPART_URL, text.c_str(), CURLU_NON_SUPPORT_SCHEME) != CURLUE_OK) {
    return {};
  }
  auto scheme = UrlPart(url.get(), CURLUPART_SCHEME);
  auto host = UrlPart(url.get(), CURLUPART_HOST);
  auto path = UrlPart(url.get(), CURLUPART_PATH, CURLU_URLDECODE);
  auto port = UrlPart(url.get(), CURLUPART_PORT);
  if (!scheme || !host || !path || port == "0") return {};
  if (host->starts_with('[')) *host = host->substr(1, host->size() - 2);
  return Url{.scheme = *scheme,
             .host = *host,
             .port = port.value_or(""),
             .path = *path,
             .has_user = UrlPart(url.get(), CURLUPART_USER).has_value(),
             .has_query = UrlPart(url.get(), CURLUPART_QUERY).has_value()};
}

std::string RedactUrl(std::string text) {
  const size_t slashes = text.find("://");
  const size_t start = slashes < text.find_first_of("@?#") ? slashes + 3 : 0;
  const size_t at = text.rfind('@');
  const size_t query = text.find_first_of("?#");
  if (query != text.npos) text.resize(query);
  // An '@' after a '?' may end a password, or be part of a query. Neither side is safe to show.
  if (at != text.npos) text.replace(start, at + 1 - start, at < query ? "" : "...");
  return text;
}

}  // namespace assent::outbox
