// Finds the database servers that tests/support/fetch-server has installed.
#pragma once

#include <string>

#include "base/status.h"

namespace assent::test_support {

// The server's folder. NOT_FOUND if it has not been fetched; this never fetches it.
Result<std::string> FetchedServer(const std::string& name);

// The folder of the server that the environment variable names, or "" if the variable is unset.
// A missing server is FAILED_PRECONDITION, so that tests fail instead of skipping themselves.
Result<std::string> ServerFromEnvironment(const char* variable);

}  // namespace assent::test_support
