#include "tests/bench/transfer-src/onlookers.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/monitoring/scrape.h"

namespace assent::bench {

Onlookers::Onlookers(const House& house) : house_(house), thread_([this] { Run(); }) {}

Onlookers::~Onlookers() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    changed_.NotifyAll();
  }
  thread_.join();
}

Status Onlookers::trouble() const {
  MutexLock lock(mutex_);
  return trouble_;
}

void Onlookers::Run() {
  auto due = std::chrono::steady_clock::now();
  while (true) {
    Status looked = Look();
    MutexLock lock(mutex_);
    if (trouble_.ok()) trouble_ = std::move(looked);
    due += std::chrono::seconds(1);
    while (!stopping_ && changed_.WaitUntil(mutex_, due)) {
    }
    if (stopping_) return;
  }
}

Status Onlookers::Look() const {
  const test_support::Deployment& deployment = *house_.deployment;
  std::vector<std::pair<std::string, std::string>> pages = {
      {deployment.postgres_agent().http_endpoint(), "/metrics"},
      {deployment.mariadb_agent().http_endpoint(), "/metrics"}};
  for (const auto& coordinator : deployment.coordinators()) {
    pages.emplace_back(coordinator->http_endpoint(), "/metrics");
    pages.emplace_back(coordinator->api_endpoint(), "/console/now");
  }
  for (const auto& [endpoint, path] : pages) {
    const auto answer = test_support::HttpGet(endpoint, path);
    if (!answer.ok()) return answer.status();
    if (answer->status != 200) {
      return Unavailable(endpoint + path + " returned HTTP " + std::to_string(answer->status) +
                         ": " + answer->body);
    }
  }
  return Ok();
}

}  // namespace assent::bench
