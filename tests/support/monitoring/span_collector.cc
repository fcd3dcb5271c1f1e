#include "tests/support/monitoring/span_collector.h"

#include <httplib.h>

#include <thread>
#include <utility>

#include "base/mutex.h"

namespace assent::test_support {
namespace {

using nlohmann::json;

json AsObject(const json& attributes) {
  json all = json::object();
  for (const json& one : attributes) {
    all[one.at("key").get<std::string>()] = one.at("value").at("stringValue");
  }
  return all;
}

}  // namespace

struct SpanCollector::State {
  std::unique_ptr<httplib::Server> server;
  std::string url;
  std::thread thread;

  mutable Mutex mutex;
  mutable CondVar changed;
  int status GUARDED_BY(mutex) = 200;
  std::string body GUARDED_BY(mutex) = "{}";
  std::string retry_after GUARDED_BY(mutex);
  httplib::Headers headers GUARDED_BY(mutex);
  size_t requests GUARDED_BY(mutex) = 0;
  std::vector<std::string> complaints GUARDED_BY(mutex);
  std::vector<json> spans GUARDED_BY(mutex);
  json resource GUARDED_BY(mutex);

  void Take(const httplib::Request& request, httplib::Response* response) {
    MutexLock lock(mutex);
    ++requests;
    headers = request.headers;
    if (!retry_after.empty()) response->set_header("Retry-After", retry_after);
    response->status = status;
    response->set_content(body, "application/json");
    if (request.get_header_value("Content-Type") != "application/json") {
      complaints.push_back("Content-Type " + request.get_header_value("Content-Type"));
    }
    try {
      const json sent = json::parse(request.body);
      for (const json& of_one : sent.at("resourceSpans")) {
        resource = AsObject(of_one.at("resource").at("attributes"));
        for (const json& scope : of_one.at("scopeSpans")) {
          for (json span : scope.at("spans")) {
            span["is"] = AsObject(span.at("attributes"));
            if (status == 200) spans.push_back(std::move(span));
          }
        }
      }
    } catch (const json::exception& wrong) {
      complaints.push_back(wrong.what() + std::string(": ") + request.body.substr(0, 500));
    }
    changed.NotifyAll();
  }
};

SpanCollector::SpanCollector(const TlsPaths& tls, bool require_client_certificate)
    : state_(std::make_unique<State>()) {
  const bool has_tls = !tls.cert_file.empty();
  if (has_tls) {
    state_->server = std::make_unique<httplib::SSLServer>(
        tls.cert_file.c_str(), tls.key_file.c_str(),
        require_client_certificate ? tls.ca_file.c_str() : nullptr);
  } else {
    state_->server = std::make_unique<httplib::Server>();
  }
  state_->server->Post("/v1/traces", [state = state_.get()](const httplib::Request& request,
                                                            httplib::Response& response) {
    state->Take(request, &response);
  });
  const int port = state_->server->bind_to_any_port("127.0.0.1");
  state_->url = (has_tls ? "https://127.0.0.1:" : "http://127.0.0.1:") + std::to_string(port);
  state_->thread = std::thread([state = state_.get()] { state->server->listen_after_bind(); });
  while (!state_->server->is_running()) std::this_thread::yield();
}

SpanCollector::~SpanCollector() {
  state_->server->stop();
  state_->thread.join();
}

std::string SpanCollector::url() const { return state_->url; }

void SpanCollector::Answer(int status, std::string body, std::string retry_after) {
  MutexLock lock(state_->mutex);
  state_->status = status;
  state_->body = std::move(body);
  state_->retry_after = std::move(retry_after);
}

std::string SpanCollector::header(const std::string& name) const {
  MutexLock lock(state_->mutex);
  const auto found = state_->headers.find(name);
  return found == state_->headers.end() ? "" : found->second;
}

size_t SpanCollector::requests() const {
  MutexLock lock(state_->mutex);
  return state_->requests;
}

std::vector<std::string> SpanCollector::complaints() const {
  MutexLock lock(state_->mutex);
  return state_->complaints;
}

std::vector<json> SpanCollector::spans() const {
  MutexLock lock(state_->mutex);
  return state_->spans;
}

json SpanCollector::resource() const {
  MutexLock lock(state_->mutex);
  return state_->resource;
}

bool SpanCollector::WaitFor(const std::function<bool()>& condition,
                            std::chrono::milliseconds timeout) const {
  const auto until = std::chrono::steady_clock::now() + timeout;
  while (true) {
    const size_t seen = requests();
    if (condition()) return true;
    MutexLock lock(state_->mutex);
    while (state_->requests == seen) {
      if (!state_->changed.WaitUntil(state_->mutex, until)) return false;
    }
  }
}

}  // namespace assent::test_support
