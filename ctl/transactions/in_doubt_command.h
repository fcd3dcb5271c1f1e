// `assentctl in-doubt` and `orphans`: prepared branches, their locks and the blocked sessions.
#pragma once

#include <string>
#include <string_view>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct InDoubtArguments {
  std::string gtrid;
  std::string resource;
  std::string older_than = "1s";
  std::string label;
  uint32_t limit = 100;
  std::string after;
  std::string orphan;  // Its gid, to be rolled back.
  bool known_outcome = false;
  bool yes = false;
  std::string reason;
};

void DescribeInDoubt(OptionSet& program, InDoubtArguments& arguments);
bool IsInDoubt(std::string_view command);
int RunInDoubt(std::string_view command, const InDoubtArguments& arguments, Connection& connection,
               const Io& io);

// `assentctl show`. Asks databases and agents where the log alone can't say how to end a branch.
int RunShow(const std::string& gtrid, Connection& connection, const Io& io);

// "90s", "10m", "1h30m", "2d": milliseconds. INVALID_ARGUMENT names the text.
Result<uint64_t> ParseAge(const std::string& text);

}  // namespace assent::ctl
