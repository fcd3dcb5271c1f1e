// Checks a program's own disk and certificates for an operator. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/types/checkup.h"

namespace assent::checkup {

// 30 days, as `assentctl certs show` counts.
inline constexpr int64_t kCertificateNoticeSeconds = int64_t{30} * 86'400;

// Of a connection. The times are in seconds since 1970.
struct CallerCertificate {
  std::string caller;
  int64_t valid_from = 0;
  int64_t valid_to = 0;
  int64_t connected = 0;
};

struct SelfFacts {
  std::string data_dir;
  int64_t disk_free_bytes = 0;
  int64_t disk_bytes = 0;                   // 0: not sampled yet, or no disk is used.
  int64_t disk_needed_bytes = 100'000'000;  // With less an operator must act.
  std::string without_room;                 // The consequence: "without any, ...".
  // In seconds since 1970, keyed by the name that an operator knows: the certificate's option, or
  // "coordinator host:port".
  std::map<std::string, int64_t> certificate_ends;
  int64_t now = 0;  // Likewise.
  std::vector<CallerCertificate> callers{};
};

std::vector<Check> CheckSelf(const SelfFacts& facts);

// "name: found" of the first check that needs an operator; empty if there is none.
std::string FirstProblem(const std::vector<Check>& checks);

}  // namespace assent::checkup
