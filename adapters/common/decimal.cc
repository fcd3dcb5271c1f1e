#include "adapters/common/decimal.h"

#include <cstddef>

namespace assent::adapters {
namespace {

// Removes the leading digits of `text`, and returns their number.
size_t TakeDigits(std::string_view* text) {
  size_t digits = 0;
  while (digits < text->size() && (*text)[digits] >= '0' && (*text)[digits] <= '9') ++digits;
  text->remove_prefix(digits);
  return digits;
}

void TakeSign(std::string_view* text) {
  if (text->starts_with('-') || text->starts_with('+')) text->remove_prefix(1);
}

}  // namespace

bool IsDecimal(std::string_view text) {
  TakeSign(&text);
  size_t digits = TakeDigits(&text);
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    digits += TakeDigits(&text);
  }
  if (digits == 0) return false;
  if (text.starts_with('e') || text.starts_with('E')) {
    text.remove_prefix(1);
    TakeSign(&text);
    if (TakeDigits(&text) == 0) return false;
  }
  return text.empty();
}

}  // namespace assent::adapters
