// The changes that bring the output of `cluster init` up to date with an edited inventory.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "ctl/certs/plan.h"
#include "ctl/cluster/inventory.h"

namespace assent::ctl::cluster {

// Paths are relative to the directory.
struct Change {
  struct Write {
    std::string path;
    std::string text{};
    std::string copy_of{};  // Replaces `text`. It is read when the change is applied.
  };

  std::string action;  // issue, renew, copy, create, change, or keep for a note.
  std::string path;
  std::vector<std::string> details{};
  std::optional<certs::Request> certificate{};
  std::vector<Write> writes{};
  bool needs_restart = false;  // Of the agent whose configuration this is.
};

// Only reads `root`. After any prefix of the changes has been applied, a new plan has the rest.
// Without `renew_all`, only certificates that expire within 30 days are renewed.
Result<std::vector<Change>> PlanUpdate(const Inventory& inventory,
                                       const std::filesystem::path& root, bool renew_all,
                                       certs::WallTime now);

}  // namespace assent::ctl::cluster
