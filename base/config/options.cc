#include "base/config/options.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <unistd.h>
#include <algorithm>
#include <iostream>
#include "base/check.h"
#include "base/config/options_environment.h"
#include "base/config/options_file.h"
#include "base/config/options_flags.h"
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

bool ContainsWord(std::string_view text, std::string_view word) {
  auto is_letter = [text](size_t at) {
    return at < text.size() &&
           (absl::ascii_isalnum(static_cast<unsigned char>(text[at])) || text[at] == '_');
  };
  for (size_t at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    if ((at == 0 || !is_letter(at - 1)) && !is_letter(at + word.size())) return true;
  }
  return false;
}

bool NamesRejectedOption(const OptionSchema& schema, std::string_view problem) {
  for (const Option& option : schema.options) {
    if (option.rejected() && ContainsWord(problem, option.name())) return true;
  }
  return std::ranges::any_of(schema.tables, [problem](const OptionSchema::Tables& tables) {
    return tables.rejected && ContainsWord(problem, tables.name);
  });
}

void RunChecks(const OptionSchema& schema, std::vector<std::string>* problems) {
  for (const Option& option : schema.options) {
    const auto missing = option.Missing();
    if (!missing) continue;
    const bool has_variable = !schema.is_tool() || option.from_environment();
    problems->push_back(*missing + ", " + option.FlagName() +
                        (has_variable ? " or " + option.EnvironmentName() : ""));
  }
  for (const auto& check : schema.checks) {
    for (std::string& problem : check()) {
      if (!NamesRejectedOption(schema, problem)) problems->push_back(std::move(problem));
    }
  }
}

}  // namespace

Status ParseResult::status() const {
  return problems.empty() ? Ok() : InvalidArgument(absl::StrJoin(problems, "\n"));
}

OptionSet::OptionSet(std::string program, std::string summary, ProgramKind kind) {
  schema_->program = std::move(program);
  schema_->summary = std::move(summary);
  schema_->kind = kind;
}

Option& OptionSet::Add(std::string name, Option::Target target, std::string help) {
  ASSENT_CHECK(schema_->Find(name) == nullptr);
  for (const char* reserved : {"config", "check_config", "sample_config", "help", "version",
                               "man_page", "bash_completion"}) {
    ASSENT_CHECK(name != reserved);
  }
  return schema_->options.emplace_back(std::move(name), target, std::move(help));
}

void OptionSet::AddCheck(std::function<std::vector<std::string>()> check) {
  schema_->checks.push_back(std::move(check));
}

OptionSet& OptionSet::AddCommand(std::string name, std::string summary) {
  ASSENT_CHECK(schema_->is_tool() && schema_->arguments.empty());
  auto command =
      std::make_unique<OptionSet>(schema_->program + " " + name, std::move(summary), schema_->kind);
  command->schema_->name = std::move(name);
  command->schema_->parent = schema_.get();
  schema_->commands.push_back(command->schema_.get());
  return *commands_.emplace_back(std::move(command));
}

Option& OptionSet::AddArgument(std::string name, Option::Target target, std::string help) {
  ASSENT_CHECK(schema_->is_tool() && commands_.empty());
  return schema_->arguments.emplace_back(std::move(name), target, std::move(help)).Argument();
}

ParseResult OptionSet::Parse(const std::vector<std::string>& args,
                             const std::vector<std::string>& environment) {
  for (Option& option : schema_->options) option.set_rejected(false);
  for (OptionSchema::Tables& tables : schema_->tables) tables.rejected = false;
  ParseResult result;
  ParsedFlags flags = ReadFlags(*schema_, args, &result.problems);
  result.command = flags.command_name;
  if (!flags.output.empty()) {  // --help works even if other flags are invalid.
    return {.problems = {}, .exit_code = 0, .output = flags.output, .command = result.command};
  }
  for (const std::string& line : environment) {
    if (!schema_->is_tool() && flags.config.empty() && line.starts_with("ASSENT_CONFIG=")) {
      flags.config = WithoutLineEnd(line.substr(14));
    }
  }
  // If the file is unreadable, the checks would only report its absent content.
  const bool readable =
      flags.config.empty() || ReadConfigFile(*schema_, flags.config, &result.problems);
  ReadEnvironment(*schema_, environment, &result.problems);
  for (const auto& [option, value] : flags.values) {
    if (auto problem = option->Assign(value.texts)) {
      result.problems.push_back(value.where + ": " + *problem);
    }
  }
  for (const OptionSchema* at = flags.command; at != nullptr && readable; at = at->parent) {
    RunChecks(*at, &result.problems);
  }
  for (std::string& problem : result.problems) HideCredentials(problem);
  if (!result.problems.empty()) {
    result.exit_code = kExitBadConfig;
  } else if (flags.check_config) {
    result.output = schema_->program + ": the configuration is valid\n";
    result.exit_code = 0;
  }
  return result;
}

ParseResult OptionSet::ParseProcess(int argc, char** argv) {
  std::vector<std::string> environment;
  for (char** line = environ; *line != nullptr; ++line) environment.emplace_back(*line);
  return Parse(std::vector<std::string>(argv + 1, argv + argc), environment);
}

std::optional<int> OptionSet::ParseMain(int argc, char** argv, std::string* command) {
  ParseResult result = ParseProcess(argc, argv);
  std::cout << result.output << std::flush;
  for (const std::string& problem : result.problems) {
    std::cerr << schema_->program << ": " << Visible(problem) << "\n";
  }
  if (command != nullptr) *command = std::move(result.command);
  return result.exit_code;
}

std::vector<std::pair<std::string, std::string>> OptionSet::Effective() const {
  std::vector<std::pair<std::string, std::string>> out;
  for (const Option& option : schema_->options) out.emplace_back(option.name(), option.ShownText());
  for (const OptionSchema::Tables& tables : schema_->tables) {
    for (size_t i = 0; i < tables.rows.size(); ++i) {
      const std::string prefix = tables.name + "[" + std::to_string(i) + "].";
      for (const Option& field : tables.rows[i]->options) {
        out.emplace_back(prefix + field.name(), field.ShownText());
      }
    }
  }
  return out;
}

}  // namespace assent
