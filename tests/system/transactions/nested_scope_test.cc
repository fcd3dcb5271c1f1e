// The cases of libassent's nested scopes that the conformance suite does not have.
#include <optional>

#include "tests/system/transactions/scope_fixture.h"

namespace assent::system_tests::nested_scope {
namespace {

using client::NestedScope;
using client::Scope;
using testing::HasSubstr;

class NestedScopeTest : public ScopeFixture, public testing::WithParamInterface<Database> {};
INSTANTIATE_TEST_SUITE_P(First, NestedScopeTest,
                         testing::Values(Database::kPostgres, Database::kMariadb),
                         testing::PrintToStringParamName());

TEST_P(NestedScopeTest, RollbackUndoesAFailedStatement) {
  Scope scope = Disconnected().BeginScope();
  ASSERT_TRUE(Insert(scope, GetParam()).ok());
  NestedScope nested = scope.Nest().value();
  EXPECT_ANY_THROW((void)Insert(scope, GetParam()));
  EXPECT_TRUE(nested.Rollback().ok());
  EXPECT_EQ(nested.Commit().status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(scope.Commit().committed());
  EXPECT_TRUE(Kept(GetParam()));
}

TEST_P(NestedScopeTest, CommitDoesNotHideAFailedStatement) {
  Scope scope = Disconnected().BeginScope();
  ASSERT_TRUE(Insert(scope, GetParam()).ok());
  NestedScope nested = scope.Nest().value();
  EXPECT_ANY_THROW((void)Insert(scope, GetParam()));
  (void)nested.Commit();
  EXPECT_TRUE(scope.Commit().aborted());
  EXPECT_FALSE(Kept(GetParam()));
}

TEST_P(NestedScopeTest, OuterLevelUndoesADatabaseThatAnInnerOneAdded) {
  Scope scope = Coordinators().BeginScope();
  ASSERT_TRUE(Insert(scope, GetParam()).ok());
  {
    const NestedScope outer = scope.Nest().value();
    NestedScope inner = scope.Nest().value();
    ASSERT_TRUE(Insert(scope, OtherThan(GetParam())).ok());
    ASSERT_TRUE(inner.Commit().ok());
  }
  const client::CommitResult result = scope.Commit();
  EXPECT_TRUE(result.committed()) << result.ToString();
  EXPECT_TRUE(Kept(GetParam()));
  EXPECT_FALSE(Kept(OtherThan(GetParam())));
}

TEST_P(NestedScopeTest, EndingOutOfOrderKeepsNothing) {
  for (const bool ends_outer_level : {false, true}) {
    std::optional<Scope> scope = Disconnected().BeginScope();
    ASSERT_TRUE(Insert(*scope, GetParam()).ok());
    NestedScope outer = scope->Nest().value();
    NestedScope inner = scope->Nest().value();
    if (ends_outer_level) EXPECT_FALSE(outer.Commit().ok());
    const client::CommitResult result = scope->Commit();
    EXPECT_TRUE(result.aborted());
    EXPECT_THAT(result.ToString(), HasSubstr("nested scope"));
    EXPECT_FALSE(Kept(GetParam()));
    scope.reset();
    EXPECT_FALSE(inner.Commit().ok());
  }
}

TEST_P(NestedScopeTest, LostSavepointKeepsNothing) {
  Scope scope = Disconnected().BeginScope();
  ASSERT_TRUE(Use(scope, GetParam()).ok());
  Execute(GetParam(), "SAVEPOINT earlier");
  NestedScope nested = scope.Nest().value();
  Execute(GetParam(), "ROLLBACK TO SAVEPOINT earlier");
  ASSERT_TRUE(Insert(scope, GetParam()).ok());
  EXPECT_FALSE(nested.Rollback().ok());
  EXPECT_TRUE(scope.Commit().aborted());
  EXPECT_FALSE(Kept(GetParam()));
}

TEST_P(NestedScopeTest, SecondSessionOnlyWarnsWithoutSafeguards) {
  const client::Client client = Coordinators();
  const auto second = std::make_unique<Application>();
  testing::internal::CaptureStderr();
  for (int i = 0; i < 2; ++i) {
    Scope scope = client.BeginScope();
    EXPECT_TRUE(Use(scope, GetParam()).ok());
    EXPECT_TRUE((GetParam() == Database::kPostgres
                     ? scope.Use(Deployment::kPostgresResource, second->pg)
                     : scope.Use(Deployment::kMariadbResource, second->my))
                    .ok());
    EXPECT_TRUE(scope.Commit().committed());
  }
  const std::string log = testing::internal::GetCapturedStderr();
  EXPECT_THAT(log, HasSubstr("ASSENT_SAFEGUARDS"));
  EXPECT_EQ(log.find("ASSENT_SAFEGUARDS"), log.rfind("ASSENT_SAFEGUARDS"));
}

}  // namespace
}  // namespace assent::system_tests::nested_scope
