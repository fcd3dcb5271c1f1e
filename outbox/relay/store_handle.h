// A Store that is opened at its first use, and again after a failure.
#pragma once

#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "outbox/store/store.h"

namespace assent::outbox {

struct Database {
  std::string resource;
  std::string kind;  // An adapters::Kind::name. MariaDB and MySQL are interchangeable.
  adapters::ResourceManager& manager;
};

// Not thread-safe.
class StoreHandle {
 public:
  explicit StoreHandle(Database database) : database_(std::move(database)) {}

  // Calls `use(Store&)`, which returns a Status or a Result.
  template <typename Use>
  std::invoke_result_t<Use, Store&> With(const Use& use) {
    if (Status opened = Open(); !opened.ok()) return opened;
    auto result = use(*store_);
    if (!result.ok()) Close();
    return result;
  }
  // Tries once more if a session that was already open fails: it may have been closed while idle.
  template <typename Use>
  std::invoke_result_t<Use, Store&> WithRetry(const Use& use) {
    const bool was_open = is_open();
    auto result = With(use);
    return result.ok() || !was_open ? result : With(use);
  }

  bool is_open() const { return store_ != nullptr; }
  void Close() { store_.reset(); }

 private:
  Status Open();

  const Database database_;
  std::unique_ptr<Store> store_;
};

}  // namespace assent::outbox
