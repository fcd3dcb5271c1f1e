// libassent commits a local transaction with the same SQL as the other clients.
#include <gtest/gtest.h>

#include "client/internal/branch/local_steps.h"
#include "tests/support/inputs/client_vectors.h"

namespace assent::client::internal {
namespace {

TEST(LocalCommitVectorsTest, StatementsMatchTheTemplates) {
  const LocalSteps local = MakeLocalSteps(Dialect::kMysql, "bank");
  const auto as_template = [&local](std::string sql) {
    for (const auto& [value, place] :
         {std::pair("'" + local.local_name + "','bank',1095978572", "{xid}"),
          std::pair(local.local_name, "{name}")}) {
      for (size_t at = sql.find(value); at != std::string::npos; at = sql.find(value)) {
        sql.replace(at, value.size(), place);
      }
    }
    return sql;
  };
  const nlohmann::json templates = tests::ClientVectors("local_commit.json");
  ASSERT_EQ(local.statements.prepare_size(), 1);
  EXPECT_EQ(as_template(local.statements.prepare(0)), templates.at("end").get<std::string>());
  EXPECT_EQ(as_template(local.statements.one_phase_commit()),
            templates.at("commit").get<std::string>());
}

}  // namespace
}  // namespace assent::client::internal
