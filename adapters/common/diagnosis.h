// Turns the results of an examination into checks for an operator. Pure.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/types/checkup.h"

namespace assent::adapters {

// One check for each item examined, in the order in which problems should be fixed. `examined` is
// an error if the database was unreachable or refused the login.
std::vector<checkup::Check> Diagnose(const Result<Examination>& examined);

// `whose` names the reference clock, such as "the agent's".
checkup::Check DiagnoseClock(std::chrono::milliseconds ahead, const std::string& whose);

// No finding is fatal.
bool IsFit(const ProbeReport& report);

// How far ahead a server's clock is, given that it reported `server` (since 1970) between the local
// times `before` and `after`. Zero if the round trip explains the difference.
std::chrono::milliseconds ClockAhead(std::chrono::milliseconds server,
                                     std::chrono::system_clock::time_point before,
                                     std::chrono::system_clock::time_point after);

// Adds advice if a branch in `prepared` belongs to another cluster, as on a copy of its database.
void AdviseOnForeignBranches(std::vector<Gid> prepared, const std::string& cluster,
                             ProbeReport* report,
                             const std::map<Gid, std::string>& local_names = {});

// Adds advice if the server needs too many `seconds` to end the session of an application whose
// host has vanished.
inline constexpr char kVanishedClients[] = "vanished clients";
void AdviseOnVanishedClients(uint64_t seconds, const std::string& remedy,
                             std::vector<std::string> sql, ProbeReport* report);

}  // namespace assent::adapters
