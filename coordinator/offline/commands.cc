#include "coordinator/offline/commands.h"

#include <sys/stat.h>

#include <iostream>
#include <string>

#include "base/config/options.h"
#include "base/log/log.h"
#include "coordinator/offline/offline_backup.h"
#include "coordinator/offline/report.h"
#include "coordinator/offline/stopped_node.h"

namespace assent::coordinator {
namespace {

// As assentctl's.
constexpr int kExitFailed = 1;
constexpr int kExitDamaged = 3;

struct OfflineArguments {
  std::string data_dir;
  bool json = false;
  OfflineBackupOptions backup;
};

void DescribeOfflineCommands(OptionSet& program, OfflineArguments& arguments) {
  OptionSet& inspect =
      program.AddCommand("inspect", "Show the contents of a stopped node's data directory");
  OptionSet& backup = program.AddCommand(
      "backup", "Create a backup for --restore from a stopped node's data directory");
  for (OptionSet* command : {&inspect, &backup}) {
    command->AddArgument("data_dir", &arguments.data_dir, "Data directory; not modified").Path();
    command->Add("json", &arguments.json, "Print JSON");
  }
  inspect.AddFooter("Exit code 3: the log is damaged, and only its intact part is shown.");
  backup.AddArgument("file", &arguments.backup.file, "The file to write").Path();
  backup.Add("force", &arguments.backup.force, "Replace the file if it exists");
  backup.Add("allow_damage", &arguments.backup.allow_damage,
             "If the log is damaged, back up the entries before the damage");
}

int FailOffline(const Status& why) {
  std::cerr << "assentd: " << why.message() << "\n";
  return kExitFailed;
}

}  // namespace

std::optional<int> RunOfflineCommand(int argc, char** argv) {
  const std::string command = argc > 1 ? argv[1] : "";
  if (command != "inspect" && command != "backup") return std::nullopt;
  OfflineArguments arguments;
  OptionSet program("assentd", "commands for a stopped node", ProgramKind::kTool);
  DescribeOfflineCommands(program, arguments);
  if (const std::optional<int> exit_code = program.ParseMain(argc, argv)) return exit_code;

  SetLogLevel(LogLevel::kError);  // Log recovery would announce repairs that stay in memory.
  const Result<StoppedNode> node = ReadStoppedNode(arguments.data_dir);
  if (!node.ok()) return FailOffline(node.status());
  if (command == "backup") {
    ::umask(S_IRWXG | S_IRWXO);  // A backup holds idempotency keys.
    if (Status s = WriteOfflineBackup(*node, arguments.backup); !s.ok()) return FailOffline(s);
  }
  const auto report = arguments.json ? NodeReportJson : NodeReportText;
  if (!(std::cout << report(*node, arguments.backup.file) << std::flush)) {
    return FailOffline(Unavailable("cannot write the report to standard output"));
  }
  return command == "inspect" && !node->Damage().empty() ? kExitDamaged : 0;
}

}  // namespace assent::coordinator
