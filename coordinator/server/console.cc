#include "coordinator/server/console.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>

#include "assent/v1/admin_service.pb.h"
#include "assent/v1/transaction_service.pb.h"
#include "base/check.h"
#include "base/mutex.h"
#include "coordinator/server/console_files.h"
#include "http-api/forward.h"
#include "http-api/json.h"

namespace assent::coordinator {
namespace {

// Whoever looks at the page shall see within two seconds that a leader is gone.
constexpr std::chrono::milliseconds kAnswerMax{700};
// Of transactions in one table.
constexpr uint32_t kRows = 50;

// What the page draws; the whole text is ten times as long.
constexpr std::array<std::string_view, 6> kMetrics = {
    "assent_transactions_",     "assent_commit_seconds",         "assent_phase_seconds",
    "assent_in_doubt_branches", "assent_heuristic_transactions", "assent_log_fsync_seconds"};

std::string Drawn(const std::string& text) {
  std::string drawn;
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find('\n', begin), text.size() - 1) + 1;
    const std::string_view line(text.data() + begin, end - begin);
    begin = end;
    if (std::any_of(kMetrics.begin(), kMetrics.end(),
                    [&](std::string_view name) { return line.starts_with(name); })) {
      drawn += line;
    }
  }
  return drawn;
}

// The parts of one JSON object.
class Object {
 public:
  void Add(std::string_view name, const google::protobuf::Message& message) {
    text_ += text_.empty() ? "{\"" : ",\"";
    text_ += name;
    text_ += "\":" + http_api::WriteJson(message);
  }
  void AddProblem(std::string_view name, const std::string& why) {
    v1::CallError problem;
    problem.set_message(why);
    Add(name, problem);
  }
  std::string Text() && { return std::move(text_) + "}\n"; }

 private:
  std::string text_;
};

// One coordinator, asked for everything.
class AskedNode {
 public:
  explicit AskedNode(std::shared_ptr<http_api::ClosableChannel> channel)
      : channel_(std::move(channel)) {}

  grpc::Status AskAdmin(const std::string& method, google::protobuf::Message* reply) const {
    const std::string name = "assent.v1.AdminService." + method;
    const auto& described = Described(name);
    const std::unique_ptr<google::protobuf::Message> request(
        google::protobuf::MessageFactory::generated_factory()
            ->GetPrototype(described.input_type())
            ->New());
    return Ask(described, *request, reply);
  }
  grpc::Status AskTransactions(const std::string& method, const google::protobuf::Message& request,
                               google::protobuf::Message* reply) const {
    return Ask(Described("assent.v1.TransactionService." + method), request, reply);
  }

 private:
  static const google::protobuf::MethodDescriptor& Described(const std::string& name) {
    const auto* pool = google::protobuf::DescriptorPool::generated_pool();
    const auto* method = pool->FindMethodByName(name);
    ASSENT_CHECK(method != nullptr);
    return *method;
  }
  grpc::Status Ask(const google::protobuf::MethodDescriptor& method,
                   const google::protobuf::Message& request,
                   google::protobuf::Message* reply) const {
    http_api::Forward call(channel_);
    call.EndBy(std::chrono::system_clock::now() + kAnswerMax);
    return call.Ask(method, request, reply);
  }

  const std::shared_ptr<http_api::ClosableChannel> channel_;
};

grpc::Status AddList(const AskedNode& leader, std::string_view name, const std::string& find,
                     std::initializer_list<v1::State> states, Object* to) {
  v1::ListRequest request;
  request.set_limit(kRows);
  request.set_find(find);
  for (const v1::State state : states) request.add_states(state);
  v1::ListReply reply;
  grpc::Status status = leader.AskTransactions("List", request, &reply);
  if (status.ok()) to->Add(name, reply);
  return status;
}

void AddTransactions(const AskedNode& leader, const http_api::Query& query, Object* to) {
  auto value = [&](const char* name) {
    auto it = query.find(name);
    return it == query.end() ? std::string() : it->second;
  };
  const std::string find = value("find");
  const grpc::Status live = AddList(
      leader, "live", find, {v1::STATE_ACTIVE, v1::STATE_PREPARING, v1::STATE_PROPOSED}, to);
  const grpc::Status deciding =
      AddList(leader, "deciding", find, {v1::STATE_COMMITTED, v1::STATE_HEURISTIC}, to);
  if (!live.ok() || !deciding.ok()) {
    to->AddProblem("problem", live.ok() ? deciding.error_message() : live.error_message());
  }
  v1::ListPastReply past;
  v1::ListPastRequest past_request;
  past_request.set_limit(kRows);
  if (leader.AskTransactions("ListPast", past_request, &past).ok()) {
    to->Add("past", past);
  }
  v1::GetRequest one;
  one.set_gtrid(value("gtrid"));
  if (one.gtrid().empty()) return;
  v1::GetReply found;
  const grpc::Status status = leader.AskTransactions("Get", one, &found);
  if (status.ok()) {
    to->Add("shown", found.transaction());
  } else {
    to->AddProblem("not_shown", status.error_message());
  }
}

