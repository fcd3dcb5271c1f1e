#include "http-api/server.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <utility>

#include "base/http/listener.h"
#include "base/net/address.h"
#include "base/tls/renewed_context.h"
#include "http-api/bounded_server.h"
#include "http-api/description.h"
#include "http-api/forward.h"
#include "http-api/json.h"

namespace assent::http_api {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using httplib::Request;
using httplib::Response;

// Longer than any id. The library's patterns go as deep as a path is long.
constexpr size_t kPathBytesMax = 1024;
// Beside the body: the headers, and what chunks need.
constexpr size_t kHeaderBytesMax = 64 << 10;

void Prepare(SSL_CTX& context) {
  SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
  // Without it OpenSSL refuses clients that take up a session where certificates are asked for.
  constexpr unsigned char kSessions[] = "assent-http";
  SSL_CTX_set_session_id_context(&context, kSessions, sizeof kSessions);
}

std::unique_ptr<Message> NewAnswer(const Call& call) {
  auto* factory = google::protobuf::MessageFactory::generated_factory();
  return std::unique_ptr<Message>(factory->GetPrototype(call.method->output_type())->New());
}

// 0 if the header is missing. The library's numeric accessors differ between versions.
uint64_t ContentLength(const Request& request) {
  return std::strtoull(request.get_header_value("Content-Length").c_str(), nullptr, 10);
}

bool HasBody(const Request& request) {
  return request.has_header("Transfer-Encoding") || ContentLength(request) > 0;
}

// Without TLS only this machine gets here. A browser that comes by another name was sent by a page
// from elsewhere, whose name leads here now (DNS rebinding), so that it may read what we answer.
bool IsSentByOthers(const Request& request, bool for_page) {
  const std::string host = request.get_header_value("Host");
  const bool browser = request.get_header_value("User-Agent").starts_with("Mozilla/");
  if (host.empty() || (!for_page && !browser)) return false;
  const auto at = net::SplitHostPort(host);
  return !net::IsLoopback(at ? at->host : host);
}

// What the library refuses by itself.
Status WhyRefused(int status) {
  if (status == 414) return InvalidArgument("the first line has more than 8192 bytes");
  if (status == 404) return NotFound("there is no such path");
  if (status >= 500) return Internal("the server failed: its log may say why");
  return InvalidArgument(
      "this is no request of HTTP/1.1, is too large, or took more than 30 seconds to arrive");
}

}  // namespace

class Server::Impl {
 public:
  explicit Impl(ServerOptions options)
      : options_(std::move(options)),
        routes_(options_.routes),
        description_(Describe(options_.program, routes_)) {}

  Status Start() {
    std::unique_ptr<tls::RenewedContext> tls;
    if (!options_.tls.empty()) {
      auto made = tls::RenewedContext::Make(options_.tls, tls::Side::kServer, &Prepare);
      if (!made.ok()) return made.status();
      tls = *std::move(made);
    }
    auto server = std::make_unique<BoundedServer>(
        std::move(tls), ReceiveLimits{.bytes = 2 * options_.body_bytes_max + kHeaderBytesMax},
        options_.requests_max);
    // The body is read last, when it is known that somebody wants it.
    server->set_pre_routing_handler([this](const Request& request, Response& response) {
      if (request.method == "POST" && request.path.size() <= kPathBytesMax) {
        return httplib::Server::HandlerResponse::Unhandled;
      }
      Handle(request, response, nullptr);
      return httplib::Server::HandlerResponse::Handled;
    });
    server->Post(".*",
                 [this](const Request& request, Response& response,
                        const httplib::ContentReader& body) { Handle(request, response, &body); });
    server->set_error_handler([](const Request&, Response& response) {
      if (response.body.empty()) {
        Answer(ProblemOf(response.status, WhyRefused(response.status)), &response);
      }
    });
    listener_.emplace(options_.option, options_.address, std::move(server));
    return listener_->Start();
  }

  void RefuseCalls() { options_.channel->Close(); }

