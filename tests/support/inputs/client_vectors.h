// Reads the test vectors that the clients and adapters share (tests/clients/vectors).
#pragma once

#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/support/paths.h"

namespace assent::tests {

// Throws if the file is missing or malformed.
inline nlohmann::json ClientVectors(const std::string& name) {
  return nlohmann::json::parse(std::ifstream(SourceDir() + "/tests/clients/vectors/" + name));
}

}  // namespace assent::tests
