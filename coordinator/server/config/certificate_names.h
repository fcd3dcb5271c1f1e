// Compares a node's certificate with its addresses. No problem here prevents a start: a running
// group ignores `members`, and a client can be told to expect another name.
#pragma once

#include <string>
#include <vector>

#include "coordinator/server/config/options.h"

namespace assent::coordinator {

struct NameProblems {
  std::vector<std::string> errors;  // The other members would reject this node.
  std::vector<std::string> warnings;
};

// The options need not be valid.
NameProblems CheckCertificateNames(const Options& options);

}  // namespace assent::coordinator
