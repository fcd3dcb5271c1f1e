#include "client/internal/values/text_check.h"

#include <optional>
#include <string>
#include <variant>

#include "base/visible.h"

namespace assent::client::internal {
namespace {

// Quotes only the first invalid byte, because the text may be confidential.
std::optional<std::string> WhyNotUtf8(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    const size_t bytes =
        static_cast<unsigned char>(text[at]) < 0x80 ? 1 : CharacterBytes(text.substr(at));
    if (bytes == 0) {
      return " must be UTF-8, but has " + Visible(text.substr(at, 1)) + " at offset " +
             std::to_string(at) + ": convert the text";
    }
    at += bytes;
  }
  return std::nullopt;
}

}  // namespace

Status CheckUtf8(std::initializer_list<std::pair<std::string_view, std::string_view>> arguments) {
  for (const auto& [name, text] : arguments) {
    if (const auto why = WhyNotUtf8(text))
      return InvalidArgument(std::string(name) + *why + ", or encode binary data as hexadecimal");
  }
  return Ok();
}

Status CheckStatements(std::span<const Statement> statements) {
  for (const Statement& statement : statements) {
    if (Status status = CheckUtf8({{"sql", statement.sql}}); !status.ok()) return status;
    for (size_t i = 0; i < statement.parameters.size(); ++i) {
      const auto* text = std::get_if<std::string>(&statement.parameters[i].kind());
      if (const auto why = text != nullptr ? WhyNotUtf8(*text) : std::nullopt) {
        return InvalidArgument("parameter " + std::to_string(i + 1) + *why +
                               ", or pass binary data as Bytes");
      }
    }
  }
  return Ok();
}

}  // namespace assent::client::internal
