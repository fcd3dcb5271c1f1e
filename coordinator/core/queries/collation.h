// Detects comparisons of text that depend on the collation, which a query result does not name.
// Rules of single languages, such as the Czech "ch", are not modelled. Pure.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace assent::coordinator {

// Whether linguistic and case-insensitive collations order `a` and `b` as byte order does.
bool OrderIgnoresCollation(std::string_view a, std::string_view b);

// Two UTF-8 texts that share either key may be equal in a collation that ignores case, accents and
// trailing spaces. The first key models the "general" collations, the second the Unicode ones.
std::array<std::u32string, 2> LooseKeys(std::string_view text);

}  // namespace assent::coordinator
