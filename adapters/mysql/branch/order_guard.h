// InnoDB's shared locks order serializable branches, but a restart or a failover frees those of
// prepared ones. The guard is a user-level lock, which is taken only after such branches have
// ended.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "base/clock.h"

namespace assent::adapters::mysql {

class InnodbOrderGuard final : public OrderGuard {
 public:
  explicit InnodbOrderGuard(std::unique_ptr<Connection> connection)
      : connection_(std::move(connection)) {}

  Result<bool> IsInstalled() override;
  Status Install() override;
  Status Renew() override;

 private:
  Result<std::vector<Row>> Query(const std::string& sql);
  Status Acquire();
  Status DeleteCommittedRows();

  const std::unique_ptr<Connection> connection_;
  bool held_ = false;
  MonotonicTime renew_at_{};
};

}  // namespace assent::adapters::mysql
