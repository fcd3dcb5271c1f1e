// A finish session that is opened on first use and then reused.
#pragma once

#include <memory>
#include <utility>
#include <variant>

#include "adapters/resource_manager.h"

namespace assent::agent {

// Not thread-safe.
class KeptSession {
 public:
  explicit KeptSession(adapters::ResourceManager& manager) : manager_(manager) {}

  // Returns the Status or Result of `ask`. An idle session may have been disconnected unnoticed, in
  // which case the call is retried on a new one.
  template <typename Ask>
  auto With(Ask&& ask) -> decltype(ask(std::declval<adapters::FinishSession&>())) {
    for (bool fresh = session_ == nullptr;; fresh = true) {
      if (session_ == nullptr) {
        auto opened = manager_.OpenFinishSession();
        if (auto* error = std::get_if<adapters::WorkError>(&opened)) {
          return Status(Code::kUnavailable, error->detail);
        }
        session_ = std::get<std::unique_ptr<adapters::FinishSession>>(std::move(opened));
      }
      auto answer = ask(*session_);
      if (answer.ok() || SparesSession(CodeOf(answer))) return answer;
      session_.reset();
      if (fresh) return answer;
    }
  }
  void Close() { session_.reset(); }
  bool open() const { return session_ != nullptr; }

 private:
  // A rejected role or a premature request does not indicate a broken session.
  static bool SparesSession(Code code) {
    return code == Code::kInvalidArgument || code == Code::kAborted;
  }
  static Code CodeOf(const Status& status) { return status.code(); }
  template <typename T>
  static Code CodeOf(const Result<T>& result) {
    return result.status().code();
  }

  adapters::ResourceManager& manager_;
  std::unique_ptr<adapters::FinishSession> session_;
};

}  // namespace assent::agent
