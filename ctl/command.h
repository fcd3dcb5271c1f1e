// Where a command reads and writes.
#pragma once

#include <iostream>

namespace assent::ctl {

struct Streams {
  std::istream& in;   // Confirms.
  std::ostream& out;  // Answers.
  std::ostream& err;  // Errors, and how far a long command is.
};

}  // namespace assent::ctl
