#include "base/access/policy_file.h"

#include <toml++/toml.h>

#include <algorithm>

#include "base/concat.h"
#include "base/files/toml_text.h"
#include "base/ids.h"
#include "base/saved_text.h"
#include "base/utf8_prefix.h"
#include "base/visible.h"

namespace assent::access {
namespace {

constexpr size_t kPolicyNameBytesMax = 2048;  // As for a SPIFFE ID.
// toml++ recurses once for each part of a dotted key.
constexpr size_t kDotsPerLineMax = 256;

std::string Quoted(std::string_view text) { return "\"" + Visible(Utf8Prefix(text, 100)) + "\""; }

std::vector<std::string_view> KeysOf(Role role) {
  if (role == Role::kAgent) return {"identities", "resources", "agent_ids"};
  if (role == Role::kService) return {"identities", "write", "read", "locks"};
  if (role == Role::kOperator || role == Role::kAdmin) return {"identities", "read", "locks"};
  return {"identities"};
}

// Keeps the problem on the lowest line.
class PolicyReader {
 public:
  explicit PolicyReader(const std::string& file) : file_(file) {}

  Status Fail(size_t line, const std::string& problem) {
    if (status_.ok() || line < line_) {
      line_ = line;
      status_ = InvalidArgument(Concat({file_, ":", std::to_string(line), ": ", problem}));
    }
    return status_;
  }

  Result<Policy> Read(const toml::table& top) {
    for (const auto& [key, node] : top) {
      const auto* const role = std::ranges::find(kRoleNames, key.str());
      if (role != kRoleNames.end()) {
        ReadRole(static_cast<Role>(role - kRoleNames.begin()), node);
      } else if (key == "mode") {
        policy_.enforced = node.value<std::string>() != "report";
        if (policy_.enforced && node.value<std::string>() != "enforce")
          Fail(node, "invalid mode" +
                         (node.is_string() ? " " + Quoted(node.ref<std::string>()) : "") +
                         R"(; write mode = "enforce" or mode = "report")");
      } else if (key == "revoked") {
        ReadRevoked(node);
      } else {
        Fail(node, "unknown key " + Quoted(key.str()) +
                       "; use mode, [revoked], or [ROLE.NAME] with the role node, agent, service, "
                       "monitor, operator or admin");
      }
    }
    if (!status_.ok()) return status_;
    if (!top.contains("mode"))
      return Fail(1, R"(mode is missing; begin the file with mode = "enforce" or mode = "report")");
    const std::set<std::string> listed = policy_.revoked_names;
    bool has_admin = false;
    for (const auto& [identity, index] : policy_.identities) {
      const Principal& principal = policy_.principals[index];
      if (listed.contains(principal.name)) policy_.revoked_names.insert(identity);
      has_admin = has_admin ||
                  (principal.role == Role::kAdmin && !policy_.revoked_names.contains(identity));
    }
    if (!has_admin)
      return Fail(
          1,
          "the policy would lock out every admin; add a section [admin.NAME] that is not revoked");
    return std::move(policy_);
  }

 private:
  void Fail(const toml::node& node, const std::string& problem) {
    (void)Fail(node.source().begin.line, problem);
  }

  void CheckText(const toml::node& at, std::string_view text) {
    if (text.empty() || text.size() > kPolicyNameBytesMax || !IsVisible(text) ||
        Trimmed(text) != text) {
      Fail(at, Quoted(text) +
                   " is invalid; write 1 to 2048 bytes without control characters or surrounding "
                   "spaces");
    }
  }

  void CheckEntry(const toml::node& at, std::string_view key, std::string_view text) {
    CheckText(at, text);
    const bool exact = key == "identities" || key == "names";
    const std::string_view stem =
        !exact && text.ends_with('*') ? text.substr(0, text.size() - 1) : text;
    if (key == "serials") {
      if (NormalSerial(text).empty())
        Fail(
            at,
            Quoted(text) +
                " is not a serial number; copy the hexadecimal digits from `assentctl certs show`");
    } else if (stem.find('*') != std::string_view::npos) {
      Fail(at, Quoted(text) + (exact ? " has a wildcard; list each identity"
                                     : " has a * before its end; move it to the end"));
    } else if ((key == "write" || key == "read" || key == "resources") && !stem.empty() &&
               !IsResourceName(stem)) {
      Fail(at, Quoted(text) +
                   " is not a resource name; use one from `assentctl resource list` in each entry");
    }
  }

