#include "ctl/transactions/outbox_command.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "adapters/common/kinds.h"
#include "base/visible.h"
#include "ctl/output/json_text.h"
#include "ctl/output/render_outbox.h"
#include "ctl/output/table.h"
#include "outbox/store/schema.h"

namespace assent::ctl {
namespace {

using OutboxRequest = v1::ManageOutboxRequest;

struct OutboxVerb {
  std::string_view name;
  OutboxRequest::Action action;
  std::string_view summary;
  std::string_view done;
};

constexpr OutboxVerb kOutboxVerbs[] = {
    {"show", OutboxRequest::SHOW, "Show one message", ""},
    {"pause", OutboxRequest::PAUSE, "Stop delivering to a destination; publishing continues",
     "paused"},
    {"resume", OutboxRequest::RESUME, "Deliver to a paused destination again", "resumed"},
    {"retry", OutboxRequest::RETRY, "Retry the blocked keys of a destination now", "retrying"},
    {"release", OutboxRequest::RELEASE,
     "Send the held messages of a transaction that is not known to have committed everywhere",
     "released"},
    {"discard", OutboxRequest::DISCARD, "Delete one undelivered message", "discarded"},
    {"remove", OutboxRequest::REMOVE, "Refuse further messages for a retired destination",
     "removed"},
};

int FailOutbox(const Status& status, const Io& io) {
  return io.Fail(status.code() == Code::kUnimplemented
                     ? FailedPrecondition("this coordinator is too old for an outbox: upgrade it")
                     : status);
}

int ListOutbox(const OutboxArguments& arguments, Connection& connection, const Io& io) {
  if (arguments.blocked && arguments.destination.empty()) {
    return io.Fail(InvalidArgument("--blocked lists the messages of one destination: name it"));
  }
  v1::ListOutboxRequest request;
  request.set_resource(arguments.resource);
  request.set_destination(arguments.destination);
  request.set_blocked(arguments.blocked);
  request.set_limit(arguments.limit);
  const auto reply = connection.ListOutbox(request);
  if (!reply.ok()) return FailOutbox(reply.status(), io);
  io.out << (io.json ? OutboxJson(*reply) : OutboxText(*reply));
  const bool blocked = std::ranges::any_of(reply->destinations(), [](const auto& one) {
    return one.blocked_keys() > 0 || (!one.problem().empty() && one.messages() > 0);
  });
  return blocked ? kExitNeedsOperator : kExitOk;
}

Result<v1::OutboxReply> Manage(OutboxRequest::Action action, const OutboxArguments& arguments,
                               Connection& connection) {
  OutboxRequest request;
  request.set_resource(arguments.resource);
  request.set_action(action);
  request.set_destination(arguments.destination);
  request.set_id(arguments.id);
  request.set_gtrid(arguments.gtrid);
  request.set_payload(arguments.payload);
  request.set_reason(arguments.reason);
  return connection.ManageOutbox(request);
}

// An agent that notices a new outbox reconnects, which can lose the reply or cut off the next
// installation. The scripts are idempotent.
Status InstallPart(OutboxRequest::Action action, const OutboxArguments& arguments,
                   Connection& connection) {
  constexpr int kAttempts = 4;
  for (int attempt = 1;; ++attempt) {
    Status status = Manage(action, arguments, connection).status();
    if (status.code() != Code::kFailedPrecondition || attempt == kAttempts) return status;
    std::this_thread::sleep_for(std::chrono::seconds(attempt));
  }
}

// The agents register their destinations some time after the installation.
Status AwaitOutbox(const std::string& resource, Connection& connection) {
  v1::ListOutboxRequest request;
  request.set_resource(resource);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(45);
  while (true) {
    const auto reply = connection.ListOutbox(request);
    const std::string why = reply.ok() ? reply->unregistered() : reply.status().message();
    if (why.empty()) return Ok();
    if (std::chrono::steady_clock::now() >= deadline) {
      return FailedPrecondition("the outbox is installed, and the agent keeps trying to use it: " +
                                why);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

}  // namespace

void DescribeOutbox(OptionSet& program, OutboxArguments& arguments) {
  OptionSet& outbox =
      program.AddCommand("outbox", "Inspect and control the delivery of published messages");
  OptionSet& schema =
      outbox.AddCommand("schema", "Print the SQL that installs the outbox and the inbox");
  schema.AddArgument("kind", &arguments.kind, "Database type").OneOf(adapters::KindNames());
  schema.Add("outbox", &arguments.parts.outbox, "Only the outbox");
  schema.Add("inbox", &arguments.parts.inbox, "Only the inbox");
  schema
      .Add("agent_user", &arguments.agent_user,
           "Add the grants for this database user of the agents")
      .ExternalName();
  OptionSet& list = outbox.AddCommand(
      "list", "List the destinations of a resource, or the oldest messages of one");
  list.AddArgument("resource", &arguments.resource, "Resource name");
  list.AddArgument("destination", &arguments.destination, "Destination name").Optional();
  list.Add("blocked", &arguments.blocked,
           "Only messages that have failed, or wait for their transaction");
  list.Add("limit", &arguments.limit, "Number of messages").Between(1, 500);
  for (const OutboxVerb& verb : kOutboxVerbs) {
    OptionSet& command = outbox.AddCommand(std::string(verb.name), std::string(verb.summary));
    command.AddArgument("resource", &arguments.resource, "Resource name");
    if (verb.action == OutboxRequest::RELEASE) {
      command.AddArgument("gtrid", &arguments.gtrid, "Transaction id");
    } else {
      command.AddArgument("destination", &arguments.destination, "Destination name");
    }
    if (verb.action == OutboxRequest::SHOW || verb.action == OutboxRequest::DISCARD) {
      command.AddArgument("id", &arguments.id, "Message id, as `outbox list` shows it");
    }
    if (verb.action == OutboxRequest::SHOW)
      command.Add("payload", &arguments.payload, "Also show its payload and headers");
    AddReason(command, &arguments.reason);
  }
}

int PrintSchema(const OutboxArguments& arguments, const Io& io) {
  const bool both = !arguments.parts.outbox && !arguments.parts.inbox;
  std::string sql;
  for (const outbox::Part part : {outbox::Part::kInbox, outbox::Part::kOutbox}) {
    if (!both && !(part == outbox::Part::kInbox ? arguments.parts.inbox : arguments.parts.outbox))
      continue;
    sql += outbox::SchemaScript(arguments.kind, part);
    if (arguments.agent_user.empty()) continue;
    for (const std::string& grant : outbox::AgentGrants(arguments.kind, part, arguments.agent_user))
      sql += grant + ";\n";
  }
  if (arguments.agent_user.empty()) {
    io.err << "assentctl: note: if the agents use another database user than this script, add "
              "--agent-user USER for their grants\n";
  }
  io.out << (io.json ? Dump({{"sql", sql}}) : sql);
  return kExitOk;
}

int RunOutbox(std::string_view command, const OutboxArguments& arguments, Connection& connection,
              const Io& io) {
  if (Status named = CheckResource(arguments.resource); !named.ok()) return io.Fail(named);
  const auto* verb =
      std::ranges::find(kOutboxVerbs, command.substr(command.find(' ') + 1), &OutboxVerb::name);
  if (verb == std::end(kOutboxVerbs)) return ListOutbox(arguments, connection, io);
  const auto reply = Manage(verb->action, arguments, connection);
  if (!reply.ok()) return FailOutbox(reply.status(), io);
  if (verb->action == OutboxRequest::SHOW) {
    io.out << (io.json ? OutboxJson(*reply) : OutboxText(*reply));
    return kExitOk;
  }
  const std::string subject =
      verb->action == OutboxRequest::RETRY     ? Plural(reply->changed(), "key")
      : verb->action == OutboxRequest::RELEASE ? "the messages of " + arguments.gtrid
      : verb->action == OutboxRequest::DISCARD ? "message " + arguments.id
                                               : "destination " + arguments.destination;
  return io.Done(std::string(verb->done) + " " + Visible(subject));
}

int InstallSchema(OutboxArguments arguments, bool print, Connection& connection, const Io& io) {
  const auto catalog = connection.ListResources();
  if (!catalog.ok()) return FailOutbox(catalog.status(), io);
  for (const v1::ListedResource& one : catalog->resources()) {
    if (one.name() == arguments.resource) arguments.kind = one.kind();
  }
  if (print) {
    if (adapters::FindKind(arguments.kind) != nullptr) return PrintSchema(arguments, io);
    return io.Fail(NotFound("the kind of resource " + arguments.resource +
                            " is not known: use `assentctl outbox schema KIND`"));
  }
  if (Status status = Install(arguments.resource, arguments.parts, arguments.reason, connection);
      !status.ok()) {
    return FailOutbox(status, io);
  }
  const adapters::Kind* kind = adapters::FindKind(arguments.kind);
  if (kind != nullptr && kind->seal_needs_grant && arguments.parts.outbox) {
    io.err << "assentctl: warning: every user whose connections take part in distributed "
              "transactions now needs EXECUTE on the procedure assent_seal\n";
  }
  const SchemaParts& parts = arguments.parts;
  return io.Done(std::string("installed the ") +
                 (!parts.inbox   ? "outbox"
                  : parts.outbox ? "outbox and the inbox"
                                 : "inbox") +
                 " of resource " + arguments.resource);
}

Status Install(const std::string& resource, SchemaParts parts, const std::string& reason,
               Connection& connection) {
  OutboxArguments arguments;
  arguments.resource = resource;
  arguments.reason = reason;
  // The outbox is last: its agent then reconnects, and can't take a command for a moment.
  for (const bool inbox : {true, false}) {
    if (!(inbox ? parts.inbox : parts.outbox)) continue;
    Status status =
        InstallPart(inbox ? OutboxRequest::INSTALL_INBOX : OutboxRequest::INSTALL_OUTBOX, arguments,
                    connection);
    if (!status.ok()) return status;
  }
  return parts.outbox ? AwaitOutbox(resource, connection) : Ok();
}

}  // namespace assent::ctl