 private:
  bool IsOurs(const Request& request) const {
    return request.get_header_value("Origin") ==
           (options_.tls.empty() ? "http://" : "https://") + request.get_header_value("Host");
  }

  static void Answer(const Problem& problem, Response* response) {
    response->status = problem.status;
    response->set_content(WriteProblem(problem), kProblemType);
    if (const uint32_t ms = problem.more.retry_delay_ms(); ms != 0) {
      response->set_header("Retry-After", std::to_string((ms + 999) / 1000));
    }
  }

  void Handle(const Request& request, Response& response, const httplib::ContentReader* body) {
    response.set_header("Cache-Control", "no-store");
    const auto page = std::find_if(options_.pages.begin(), options_.pages.end(),
                                   [&](const Page& one) { return one.path == request.path; });
    const bool for_page = page != options_.pages.end();
    // Only browsers send it, for pages that somebody else may have written; and for scripts of
    // ours.
    if (request.has_header("Origin") && !(for_page && IsOurs(request))) {
      return Answer(ProblemOf(403, PermissionDenied("web pages may not call this: the header "
                                                    "Origin is " +
                                                    request.get_header_value("Origin"))),
                    &response);
    }
    if (options_.tls.empty() && IsSentByOthers(request, for_page)) {
      return Answer(ProblemOf(403, PermissionDenied("browsers find this at localhost or 127.0.0.1, "
                                                    "not at " +
                                                    request.get_header_value("Host"))),
                    &response);
    }
    if (for_page) return Show(*page, request, &response);
    if (request.path == kDescriptionPath) {
      if (request.method == "GET" || request.method == "HEAD") {
        return response.set_content(description_, "application/json");
      }
      response.set_header("Allow", "GET");
      return Answer(ProblemOf(405, Unimplemented(request.path + " can only be read: use GET")),
                    &response);
    }
    auto found = routes_.Find(request.method, request.path);
    if (const auto* problem = std::get_if<Problem>(&found)) {
      if (problem->status == 405) response.set_header("Allow", routes_.Allowed(request.path));
      return Answer(*problem, &response);
    }
    auto& match = std::get<Routes::Match>(found);
    // Read before the body: cpp-httplib 0.14 and 0.18 add the trailers of a chunked body to the
    // headers, which would let a client choose its own identity.
    const std::string caller = request.get_header_value(BoundedServer::kCallerHeader);
    // W3C Trace Context: of several, none can be believed.
    std::string traceparent = request.get_header_value_count("traceparent") == 1
                                  ? request.get_header_value("traceparent")
                                  : "";
    if (auto problem = body == nullptr ? ReadQuery(request, match.request.get())
                                       : ReadBody(request, *body, match.request.get())) {
      return Answer(*problem, &response);
    }
    if (match.call->method->server_streaming()) return Stream(match, request, &response);
    const std::unique_ptr<Message> answer = NewAnswer(*match.call);
    Forward call(options_.channel);
    call.PassCaller(caller);
    call.PassTraceparent(traceparent);
    const grpc::Status status = call.Ask(*match.call->method, *match.request, answer.get());
    if (!status.ok()) return Refuse(ProblemOf(status), request, &response);
    traceparent = call.Traceparent();
    if (!traceparent.empty()) response.set_header("traceparent", traceparent);
    response.set_content(WriteJson(*answer), "application/json");
  }

  static void Show(const Page& page, const Request& request, Response* response) {
    if (request.method != "GET" && request.method != "HEAD") {
      response->set_header("Allow", "GET");
      return Answer(ProblemOf(405, Unimplemented(request.path + " can only be read: use GET")),
                    response);
    }
    const http::Reply reply = page.answer({request.params.begin(), request.params.end()});
    response->status = reply.status;
    response->set_content(reply.body, reply.content_type);
    response->set_header("Content-Security-Policy", kPagePolicy);
    response->set_header("X-Content-Type-Options", "nosniff");
    response->set_header("Referrer-Policy", "no-referrer");
    response->set_header("Cross-Origin-Resource-Policy", "same-origin");
  }

