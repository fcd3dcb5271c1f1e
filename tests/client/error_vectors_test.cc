// libassent classifies the errors of drivers as the other clients do.
#include <gtest/gtest.h>

#include "client/internal/values/error_messages.h"
#include "client/session_guard.h"
#include "tests/support/inputs/client_vectors.h"

namespace assent::client {
namespace {

TEST(ErrorVectorsTest, CausesAndRetries) {
  for (const auto& vector : tests::ClientVectors("errors.json")) {
    if (vector.at("phase") != "STATEMENT") continue;
    const std::string code = vector.at("code"), message = vector.at("message");
    const size_t slash = code.find('/');
    const WorkError error = slash == std::string::npos
                                ? PostgresError(code, message)
                                : MysqlError(std::stoi(code), code.substr(slash + 1), message);
    EXPECT_EQ(BranchCauseName(error.cause), vector.at("cause").get<std::string>()) << vector;
    EXPECT_EQ(error.retryable(), vector.at("retryable").get<bool>()) << vector;
    EXPECT_EQ(error.database_code, code);
    if (!code.empty()) continue;
    EXPECT_EQ(internal::TransientCauseIn(message),
              error.retryable() ? error.cause : BranchCause::kUnspecified)
        << vector;
  }
}

}  // namespace
}  // namespace assent::client
