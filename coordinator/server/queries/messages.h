// The call behind `assentctl ask`.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/answer_fold.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

// One question to many databases.
struct AskAnswer {
  query::Rows rows{};
  std::vector<std::string> resources{};  // Whose answers are in it.
  std::vector<UnaskedResource> unasked;
  Duration held{};  // So long no decision was made.
};
struct AskCall {
  std::string sql;
  std::vector<std::string> resources;  // Names, with `*` and `?`. Empty: all.
  AnswerFold fold;
  Duration limit{};  // Of each database's time.
  // Each transaction is seen in all databases or in none.
  bool consistent = false;
  Reply<AskAnswer> reply;
};

}  // namespace assent::coordinator
