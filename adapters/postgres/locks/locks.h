// Helpers for reading pg_locks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters::postgres {

// Whether a request in mode `wanted` must wait for a lock held in mode `held`.
bool Conflict(std::string_view held, std::string_view wanted);

// An SQL expression for the object that the pg_locks row `lock` refers to.
std::string ObjectOf(const std::string& lock);

// Parses the comma-separated result of pg_blocking_pids(). 0 stands for any prepared branch.
std::vector<int> ReadPids(std::string_view text);

}  // namespace assent::adapters::postgres