http_api::Page File(std::string path, std::string type, std::string_view text) {
  return {.path = std::move(path), .answer = [type = std::move(type), text](const auto&) {
            return http::Reply{.content_type = type, .body = std::string(text)};
          }};
}

// Thread-safe.
class Console {
 public:
  Console(std::shared_ptr<http_api::ClosableChannel> own, DialNode dial)
      : own_(std::move(own)), dial_(std::move(dial)) {}

  // Where things stand, as JSON.
  std::string Now(const http_api::Query& query) EXCLUDES(mutex_);

 private:
  std::shared_ptr<http_api::ClosableChannel> ChannelTo(const std::string& leader) EXCLUDES(mutex_);

  const std::shared_ptr<http_api::ClosableChannel> own_;
  const DialNode dial_;
  Mutex mutex_;
  std::string leader_ GUARDED_BY(mutex_);
  std::shared_ptr<http_api::ClosableChannel> to_leader_ GUARDED_BY(mutex_);  // As gRPC has it.
};

// Whatever node the page comes from, transactions are the leader's to tell.
std::string Console::Now(const http_api::Query& query) {
  const AskedNode own(own_);
  Object answer;
  v1::GetStatusReply status;
  if (grpc::Status asked = own.AskAdmin("GetStatus", &status); !asked.ok()) {
    answer.AddProblem("problem", asked.error_message());
    return std::move(answer).Text();
  }
  answer.Add("node", status);
  v1::ListMembersReply members;
  own.AskAdmin("ListMembers", &members);
  std::string address;
  for (const v1::Member& member : members.members()) {
    if (member.leader() && member.id() != members.node()) address = member.address();
  }
  const std::shared_ptr<http_api::ClosableChannel> channel =
      status.leader() ? own_ : ChannelTo(address);
  const AskedNode leader(channel != nullptr ? channel : own_);
  if (!status.leader()) {
    const bool told = channel != nullptr && leader.AskAdmin("GetStatus", &status).ok();
    if (!told || !status.leader()) {
      answer.Add("members", members);
      return std::move(answer).Text();
    }
    leader.AskAdmin("ListMembers", &members);
  }
  answer.Add("leader", status);
  answer.Add("members", members);
  v1::GetMetricsReply metrics;
  if (leader.AskAdmin("GetMetrics", &metrics).ok()) {
    metrics.set_text(Drawn(metrics.text()));
    answer.Add("metrics", metrics);
  }
  AddTransactions(leader, query, &answer);
  return std::move(answer).Text();
}

std::shared_ptr<http_api::ClosableChannel> Console::ChannelTo(const std::string& leader) {
  if (leader.empty() || dial_ == nullptr) return nullptr;
  MutexLock lock(mutex_);
  if (leader_ != leader) {
    to_leader_ = std::make_shared<http_api::ClosableChannel>(dial_(leader));
    leader_ = leader;
  }
  return to_leader_;
}

}  // namespace

std::vector<http_api::Page> ConsolePages(std::shared_ptr<http_api::ClosableChannel> own,
                                         DialNode dial) {
  // Shared: the function of a page can be copied.
  auto console = std::make_shared<Console>(std::move(own), std::move(dial));
  const std::string script = "text/javascript; charset=utf-8";
  return {
      File("/", "text/html; charset=utf-8", kIndexHtml),
      File("/console/console.css", "text/css; charset=utf-8", kConsoleCss),
      File("/console/console.js", script, kConsoleJs),
      File("/console/drawings.js", script, kDrawingsJs),
      File("/console/figures.js", script, kFiguresJs),
      File("/console/tables.js", script, kTablesJs),
      File("/console/icon.svg", "image/svg+xml", kIconSvg),
      {.path = "/console/now",
       .answer =
           [console](const http_api::Query& query) {
             return http::Reply{.content_type = "application/json", .body = console->Now(query)};
           }},
  };
}

}  // namespace assent::coordinator
