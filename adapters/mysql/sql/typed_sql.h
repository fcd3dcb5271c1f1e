// Keeps the types of parameters in MariaDB's statement-based binary log. Pure.
//
// The server logs a bound value as a literal that has another type: bytes as text, a DOUBLE as a
// decimal, a decimal without a fraction as an integer. A replica then computes other values, or
// stops. An expression around the placeholder restores the type there. On the primary, bytes that
// are not valid text are then compared with text, or joined to it, instead of being refused.
#pragma once

#include <string>
#include <string_view>

namespace assent::adapters::mysql {

// The text to prepare for `sql`. `types` is Binding::types(). Returns `sql` unchanged if it is not
// an INSERT, UPDATE, DELETE or REPLACE, or if its placeholders can't be located with certainty.
std::string TypedSql(std::string_view sql, std::string_view types);

}  // namespace assent::adapters::mysql
