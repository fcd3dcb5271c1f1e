// What an OptionSet holds, and the order in which its sources are read.
#include "base/config/options.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <iostream>
#include <numeric>

#include "base/check.h"
#include "base/read_file.h"
#include "base/visible.h"

namespace assent {
namespace {

constexpr int kExitBadConfig = 2;

// Problems quote what was typed, which may be a database URL in the wrong place.
void HideCredentials(std::string& problem) {
  const size_t password = std::min(problem.find("password="), problem.find("passwd="));
  if (password != std::string::npos) {
    const size_t begin = problem.find('=', password) + 1;
    const size_t quote = problem.rfind('"');
    problem.replace(begin, quote < begin ? std::string::npos : quote - begin, "***");
  }
  const size_t scheme = problem.find("://");
  const size_t at = problem.rfind('@');
  if (at == std::string::npos || scheme > at) return;
  if (problem.substr(scheme).starts_with("://USER:PASSWORD@")) return;  // The syntax, as a remedy.
  problem.replace(scheme + 3, at - scheme - 3, "***");
}

size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 0; i < a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i + 1;
    for (size_t j = 0; j < b.size(); ++j) {
      size_t above = row[j + 1];
      row[j + 1] = std::min({above + 1, row[j] + 1, diagonal + (a[i] == b[j] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row[b.size()];
}

}  // namespace

std::string_view Version() { return ASSENT_VERSION; }

Status ParseResult::status() const {
  if (problems.empty()) return Ok();
  std::string all;
  for (const std::string& problem : problems) all += (all.empty() ? "" : "\n") + problem;
  return InvalidArgument(all);
}

OptionSet::OptionSet(std::string program, std::string summary, ProgramKind kind)
    : program_(std::move(program)), summary_(std::move(summary)), kind_(kind) {}

Option& OptionSet::Add(std::string name, Option::Target target, std::string help) {
  ASSENT_CHECK(Find(name) == nullptr);
  for (const char* reserved : {"config", "check_config", "sample_config", "help", "version",
                               "man_page", "bash_completion"}) {
    ASSENT_CHECK(name != reserved);
  }
  return options_.emplace_back(std::move(name), target, std::move(help));
}

void OptionSet::AddCheck(std::function<std::vector<std::string>()> check) {
  checks_.push_back(std::move(check));
}

OptionSet& OptionSet::AddCommand(std::string name, std::string summary) {
  ASSENT_CHECK(kind_ == ProgramKind::kTool && arguments_.empty());
  auto command = std::make_unique<OptionSet>(program_ + " " + name, std::move(summary), kind_);
  command->name_ = std::move(name);
  command->parent_ = this;
  return *commands_.emplace_back(std::move(command));
}

Option& OptionSet::AddArgument(std::string name, Option::Target target, std::string help) {
  ASSENT_CHECK(kind_ == ProgramKind::kTool && commands_.empty());
  return arguments_.emplace_back(std::move(name), target, std::move(help)).Argument();
}

Option* OptionSet::Find(std::string_view name) {
  for (Option& option : options_) {
    if (option.name() == name) return &option;
  }
  return nullptr;
}

std::string OptionSet::Suggestion(std::string_view name, Spelling spelling) {
  size_t best = std::max<size_t>(2, name.size() / 3) + 1;  // Farther ones are no help.
  std::string nearest;
  std::function<void()> note;
  auto consider = [&](const std::string& known, std::string spelled, std::function<void()> tried) {
    const bool shortened = known.starts_with(std::string(name) + "_");
    size_t distance = shortened ? 1 : EditDistance(name, known);
    if (distance >= best) return;
    best = distance;
    nearest = std::move(spelled);
    note = std::move(tried);
  };
  for (OptionSet* set = this; set != nullptr; set = set->parent_) {
    for (Option& option : set->options_) {
      consider(option.name(), (option.*spelling)(), [&option] { option.set_tried(true); });
    }
  }
  for (Tables& tables : tables_) {
    consider(tables.name, "[[" + tables.name + "]]", [&tables] { tables.tried = true; });
  }
  if (note) note();
  if (!nearest.empty()) return "; did you mean " + nearest + "?";
  return kind_ == ProgramKind::kServer ? "; --sample-config lists all" : HelpHint();
}

std::string OptionSet::HelpHint() const { return "; see " + program_ + " --help"; }

bool OptionSet::NamesWhatWasTried(std::string_view problem) const {
  auto is_named = [problem](std::string_view name) {
    auto is_letter = [&](size_t at) {
      return at < problem.size() &&
             (std::isalnum(static_cast<unsigned char>(problem[at])) != 0 || problem[at] == '_');
    };
    for (size_t at = problem.find(name); at != std::string_view::npos;
         at = problem.find(name, at + 1)) {
      if ((at == 0 || !is_letter(at - 1)) && !is_letter(at + name.size())) return true;
    }
    return false;
  };
  return std::any_of(options_.begin(), options_.end(),
                     [&](const Option& o) { return o.tried() && is_named(o.name()); }) ||
         std::any_of(tables_.begin(), tables_.end(),
                     [&](const Tables& t) { return t.tried && is_named(t.name); });
}

void OptionSet::CheckAll(ParseResult* result) const {
  for (const Option& option : options_) {
    auto missing = option.Missing();
    if (!missing) continue;
    result->problems.push_back(*missing + ", " + option.FlagName() +
                               (kind_ == ProgramKind::kServer || option.from_environment()
                                    ? " or " + option.EnvironmentName()
                                    : ""));
  }
  for (const auto& check : checks_) {
    for (std::string& problem : check()) {
      if (!NamesWhatWasTried(problem)) result->problems.push_back(std::move(problem));
    }
  }
}

ParseResult OptionSet::Parse(const std::vector<std::string>& args,
                             const std::vector<std::string>& environment) {
  ParseResult result;
  for (Option& option : options_) option.set_tried(false);
  for (Tables& tables : tables_) tables.tried = false;
  Given given = ReadFlags(args, &result);
  if (result.exit_code) {  // --help helps also beside mistakes.
    result.problems.clear();
    return result;
  }
  for (const std::string& line : environment) {
    if (kind_ == ProgramKind::kServer && given.config.empty() &&
        line.starts_with("ASSENT_CONFIG=")) {
      given.config = WithoutLineEnd(line.substr(14));
    }
  }
  // A file that can't be read hides everything that would have been said about its content.
  bool unreadable = false;
  if (!given.config.empty()) unreadable = !ReadFile(given.config, &result);
  ReadEnvironment(environment, &result);
  for (const auto& [option, value] : given.values) {
    if (auto problem = option->Assign(value.texts)) {
      result.problems.push_back(value.where + ": " + *problem);
    }
  }
  for (OptionSet* set = given.command; set != nullptr && !unreadable; set = set->parent_) {
    set->CheckAll(&result);
  }
  for (std::string& problem : result.problems) HideCredentials(problem);
  if (!result.problems.empty()) {
    result.exit_code = kExitBadConfig;
  } else if (given.check_config) {
    result.output = program_ + ": the configuration is valid\n";
    result.exit_code = 0;
  }
  return result;
}

std::optional<int> OptionSet::ParseMain(int argc, char** argv, std::string* command) {
  std::vector<std::string> environment;
  for (char** line = environ; *line != nullptr; ++line) environment.emplace_back(*line);
  ParseResult result = Parse(std::vector<std::string>(argv + 1, argv + argc), environment);
  std::cout << result.output << std::flush;
  for (const std::string& problem : result.problems) {
    std::cerr << program_ << ": " << Visible(problem) << "\n";
  }
  if (command != nullptr) *command = std::move(result.command);
  return result.exit_code;
}

}  // namespace assent
