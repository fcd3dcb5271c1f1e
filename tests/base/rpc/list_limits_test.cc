#include "base/rpc/list_limits.h"

#include <gmock/gmock.h>

#include "assent/v1/branch_service.pb.h"
#include "assent/v1/transaction_service.pb.h"

namespace assent::rpc {
namespace {

// Protobuf merges concatenated messages.
Status CheckCopies(const google::protobuf::Message& message, int copies, std::string tail = "") {
  const std::string one = message.SerializeAsString();
  std::string all;
  for (int i = 0; i < copies; ++i) all += one;
  return CheckLists(all + tail, *message.GetDescriptor());
}

TEST(CheckListsTest, EachNestedListHasItsOwnCount) {
  v1::ExecuteRequest request;
  v1::Statement& statement = *request.add_statements();
  for (int i = 0; i < 65'535; ++i) statement.add_parameters()->set_real(i);
  EXPECT_TRUE(CheckCopies(request, 2).ok());
  statement.add_parameters();
  EXPECT_EQ(CheckCopies(request, 1).message(),
            "parameters has too many entries, 65536 or more: send at most 65535");
}

TEST(CheckListsTest, CountsAcrossMergedMessages) {
  v1::ClientCall call;
  call.mutable_begin()->add_branches()->set_resource(std::string(200, 'x'));
  EXPECT_TRUE(CheckCopies(call, 64).ok());
  EXPECT_THAT(CheckCopies(call, 65).message(), testing::StartsWith("branches has too many"));
}

TEST(CheckListsTest, CountsPackedNumbers) {
  v1::ListRequest request;
  for (int i = 0; i < 100; ++i) request.add_states(v1::STATE_ACTIVE);
  EXPECT_TRUE(CheckCopies(request, 100).ok());
  EXPECT_THAT(CheckCopies(request, 101).message(), testing::StartsWith("states has too many"));
}

TEST(CheckListsTest, AllowsSomeUnknownFields) {
  v1::BeginRequest request;
  request.GetReflection()->MutableUnknownFields(&request)->AddVarint(999, 1);
  EXPECT_TRUE(CheckCopies(request, 10'000).ok());
  EXPECT_FALSE(CheckCopies(request, 10'001).ok());
}

TEST(CheckListsTest, RefusesInvalidEncoding) {
  v1::BeginRequest request;
  request.set_label(std::string(kUncheckedBytesMax, 'x'));
  for (const std::string& tail :
       std::vector<std::string>{"\x22\x05", "\x22", "\x23\x24", "\xFF", {'\0'}}) {
    EXPECT_THAT(CheckCopies(request, 1, tail).message(), testing::HasSubstr("not a valid"));
  }
}

}  // namespace
}  // namespace assent::rpc
