// Finds the placeholders that are operands of arithmetic. Pure.
//
// MariaDB converts a number that is bound as text to DOUBLE, so 12345678901234567.89 + '0.01' loses
// its last digits. Bound as a decimal it is exact. Elsewhere text must stay text: '010' is not
// '10', a phone number keeps its zeros, and '1' is not an ordinal of an ENUM.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters::mysql {

enum class Place {
  kText,      // Also if the context is unknown.
  kOperand,   // Of + - * % DIV MOD, a unary sign or a numeric function; or a divisor.
  kDividend,  // Its scale determines the scale of the quotient.
};

// One for each placeholder, in order.
std::vector<Place> PlacesOf(std::string_view sql);

// Whether the servers can represent it exactly: at most 65 digits, 30 of them after the point.
// `text` satisfies IsDecimal (adapters/common/decimal.h).
bool FitsDecimal(std::string_view text);

// Whether text may be bound as a decimal instead: a number without an exponent, as amounts are
// usually written. Other text stays text.
bool IsPlainDecimal(std::string_view text);
// Pads the fraction so that a quotient has at least as many digits as a DOUBLE would.
std::string AsDividend(std::string text);

}  // namespace assent::adapters::mysql
