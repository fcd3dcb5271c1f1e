// Options of a program: one description drives the TOML file, the flags, the environment, --help
// and the sample config, so that they cannot drift apart.
//
// Names are flat: `data_dir` in the file is `--data-dir` on the command line and `ASSENT_DATA_DIR`
// in the environment. A flag beats the environment, which beats the file, which beats the default.
// Tables such as `[[resource]]` exist in the file only.
//
//   struct Options { std::string data_dir; std::chrono::milliseconds prepare_timeout{5000}; };
//   Options o;
//   OptionSet set("assentd", "coordinator node of Assent");
//   set.Add("data_dir", &o.data_dir, "Where the log lives.").Required("/var/lib/assent");
//   set.Add("prepare_timeout_ms", &o.prepare_timeout, "How long ...").Between(10, 600'000);
//   if (std::optional<int> exit_code = set.ParseMain(argc, argv)) return *exit_code;
//
// Servers also have --config FILE (ASSENT_CONFIG), --check-config and --sample-config; tools, which
// people and scripts run by hand, may have commands and arguments instead. All have --help,
// --version, --man-page and --bash-completion. Not thread-safe; used once, at start.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/config/option.h"
#include "base/status.h"

namespace assent {

// The version of this build, for example "0.1.0".
std::string_view Version();

// What came of parsing.
struct ParseResult {
  // Every problem found, one sentence each, beginning with where it stands
  // ("/etc/assentd.toml:12: ...", "flag --port: ..."). None that only follows from another.
  std::vector<std::string> problems;
  // Set when the program must end now: 0 after --help and the like, 2 when there are problems.
  std::optional<int> exit_code;
  // For standard output (--help and the like).
  std::string output;
  // The command that was given to a tool, "list" or "member add"; empty if it has none.
  std::string command;

  // OK, or INVALID_ARGUMENT with all problems, one a line.
  Status status() const;
};

enum class ProgramKind {
  kServer,
  // Has no config file, and reads of the environment only what Option::FromEnvironment() says; an
  // empty variable is as good as none. Lists may be written with commas, or value after value.
  kTool,
};

class OptionSet {
 public:
  // `summary` is a phrase: "coordinator node of Assent".
  OptionSet(std::string program, std::string summary, ProgramKind kind = ProgramKind::kServer);

  // Adds an option; `*target` holds the default now, the effective value after parsing, and must
  // outlive this object. `help` says what it is for and why one would change it. Durations have
  // names that end in _ms, paths such that end in _dir or _file. The reference is good for the life
  // of this object.
  Option& Add(std::string name, Option::Target target, std::string help);

  // Adds an array of tables, `[[name]]` in the file. Each table appends one T to `*rows`, described
  // by `describe(row, set)`, which calls set.Add() for the fields of `row`.
  template <typename T>
  void AddTables(std::string name, std::vector<T>* rows, std::string help,
                 std::function<void(T&, OptionSet&)> describe) {
    auto sample = std::make_shared<T>();  // Shared, as std::function must be copyable.
    tables_.push_back({std::move(name),
                       std::move(help),
                       [rows](size_t count) { rows->resize(count); },
                       [rows, describe](size_t i, OptionSet& set) { describe((*rows)[i], set); },
                       [sample, describe](OptionSet& set) { describe(*sample, set); },
                       {},
                       false});
  }

  // A check of the options together, run after all sources are read. Returns its problems, or
  // nothing. Those that name an option whose own value was refused are not reported: it stands at
  // its default, and nobody gave that.
  void AddCheck(std::function<std::vector<std::string>()> check);

  // Of a tool: a command, described by what is added to the answer; it may have commands of its
  // own. One must be given. The flags of this object may stand before and behind it.
  OptionSet& AddCommand(std::string name, std::string summary);
  // Of a tool or command: what is given without a flag, in the order of these calls. It must be
  // given unless Option::Optional() is said. A list comes last, and takes all that follows.
  Option& AddArgument(std::string name, Option::Target target, std::string help);
  // Ends --help.
  void AddFooter(std::string text) { footer_ = std::move(text); }

  // Reads all sources. `args` is without the program's name; `environment` holds "NAME=value".
  ParseResult Parse(const std::vector<std::string>& args,
                    const std::vector<std::string>& environment);
  // Parse with the process's environment; prints output or problems. An exit code if main must
  // return now.
  std::optional<int> ParseMain(int argc, char** argv, std::string* command = nullptr);

  // The options in force after Parse: name and TOML text, secrets masked, for the log at start.
  // Fields of tables are named `resource[0].host`.
  std::vector<std::pair<std::string, std::string>> Effective() const;
  // A TOML file in which every key stands commented out at its default, with unit and reason.
  std::string SampleConfig() const;
  std::string HelpText() const;
  // What --help says of the program and all its commands, as man reads it.
  std::string ManPage() const;
  // A script with which bash completes commands, flags, and the words and paths behind them.
  std::string BashCompletion() const;

 private:
  struct Tables {
    std::string name;
    std::string help;
    std::function<void(size_t count)> resize;
    std::function<void(size_t i, OptionSet&)> describe;
    std::function<void(OptionSet&)> describe_sample;
    std::vector<std::unique_ptr<OptionSet>> rows;
    bool tried = false;  // As Option::set_tried().
  };
  // What the command line says.
  struct Given {
    struct Value {
      std::string where;  // "flag --port", "argument ID".
      std::vector<std::string> texts;
    };
    std::map<Option*, Value> values;
    std::string config;
    bool check_config = false;
    OptionSet* command = nullptr;  // The innermost; without commands the program itself.
  };
  class CommandLine;  // Of options_flags.cc.
  struct FileReader;  // Only options_file.cc knows TOML.

  Option* Find(std::string_view name);
  using Spelling = std::string (Option::*)() const;
  // "; did you mean x?" for the nearest name, spelt as it would stand there. That option is not
  // reported as missing then.
  std::string Suggestion(std::string_view name, Spelling spelling);
  Given ReadFlags(const std::vector<std::string>& args, ParseResult* result);
  // False: it can't be read, or is no TOML.
  bool ReadFile(const std::string& path, ParseResult* result);
  void ReadEnvironment(const std::vector<std::string>& environment, ParseResult* result);
  // What is missing, and what AddCheck's checks say.
  void CheckAll(ParseResult* result) const;
  bool NamesWhatWasTried(std::string_view problem) const;
  // Where --help stands that says more.
  std::string HelpHint() const;
  void AppendSample(std::string* text) const;
  std::string ToolHelp() const;
  // Behind the name: "COMMAND", "ID [PEER_ADDRESS]".
  std::string ArgumentsInUsage() const;
  // Constraint, default and variable of an option, as --help tells them: whole sentences.
  std::string About(const Option& option) const;
  void AppendManual(std::string* out) const;
  // Every command below this one, itself included.
  void CollectCommands(std::vector<const OptionSet*>* all) const;

  std::string program_;  // "assentctl"; of a command "assentctl member add".
  std::string name_;     // Of a command: "add".
  std::string summary_;
  std::string footer_;
  ProgramKind kind_;
  OptionSet* parent_ = nullptr;  // Of a command.
  std::deque<Option> options_;   // Keeps references good.
  std::deque<Option> arguments_;
  std::vector<std::unique_ptr<OptionSet>> commands_;
  std::vector<Tables> tables_;
  std::vector<std::function<std::vector<std::string>()>> checks_;
};

}  // namespace assent
