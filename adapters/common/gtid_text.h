// Parses the GTID texts of MariaDB and MySQL. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters {

// Drops the spaces and line breaks that MySQL writes after commas.
std::vector<std::string_view> SplitGtids(std::string_view text, char separator);

// Distinguishes an interval from a tag in a MySQL GTID set.
bool IsGtidInterval(std::string_view text);

// The last GTID in `executed` that the server itself assigned. `self` is its UUID, or empty on
// MariaDB. A replica that has this GTID has all earlier ones. Empty: unknown.
std::string LastOf(std::string_view self, std::string_view executed);

}  // namespace assent::adapters
