// The syntax of decimals, such as "-12.50" and "1E-7".
#pragma once

#include <string_view>

namespace assent::adapters {

// Accepts digits with at most one decimal point, an optional sign and an optional exponent. Every
// database reads this text as the same exact number.
bool IsDecimal(std::string_view text);

}  // namespace assent::adapters
