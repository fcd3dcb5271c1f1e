// The remedy of a doctor's check: one line of prose, then one line for each SQL statement.
// Coordinators of all versions pass this text on unchanged.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters {

struct Remedy {
  std::string text;
  std::vector<std::string> sql;  // Without semicolons.
};

// Leaves out statements that would not survive a terminal or the link's size limit, and says so.
std::string JoinRemedy(const Remedy& remedy);
Remedy SplitRemedy(std::string_view joined);

}  // namespace assent::adapters
