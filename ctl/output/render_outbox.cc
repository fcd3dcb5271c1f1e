#include "ctl/output/render_outbox.h"

#include <absl/strings/escaping.h>

#include <vector>

#include "base/visible.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

std::string OutboxDestinationsText(const v1::OutboxReply& reply) {
  std::vector<Cells> rows = {
      {"DESTINATION", "STATE", "MESSAGES", "OLDEST", "BLOCKED KEYS", "DEAD LETTERS", "PROBLEM"}};
  for (const v1::OutboxDestination& one : reply.destinations()) {
    const bool capped = one.messages() >= 100'000;
    rows.push_back({Visible(one.name()), one.paused() ? "paused" : "active",
                    std::to_string(one.messages()) + (capped ? "+" : ""),
                    one.messages() == 0 ? "-" : Duration(one.oldest_age_ms()),
                    std::to_string(one.blocked_keys()), std::to_string(one.dead_letters()),
                    OrDash(one.problem())});
  }
  return Table(rows);
}

std::string OutboxMessagesText(const v1::OutboxReply& reply) {
  std::vector<Cells> rows = {{"ID", "KEY", "KIND", "BYTES", "AGE", "FAILURES", "WAITS FOR"}};
  std::string contents;
  for (const v1::OutboxMessage& one : reply.messages()) {
    const std::string kind = (one.dead() ? "dead " : "") +
                             (one.tombstone() ? "tombstone" : one.operation()) +
                             (one.action().empty() ? "" : " " + one.action()) +
                             (one.has_route() ? " to " + one.route() : "");
    rows.push_back(
        {Visible(one.id()), OrDash(one.key()), Visible(kind), std::to_string(one.payload_bytes()),
         Duration(one.age_ms()), std::to_string(one.failures()),
         OrDash(one.sealed_by().empty() ? one.blocked_by() : "transaction " + one.sealed_by())});
    for (const std::string& header : one.headers()) contents += "header: " + Visible(header) + "\n";
    if (one.has_payload()) contents += "payload: " + Visible(one.payload()) + "\n";
    if (one.has_response()) contents += "response: " + Visible(one.response()) + "\n";
  }
  return Table(rows) + contents;
}

}  // namespace

std::string OutboxText(const v1::OutboxReply& reply) {
  const std::string messages = reply.messages().empty() ? "" : OutboxMessagesText(reply);
  const std::string note = reply.unregistered().empty() ? "" : Visible(reply.unregistered()) + "\n";
  if (reply.destinations().empty()) {
    if (!note.empty()) return note;
    return messages.empty() ? "no destination is registered: add a [[destination]] to the agent\n"
                            : messages;
  }
  return OutboxDestinationsText(reply) + (messages.empty() ? "" : "\n" + messages) + note;
}

std::string OutboxJson(const v1::OutboxReply& reply) {
  Json destinations = Json::array();
  for (const v1::OutboxDestination& one : reply.destinations()) {
    destinations.push_back({{"name", one.name()},
                            {"paused", one.paused()},
                            {"messages", one.messages()},
                            {"oldest_age_ms", one.oldest_age_ms()},
                            {"blocked_keys", one.blocked_keys()},
                            {"dead_letters", one.dead_letters()},
                            {"problem", one.problem()}});
  }
  Json messages = Json::array();
  for (const v1::OutboxMessage& one : reply.messages()) {
    Json message = {{"id", one.id()},
                    {"key", one.has_key() ? Json(one.key()) : Json()},
                    {"operation", one.operation()},
                    {"action", one.action()},
                    {"payload_bytes", one.payload_bytes()},
                    {"age_ms", one.age_ms()},
                    {"sealed_by", one.sealed_by()},
                    {"failures", one.failures()},
                    {"blocked_by", one.blocked_by()},
                    {"route", one.has_route() ? Json(one.route()) : Json()},
                    {"tombstone", one.tombstone()},
                    {"dead", one.dead()}};
    if (one.has_response()) message["response"] = Visible(one.response());
    if (one.has_payload()) {
      message["headers"] = StringArray(one.headers());
      message["payload_base64"] = absl::Base64Escape(one.payload());
    }
    messages.push_back(std::move(message));
  }
  return Dump({{"destinations", std::move(destinations)},
               {"messages", std::move(messages)},
               {"unregistered", reply.unregistered()}});
}

}  // namespace assent::ctl
