// A session that finishes, opened when it is first needed and kept for the next question.
#pragma once

#include <memory>
#include <utility>
#include <variant>

#include "adapters/resource_manager.h"

namespace assent::agent {

// Of one thread.
class KeptSession {
 public:
  explicit KeptSession(adapters::ResourceManager& manager) : manager_(manager) {}

  // What `ask` answers, a Status or a Result. A session that waited idle may be dead without
  // knowing it: then a fresh one is asked.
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
  // A role that is refused, and a question that came too soon, say nothing against the session.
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
