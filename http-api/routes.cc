#include "http-api/routes.h"

#include <optional>
#include <string_view>

#include "base/check.h"
#include "base/http/message.h"
#include "http-api/json.h"

namespace assent::http_api {
namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

std::vector<std::string_view> Parts(std::string_view path) {
  std::vector<std::string_view> parts;
  while (true) {
    const size_t slash = path.find('/');
    parts.push_back(path.substr(0, slash));
    if (slash == std::string_view::npos) return parts;
    path.remove_prefix(slash + 1);
  }
}

// The name in "{gid}"; empty for a part that stands for itself.
std::string FieldName(std::string_view part) {
  if (!part.starts_with('{') || !part.ends_with('}')) return {};
  return std::string(part.substr(1, part.size() - 2));
}

bool Fits(const Call& call, const std::vector<std::string_view>& path) {
  const std::vector<std::string_view> parts = Parts(call.route.path);
  if (parts.size() != path.size()) return false;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (FieldName(parts[i]).empty() ? parts[i] != http::PercentDecode(path[i]) : path[i].empty())
      return false;
  }
  return true;
}

std::unique_ptr<Message> NewRequest(const Call& call) {
  const auto* factory = google::protobuf::MessageFactory::generated_factory();
  const Message* prototype = const_cast<google::protobuf::MessageFactory*>(factory)->GetPrototype(
      call.method->input_type());
  return std::unique_ptr<Message>(prototype->New());
}

}  // namespace

std::vector<const FieldDescriptor*> Call::PathFields() const {
  std::vector<const FieldDescriptor*> fields;
  for (const std::string_view part : Parts(route.path)) {
    const std::string name = FieldName(part);
    if (!name.empty()) fields.push_back(method->input_type()->FindFieldByName(name));
  }
  return fields;
}

Routes::Routes(const std::vector<Route>& routes) {
  for (const Route& route : routes) {
    Call call{route, DescriptorPool::generated_pool()->FindMethodByName(route.call)};
    ASSENT_CHECK(call.method != nullptr);
    for (const FieldDescriptor* field : call.PathFields()) ASSENT_CHECK(field != nullptr);
    calls_.push_back(std::move(call));
  }
}

std::variant<Routes::Match, Problem> Routes::Find(const std::string& method,
                                                  const std::string& path) const {
  const std::vector<std::string_view> parts = Parts(path);
  const std::string allowed = Allowed(path);
  if (allowed.empty()) {
    return ProblemOf(404, NotFound("there is no " + http::Excerpt(path) +
                                   " here: GET /v1/openapi.json lists what there is"));
  }
  for (const Call& call : calls_) {
    if (call.route.method != (method == "HEAD" ? "GET" : method) || !Fits(call, parts)) continue;
    Match match{&call, NewRequest(call)};
    const std::vector<std::string_view> names = Parts(call.route.path);
    for (size_t i = 0; i < names.size(); ++i) {
      const std::string name = FieldName(names[i]);
      if (name.empty()) continue;
      const FieldDescriptor& field = *call.method->input_type()->FindFieldByName(name);
      if (Status set = SetField(http::PercentDecode(parts[i]), field, match.request.get());
          !set.ok()) {
        return ProblemOf(400, set);
      }
    }
    return match;
  }
  return ProblemOf(405, Unimplemented(http::Excerpt(path) + " takes no " + http::Excerpt(method) +
                                      ": use " + allowed));
}

std::string Routes::Allowed(const std::string& path) const {
  const std::vector<std::string_view> parts = Parts(path);
  std::string allowed;
  for (const Call& call : calls_) {
    if (Fits(call, parts)) allowed += (allowed.empty() ? "" : ", ") + call.route.method;
  }
  return allowed;
}

}  // namespace assent::http_api
