#include "ctl/admin/resource_command.h"

#include <algorithm>
#include <vector>

#include "adapters/common/installation.h"
#include "adapters/common/kinds.h"
#include "base/visible.h"
#include "ctl/health/doctor_command.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"
#include "ctl/transactions/torn_command.h"
#include "outbox/store/schema.h"

namespace assent::ctl {
namespace {

std::string CatalogText(const v1::ListResourcesReply& reply) {
  std::vector<Cells> rows = {{"RESOURCE", "SERVER", "SERVED BY", "ABSENT AGENTS"}};
  std::string notes;
  for (const v1::ListedResource& one : reply.resources()) {
    std::string connected;
    std::string absent;
    for (const std::string& agent : one.agents()) {
      std::string& list =
          std::ranges::count(one.connected_agents(), agent) > 0 ? connected : absent;
      list += (list.empty() ? "" : ",") + agent;
    }
    rows.push_back({Visible(one.name()), OrDash(one.server()), OrDash(connected), OrDash(absent)});
    if (!connected.empty()) continue;
    notes += "no agent serves " + Visible(one.name()) +
             ": start one or, if the database is retired, run `assentctl resource remove`\n";
  }
  if (!reply.incomplete().empty()) notes += Visible(reply.incomplete()) + "\n";
  return Table(rows) + notes;
}

std::string CatalogJson(const v1::ListResourcesReply& reply) {
  Json resources = Json::array();
  for (const v1::ListedResource& one : reply.resources()) {
    resources.push_back({{"name", one.name()},
                         {"kind", one.kind()},
                         {"identity", one.identity()},
                         {"server", one.server()},
                         {"agents", StringArray(one.agents())},
                         {"connected_agents", StringArray(one.connected_agents())}});
  }
  return Dump({{"resources", std::move(resources)}, {"incomplete", reply.incomplete()}});
}

int FailCatalog(const Status& status, const Io& io) {
  if (status.code() != Code::kUnimplemented) return io.Fail(status);
  return io.Fail(
      FailedPrecondition("this coordinator is too old for this resource command: upgrade it"));
}

int ListCatalog(Connection& connection, const Io& io) {
  const auto reply = connection.ListResources();
  if (!reply.ok()) return FailCatalog(reply.status(), io);
  io.out << (io.json ? CatalogJson(*reply) : CatalogText(*reply));
  const bool unserved = std::ranges::any_of(reply->resources(), [](const v1::ListedResource& one) {
    return one.connected_agents().empty();
  });
  return unserved || !reply->incomplete().empty() ? kExitNeedsOperator : kExitOk;
}

}  // namespace

void DescribeResource(OptionSet& program, ResourceArguments& arguments) {
  OptionSet& resource =
      program.AddCommand("resource", "Manage the resource catalog, histories and agents' tables");
  resource.AddCommand("list", "List every resource and its agents, connected or not");
  OptionSet& remove =
      resource.AddCommand("remove", "Remove a retired database or agent from the catalog");
  remove.Add("agent", &arguments.agent, "Remove only this agent of the resource");
  remove.Add("force", &arguments.force, "Remove it even if transactions may still depend on it");
  OptionSet& confirm =
      resource.AddCommand("confirm", "Declare the catalog complete after a restore");
  OptionSet& init = resource.AddCommand(
      "init", "Create the table for `witness = true` now, or print the SQL to do so");
  init.Add("outbox", &arguments.parts.outbox, "Instead, install the outbox and assent_publish");
  init.Add("inbox", &arguments.parts.inbox, "Instead, install the inbox and assent_step");
  init.Add("upgrade", &arguments.parts.upgrade,
           "With --outbox: also upgrade an outbox of 0.4.0; its agents can then no longer deliver");
  init.Add("print", &arguments.print, "With --outbox or --inbox: only print the SQL");
  init.Add("agent_user", &arguments.agent_user,
           "With --print: add the grants for this database user of the agents")
      .ExternalName();
  OptionSet& script = resource.AddCommand(
      "script", "Print the SQL that installs the tables and roles; needs no coordinator");
  script.AddArgument("kind", &arguments.kind, "Database type").OneOf(adapters::KindNames());
  script.Add("outbox", &arguments.parts.outbox, "Also install the outbox and assent_publish");
  script.Add("inbox", &arguments.parts.inbox, "Also install the inbox and assent_step");
  script.Add("roles", &arguments.roles, "Prefix of the roles' names; default assent_RESOURCE");
  script.Add("server_privileges", &arguments.server_privileges,
             "Also grant the agent's privileges beyond the database, if it needs any");
  OptionSet& accept =
      resource.AddCommand("accept", "Let a refused server replace the resource's data");
  accept.Add("agent", &arguments.agent, "The agent of that server, if several are refused");
  OptionSet& torn = resource.AddCommand(
      "torn", "List the committed transactions that the database may have lost");
  OptionSet& clear =
      resource.AddCommand("clear", "Clear the finding of lost commits, and its list");
  for (OptionSet* command : {&remove, &init, &script, &accept, &torn, &clear})
    command->AddArgument("resource", &arguments.resource, "Resource name");
  for (OptionSet* command : {&remove, &confirm, &init, &accept, &clear})
    AddReason(*command, &arguments.reason);
}

int PrintScript(const ResourceArguments& arguments, const Io& io) {
  if (Status named = CheckResource(arguments.resource); !named.ok()) return io.Fail(named);
  const std::string& kind = arguments.kind;
  const auto roles = adapters::RolesWithPrefix(
      kind, arguments.roles.empty() ? "assent_" + arguments.resource : arguments.roles);
  if (!roles.ok())
    return io.Fail(
        InvalidArgument(roles.status().message() + "; give another prefix with --roles"));
  std::string sql = adapters::TablesAndRolesScript(kind, *roles);
  if (arguments.parts.inbox) sql += outbox::ScriptWithRoles(kind, outbox::Part::kInbox, *roles);
  if (arguments.parts.outbox) sql += outbox::ScriptWithRoles(kind, outbox::Part::kOutbox, *roles);
  if (arguments.server_privileges) sql += adapters::ServerPrivilegesScript(kind, *roles);
  io.out << (io.json ? Dump({{"sql", sql}}) : sql);
  return kExitOk;
}

int RunResource(std::string_view command, const ResourceArguments& arguments,
                Connection& connection, const Io& io) {
  const auto report = [&](const Status& status, const std::string& text) {
    return status.ok() ? io.Done(text) : FailCatalog(status, io);
  };
  if (command == "resource list") return ListCatalog(connection, io);
  if (command == "resource confirm")
    return report(connection.ConfirmResources(arguments.reason), "the catalog is confirmed");
  if (Status named = CheckResource(arguments.resource); !named.ok()) return io.Fail(named);
  if (command == "resource torn") return ListTorn(arguments.resource, connection, io);
  if (command == "resource accept") {
    v1::AcceptResourceRequest request;
    request.set_resource(arguments.resource);
    request.set_agent_id(arguments.agent);
    request.set_reason(arguments.reason);
    return report(connection.AcceptResource(request),
                  "accepted; `assentctl resource torn " + arguments.resource +
                      "` lists the commits that this server may lack");
  }
  if (command == "resource clear") {
    v1::ClearResourceRequest request;
    request.set_resource(arguments.resource);
    request.set_reason(arguments.reason);
    return report(connection.ClearResource(request),
                  "cleared the finding of " + arguments.resource);
  }
  if (command == "resource remove") {
    v1::RemoveResourceRequest request;
    request.set_resource(arguments.resource);
    request.set_agent_id(arguments.agent);
    request.set_force(arguments.force);
    request.set_reason(arguments.reason);
    const std::string agent =
        arguments.agent.empty() ? "" : "agent " + Visible(arguments.agent) + " of ";
    return report(connection.RemoveResource(request),
                  "removed " + agent + "resource " + arguments.resource);
  }
  if (arguments.parts.upgrade && !arguments.parts.outbox)
    return io.Fail(InvalidArgument("--upgrade needs --outbox"));
  if (arguments.parts.outbox || arguments.parts.inbox) {
    OutboxArguments install;
    install.resource = arguments.resource;
    install.parts = arguments.parts;
    install.agent_user = arguments.agent_user;
    install.reason = arguments.reason;
    return InstallSchema(install, arguments.print, connection, io);
  }
  if (arguments.print) return io.Fail(InvalidArgument("--print needs --outbox or --inbox"));
  const auto reply = connection.InitResource(arguments.resource, arguments.reason);
  if (!reply.ok()) return io.Fail(reply.status());
  return PrintExamination(*reply, {}, io);
}

}  // namespace assent::ctl
