// Runs one application statement. Its rows go to a sink as they arrive, so a slow reader applies
// backpressure to the server, and the result is not buffered.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

struct StatementFailure {
  SqlError error;
  // The server had executed the statement before the client failed, and nothing undid it.
  bool took_effect = false;
  bool unprepared = false;  // The server refused to prepare it, so nothing ran.
};

struct StatementSuccess {
  uint64_t rows_affected = 0;
  bool wanted = true;  // The sink accepted all rows.
  std::vector<ResultSet> more_results{};
  std::string too_large{};  // LimitedRows::too_large of more_results, which are then dropped.
};

// Whether the statement only reads, and so can be interrupted without side effects.
bool OnlyReads(std::string_view sql);
// Whether the statement changes rows and returns none.
bool OnlyChanges(std::string_view sql);

// Statements that return values are prepared on the server even without parameters, because only
// the binary protocol returns exact values. Other statements without parameters run as text. The
// first result goes to `sink`; further ones (of CALL) are returned.
//
// `stop` is called when the sink rejects further rows; rows that still arrive are dropped.
std::variant<StatementSuccess, StatementFailure> RunStatement(Connection& connection,
                                                              const std::string& sql,
                                                              const std::vector<Value>& parameters,
                                                              RowSink& sink,
                                                              const std::function<void()>& stop);

}  // namespace assent::adapters::mysql
