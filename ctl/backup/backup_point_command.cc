#include "ctl/backup/backup_point_command.h"

#include <vector>

#include "base/visible.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

std::string ToText(const v1::BackupPointReply& reply) {
  std::vector<Cells> rows = {{"RESOURCE", "SERVER", "POSITION"}};
  for (const v1::DatabasePosition& one : reply.positions()) {
    rows.push_back({Visible(one.resource()), OrDash(one.server()), Visible(one.position())});
  }
  std::string text = Table(rows);
  for (const v1::UnaskedResource& one : reply.unasked()) {
    text += Visible(one.resource()) +
            " is missing from the backup point: " + Visible(one.reason()) + "\n";
  }
  return text + "\ncommits were delayed " + Duration(reply.held_ms()) + "\n";
}

std::string ToJson(const std::string& name, const v1::BackupPointReply& reply) {
  Json positions = Json::array();
  for (const v1::DatabasePosition& one : reply.positions()) {
    positions.push_back({{"resource", one.resource()},
                         {"kind", one.kind()},
                         {"server", one.server()},
                         {"position", one.position()}});
  }
  return Dump({{"name", name},
               {"held_ms", reply.held_ms()},
               {"positions", std::move(positions)},
               {"unasked", UnaskedArray(reply.unasked())}});
}

}  // namespace

void DescribeBackupPoint(OptionSet& program, BackupPointArguments& arguments) {
  OptionSet& command = program.AddCommand(
      "backup-point", "Record a consistent restore point: one log position for each database");
  command.AddArgument("name", &arguments.name,
                      "Name for the audit log, such as nightly-2026-12-24");
  AddReason(command, &arguments.reason);
}

int RunBackupPoint(const BackupPointArguments& arguments, Connection& connection, const Io& io) {
  v1::BackupPointRequest request;
  request.set_name(arguments.name);
  request.set_reason(arguments.reason);
  auto reply = connection.BackupPoint(request);
  if (!reply.ok()) return io.Fail(reply.status());
  io.out << (io.json ? ToJson(arguments.name, *reply) : ToText(*reply));
  return reply->unasked().empty() ? kExitOk : kExitNeedsOperator;
}

}  // namespace assent::ctl
