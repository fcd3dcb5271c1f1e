#include "ctl/cluster/merge.h"

#include <algorithm>

#include "base/concat.h"
#include "ctl/cluster/layout.h"

namespace assent::ctl::cluster {
namespace {

using nlohmann::json;

// Null unless `table` is a table with this key.
json Member(const json& table, const std::string& key) {
  return table.is_object() ? table.value(key, json()) : json();
}

bool Lists(const json& list, const json& item) {
  return std::find(list.begin(), list.end(), item) != list.end();
}

json MergedGrant(const std::string& key, const json& before, const json& wanted,
                 const std::set<std::string>& databases) {
  json grant = json::array();
  for (const json& item : before) {
    const bool is_database = item.is_string() && databases.contains(item.get<std::string>());
    // An agent keeps its grant as long as it keeps the table [[resource]].
    const bool by_hand = key == "resources" || (key != "locks" && !is_database);
    if (by_hand || Lists(wanted, item)) grant.push_back(item);
  }
  for (const json& item : wanted) {
    if (!Lists(grant, item)) grant.push_back(item);
  }
  return grant;
}

Status MergeSection(const std::string& role, const std::string& name, const json& wanted,
                    const std::set<std::string>& databases, TomlDocument* policy, Merged* merged) {
  const std::string header = SectionHeader(role, name);
  const json section = Member(Member(policy->values(), role), name);
  if (!section.is_object()) {
    merged->changed.push_back("add " + header + (wanted.empty() ? "" : " " + wanted.dump()));
    return policy->Append(header, wanted);
  }
  for (const std::string key : {"resources", "write", "read", "locks"}) {
    const json before = section.value(key, json::array());
    const json grant = MergedGrant(key, before, Member(wanted, key), databases);
    if (grant == before) continue;
    merged->changed.push_back(
        Concat({header, " ", key, " = ", grant.dump(), " instead of ", before.dump()}));
    if (Status set = policy->Set({role, name}, key, grant); !set.ok()) return set;
  }
  return Ok();
}

}  // namespace

Result<Merged> MergeAgent(const TomlDocument& wanted, TomlDocument* config) {
  Merged merged;
  const json tables = Member(config->values(), "resource");
  std::vector<json> names;
  for (const json& table : tables) names.push_back(Member(table, "name"));
  std::set<json> unlisted(names.begin(), names.end());
  for (const json& table : wanted.values().at("resource")) {
    const std::string name = table.at("name");
    unlisted.erase(name);
    const size_t index = std::ranges::find(names, table.at("name")) - names.begin();
    if (index == names.size() || !tables.is_array()) {
      merged.changed.push_back("add resource " + name);
      if (Status added = config->Append("[[resource]]", table); !added.ok()) return added;
      continue;
    }
    for (const auto& [key, value] : table.items()) {
      const json before = Member(tables[index], key);
      if (before == value || (key == "password_file" && !before.is_null())) continue;
      merged.needs_restart = merged.needs_restart || key != "password_file";
      merged.changed.push_back(Concat({"set ", key, " of resource ", name}));
      if (Status set = config->Set({"resource", std::to_string(index)}, key, value); !set.ok())
        return set;
    }
  }
  for (const json& name : unlisted)
    merged.kept.push_back("resource " + name.dump() + " is not listed for this host");
  return merged;
}

Result<Merged> MergePolicy(const TomlDocument& wanted, const std::set<std::string>& databases,
                           TomlDocument* policy) {
  Merged merged;
  for (const auto& [role, sections] : wanted.values().items()) {
    // The members of a running group change with `assentctl member`.
    if (!sections.is_object() || role == "node") continue;
    for (const auto& [name, keys] : sections.items()) {
      if (Status done = MergeSection(role, name, keys, databases, policy, &merged); !done.ok())
        return done;
    }
  }
  for (const auto& [role, sections] : policy->values().items()) {
    if (!sections.is_object() || role == "node" || role == "revoked") continue;
    for (const auto& [name, keys] : sections.items()) {
      if (!Member(Member(wanted.values(), role), name).is_null()) continue;
      merged.kept.push_back(SectionHeader(role, name) +
                            " is not listed, and has access until you delete that section");
    }
  }
  return merged;
}

}  // namespace assent::ctl::cluster