  std::vector<std::string> List(const toml::table& table, std::string_view key) {
    std::vector<std::string> texts;
    const toml::node* node = table.get(key);
    if (node == nullptr) return texts;
    const toml::array* list = node->as_array();
    if (list == nullptr || !(list->empty() || list->is_homogeneous(toml::node_type::string))) {
      Fail(*node,
           Concat({key, " is not a list of strings; for example ", key, R"( = ["a", "b"])"}));
      return texts;
    }
    for (const toml::node& entry : *list) {
      texts.push_back(entry.as_string()->get());
      CheckEntry(entry, key, texts.back());
    }
    return texts;
  }

  void CheckKeys(const toml::table& table, const std::string& section,
                 const std::vector<std::string_view>& known) {
    std::string keys;
    for (const std::string_view key : known) keys.append(keys.empty() ? "use " : ", ").append(key);
    for (const auto& [key, node] : table) {
      if (std::ranges::count(known, key.str()) > 0) continue;
      const std::string remedy = node.is_table()
                                     ? R"(quote a name that has dots, as in [service."a.b"])"
                                 : key == "mode" ? "move it above the first section"
                                                 : keys;
      Fail(node,
           Concat({"unknown key ", Quoted(key.str()), " in ", Visible(section), "; ", remedy}));
    }
  }

  void ReadRole(Role role, const toml::node& sections) {
    const std::string problem =
        Concat({"the section has no name; write [", NameOf(role), ".NAME]"});
    if (!sections.is_table()) return Fail(sections, problem);
    for (const auto& [name, section] : *sections.as_table()) {
      if (!section.is_table()) return Fail(section, problem);
      ReadPrincipal({.name = std::string(name.str()), .role = role}, *section.as_table());
    }
  }

  void ReadPrincipal(Principal principal, const toml::table& table) {
    const std::string& name = principal.name;
    CheckEntry(table, "identities", name);
    if (!names_.insert(name).second)
      Fail(table, Quoted(name) + " names two sections; give each name one role");
    CheckKeys(table, principal.Section(), KeysOf(principal.role));
    principal.write.all = List(table, "write");
    principal.read.all = List(table, "read");
    principal.read.all.insert(principal.read.all.end(), principal.write.all.begin(),
                              principal.write.all.end());
    principal.locks.all = List(table, "locks");
    for (std::string& prefix : principal.locks.all) {
      if (!prefix.ends_with('*')) prefix += '*';
    }
    principal.resources.all = List(table, "resources");
    principal.agent_ids.all =
        table.contains("agent_ids") ? List(table, "agent_ids") : std::vector{name};
    const size_t index = policy_.principals.size();
    for (const std::string& identity :
         table.contains("identities") ? List(table, "identities") : std::vector{name}) {
      const size_t first = policy_.identities.emplace(identity, index).first->second;
      if (first == index) continue;
      Fail(table, "identity " + Quoted(identity) + " is also in " +
                      policy_.principals[first].Section() + "; list it in one section");
    }
    policy_.principals.push_back(std::move(principal));
  }

  void ReadRevoked(const toml::node& node) {
    const toml::table* table = node.as_table();
    if (table == nullptr)
      return Fail(node, "revoked is not a section; write [revoked], followed by names or serials");
    CheckKeys(*table, "[revoked]", {"names", "serials"});
    for (const std::string& name : List(*table, "names")) policy_.revoked_names.insert(name);
    for (const std::string& serial : List(*table, "serials"))
      policy_.revoked_serials.insert(NormalSerial(serial));
  }

  const std::string& file_;
  Policy policy_;
  std::set<std::string> names_;
  Status status_;
  size_t line_ = 0;
};

}  // namespace

Result<Policy> ParsePolicy(std::string_view text, const std::string& file) {
  PolicyReader reader(file);
  if (text.size() > kPolicyBytesMax) {
    return reader.Fail(1, "the policy has " + std::to_string(text.size()) +
                              " bytes, and the limit is 256 KiB; use patterns, and remove the "
                              "serial numbers of expired certificates");
  }
  const TomlText plain = PlainToml(text);
  if (plain.line > 0) return reader.Fail(plain.line, plain.problem);
  size_t line = 1;
  size_t dots = 0;
  for (const char c : plain.text) {
    if (c == '.' && ++dots > kDotsPerLineMax)
      return reader.Fail(line, "the line has more than 256 dots; write one list entry per line");
    if (c != '\n') continue;
    ++line;
    dots = 0;
  }
  try {
    return reader.Read(toml::parse(plain.text));
  } catch (const toml::parse_error& error) {
    const bool repeated = error.description().find("redefine") != std::string_view::npos;
    return reader.Fail(
        error.source().begin.line,
        Concat(
            {"not valid TOML: ", Visible(error.description()),
             repeated
                 ? "; remove the duplicate"
                 : R"(; write sections as [service.shop], lists as write = ["a", "b"], and text in quotes)"}));
  }
}

}  // namespace assent::access
