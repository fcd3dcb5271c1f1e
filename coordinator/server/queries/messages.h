// The call behind `assentctl ask`.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/queries/answer_fold.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

// The merged result of one query on many databases.
struct AskAnswer {
  query::Rows rows{};
  std::vector<std::string> resources{};  // Those included in the result.
  std::vector<UnaskedResource> unasked;
  Duration held{};  // How long decisions were blocked.
};
struct AskCall {
  std::string sql;
  std::vector<std::string> resources;  // Names, with `*` and `?`. Empty: all.
  AnswerFold fold;
  Duration limit{};  // Timeout per database.
  // Each transaction is seen in all databases or in none.
  bool consistent = false;
  Reply<AskAnswer> reply;
  Operator by{};
};

}  // namespace assent::coordinator
