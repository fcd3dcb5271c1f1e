// Returns a lent session to the application when it is destroyed.
#pragma once

#include <utility>

#include "client/internal/values/fork.h"
#include "client/options.h"

namespace assent::client::internal {

class LentSession {
 public:
  explicit LentSession(Loan loan) : loan_(std::move(loan)) {}
  ~LentSession() {
    if (loan_.give_back && !Forked()) (void)Caught(nullptr, loan_.give_back, reusable_);
  }
  LentSession(const LentSession&) = delete;
  LentSession& operator=(const LentSession&) = delete;

  void set_reusable(bool reusable) { reusable_ = reusable; }

  bool can_be_wanted() const { return loan_.is_wanted != nullptr; }
  // An exception counts as true.
  bool IsWanted() const {
    bool wanted = true;
    auto ask = [&] { wanted = can_be_wanted() && loan_.is_wanted(); };
    (void)Caught(nullptr, ask);
    return wanted;
  }

 private:
  const Loan loan_;
  bool reusable_ = true;
};

}  // namespace assent::client::internal