  static std::optional<Problem> ReadQuery(const Request& request, Message* message) {
    for (const auto& [name, text] : request.params) {
      const FieldDescriptor* field = message->GetDescriptor()->FindFieldByName(name);
      if (field == nullptr) {
        return ProblemOf(400, InvalidArgument(request.path + " has no parameter " + name +
                                              ": GET " + kDescriptionPath + " lists them"));
      }
      if (Status set = SetField(text, *field, message); !set.ok()) return ProblemOf(400, set);
    }
    return std::nullopt;
  }

  std::optional<Problem> ReadBody(const Request& request, const httplib::ContentReader& read,
                                  Message* message) const {
    if (!request.params.empty()) {
      return ProblemOf(400, InvalidArgument("?" + request.params.begin()->first +
                                            ": a POST takes its fields in a JSON body"));
    }
    if (!HasBody(request)) return std::nullopt;
    const std::string type = request.get_header_value("Content-Type");
    if (type.substr(0, type.find(';')) != "application/json") {
      return ProblemOf(415, InvalidArgument("Content-Type is \"" + type +
                                            "\": send JSON as application/json, as curl --json "
                                            "does"));
    }
    const Problem too_large = ProblemOf(
        413, InvalidArgument("the body is larger than " + std::to_string(options_.body_bytes_max) +
                             " bytes, the most that is taken: send less at a time"));
    if (ContentLength(request) > options_.body_bytes_max) {
      return too_large;
    }
    std::string text;
    bool fits = true;
    const bool complete = read([&](const char* data, size_t size) {
      fits = text.size() + size <= options_.body_bytes_max;
      if (fits) text.append(data, size);
      return fits;
    });
    if (!fits) return too_large;
    if (!complete) {
      return ProblemOf(400, InvalidArgument("the body did not arrive as its headers say, or not "
                                            "within 30 seconds: nothing was done"));
    }
    if (Status parsed = ReadJson(text, message); !parsed.ok()) return ProblemOf(400, parsed);
    return std::nullopt;
  }

  // Each answer on a line of its own. Who hears of an error has heard it in the last line, and the
  // connection ends before the HTTP answer does.
  void Stream(const Routes::Match& match, const Request& request, Response* response) const {
    const auto call = std::make_shared<Forward>(options_.channel);
    const std::shared_ptr<Message> next = NewAnswer(*match.call);
    call->Send(*match.call->method, *match.request);
    if (!call->Read(next.get())) return Refuse(ProblemOf(call->End()), request, response);
    response->set_chunked_content_provider(
        "application/x-ndjson", [call, next](size_t, httplib::DataSink& sink) {
          const std::string line = WriteJson(*next);
          if (!sink.write(line.data(), line.size())) return false;
          if (call->Read(next.get())) return true;
          const grpc::Status status = call->End();
          if (status.ok()) {
            sink.done();
            return true;
          }
          const std::string why = WriteProblem(ProblemOf(status));
          sink.write(why.data(), why.size());
          return false;
        });
  }

  // A problem, or the way to the leader.
  void Refuse(Problem problem, const Request& request, Response* response) const {
    if (!problem.more.leader().empty() && options_.find_leader) {
      const std::string leader = options_.find_leader(problem.more.leader());
      if (!leader.empty()) {
        problem.status = 307;
        response->set_header(
            "Location", (options_.tls.empty() ? "http://" : "https://") + leader + request.target);
      }
    }
    Answer(problem, response);
  }

  const ServerOptions options_;
  const Routes routes_;
  const std::string description_;
  std::optional<http::Listener> listener_;
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;
void Server::RefuseCalls() { impl_->RefuseCalls(); }

Result<std::unique_ptr<Server>> Server::Start(ServerOptions options) {
  if (Status s = net::CheckCanListen(options.option, options.address, !options.tls.empty());
      !s.ok()) {
    return s;
  }
  auto impl = std::make_unique<Impl>(std::move(options));
  if (Status started = impl->Start(); !started.ok()) return started;
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

}  // namespace assent::http_api
