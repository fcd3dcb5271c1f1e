// Program options. One definition drives the TOML file, flags, environment, --help and the sample
// config, so that they cannot drift apart.
//
// Names are flat: `data_dir` in the file is `--data-dir` on the command line and `ASSENT_DATA_DIR`
// in the environment. Flags override the environment, which overrides the file. Tables such as
// `[[resource]]` exist only in the file.
//
//   OptionSet set("assentd", "coordinator node of Assent");
//   set.Add("data_dir", &o.data_dir, "Directory of the log.").Required("/var/lib/assent");
//   set.Add("prepare_timeout_ms", &o.prepare_timeout, "Timeout for votes.").Between(10, 600'000);
//   if (std::optional<int> exit_code = set.ParseMain(argc, argv)) return *exit_code;
//
// Servers also have --config FILE (ASSENT_CONFIG), --check-config and --sample-config; tools may
// have commands and arguments instead. All have --help, --version, --man-page and
// --bash-completion. Not thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/config/option.h"
#include "base/config/schema.h"
#include "base/status.h"

namespace assent {

struct ParseResult {
  // One sentence each, prefixed with its location ("/etc/assentd.toml:12: ...", "flag --port:
  // ..."). Problems that only follow from another one are omitted.
  std::vector<std::string> problems;
  // Set if the program must exit: 0 after --help and the like, 2 if there are problems.
  std::optional<int> exit_code;
  std::string output;   // For standard output.
  std::string command;  // A tool's command, such as "member add".

  // OK, or INVALID_ARGUMENT with one problem per line.
  Status status() const;
};

class OptionSet {
 public:
  // `summary` is a phrase: "coordinator node of Assent".
  OptionSet(std::string program, std::string summary, ProgramKind kind = ProgramKind::kServer);

  // `*target` holds the default now and the effective value after parsing, and must outlive this
  // object. Names of durations end in _ms, names of paths in _dir or _file. The returned reference
  // is valid as long as this object.
  Option& Add(std::string name, Option::Target target, std::string help);

  // Adds an array of tables, `[[name]]` in the file. Each table becomes one element of `*rows`;
  // `describe(row, set)` calls set.Add() for its fields.
  template <typename T>
  void AddTables(const std::string& name, std::vector<T>* rows, std::string help,
                 const std::function<void(T&, OptionSet&)>& describe) {
    auto schema_of = [name, describe](T& row) {
      OptionSet fields(name, "");
      describe(row, fields);
      return fields.schema_;
    };
    auto sample = std::make_shared<T>();
    schema_->tables.push_back({.name = name,
                               .help = std::move(help),
                               .resize = [rows](size_t count) { rows->resize(count); },
                               .describe_row = [=](size_t i) { return schema_of((*rows)[i]); },
                               .sample_row = sample,
                               .sample = schema_of(*sample)});
  }

  // Adds a check that runs after all sources are read and returns its problems. A problem that
  // names a rejected option is dropped, since it would describe the default, not the user's input.
  void AddCheck(std::function<std::vector<std::string>()> check);

  // Tools: adds a command, which may have commands of its own. The user must give one. The flags of
  // this object may precede or follow it.
  OptionSet& AddCommand(std::string name, std::string summary);
  // Tools: adds the next positional argument, required unless Option::Optional(). A list must be
  // last, and takes all remaining arguments.
  Option& AddArgument(std::string name, Option::Target target, std::string help);
  // The last paragraph of --help.
  void AddFooter(std::string text) { schema_->footer = std::move(text); }

  // Reads all sources. `args` excludes the program name; `environment` holds "NAME=value".
  ParseResult Parse(const std::vector<std::string>& args,
                    const std::vector<std::string>& environment);
  // Parse with the arguments and environment of this process.
  ParseResult ParseProcess(int argc, char** argv);
  // Also prints the output or problems. Returns an exit code if main must return.
  std::optional<int> ParseMain(int argc, char** argv, std::string* command = nullptr);

  // Name and TOML value of each option after Parse, with secrets masked. Table fields are named
  // `resource[0].host`.
  std::vector<std::pair<std::string, std::string>> Effective() const;
  const OptionSchema& schema() const { return *schema_; }

 private:
  std::shared_ptr<OptionSchema> schema_ = std::make_shared<OptionSchema>();
  std::vector<std::unique_ptr<OptionSet>> commands_;
};

}  // namespace assent
