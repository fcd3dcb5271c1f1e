// Notices that assent_names was dropped or revoked while the agent runs, as by a migration tool.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "adapters/mysql/finish/local_names.h"

namespace assent::adapters::mysql {

// Thread-safe. A database that never had the table is not reported: it may not need one.
class NamesWatch {
 public:
  // After each attempt to read the table.
  void Read(const std::optional<SqlError>& error) {
    if (!error) {
      was_readable_ = true;
      missing_ = false;
    } else if (error->number == kErNoSuchTable || error->number == kErTableAccessDenied) {
      missing_ = true;
    }
  }

  // A probe creates the table if it may. Otherwise its finding needs an operator.
  void Probed(ProbeReport* report) {
    ++probes_;
    const auto finding = std::ranges::find(report->findings, kNamesFinding, &Finding::name);
    if (finding != report->findings.end()) finding->urgent = was_readable_ && missing_;
  }

  // Changes after each probe while the table is missing, so that another one follows.
  std::string Seen() const {
    return was_readable_ && missing_ ? kNamesFinding + std::to_string(probes_) : "";
  }

 private:
  std::atomic<bool> was_readable_ = false;
  std::atomic<bool> missing_ = false;
  std::atomic<uint64_t> probes_ = 0;
};

}  // namespace assent::adapters::mysql
