#include "tests/bench/transfer-src/counts.h"

#include <httplib.h>

#include <cstdlib>
#include <iterator>
#include <sstream>
#include <utility>

namespace assent::bench {
namespace {

constexpr std::pair<const char*, const char*> kOfCoordinators[] = {
    {"link messages", "assent_link_messages_total"},
    {"link batches", "assent_link_batches_total"},
    {"assentd forced", "assent_log_forced_writes_total"},
};

Status AddCoordinator(const std::string& endpoint, Figures* counts) {
  httplib::Client client("http://" + endpoint);
  auto answer = client.Get("/metrics");
  if (!answer || answer->status != 200) {
    return Unavailable("http://" + endpoint + "/metrics cannot be read: " +
                       (answer ? std::to_string(answer->status) : to_string(answer.error())));
  }
  for (size_t i = 0; i < std::size(kOfCoordinators); ++i) {
    (*counts)[i].value += SumOf(answer->body, kOfCoordinators[i].second);
  }
  return Ok();
}

}  // namespace

double SumOf(const std::string& page, const std::string& counter) {
  double sum = 0;
  std::istringstream lines(page);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(counter)) continue;
    const char next = line.size() > counter.size() ? line[counter.size()] : '\0';
    if (next != '{' && next != ' ') continue;
    sum += std::atof(line.c_str() + line.rfind(' '));
  }
  return sum;
}

Result<Figures> ReadCounts(const test_support::Deployment& deployment) {
  Figures counts;
  for (const auto& [name, counter] : kOfCoordinators) counts.push_back({name});
  for (const auto& coordinator : deployment.coordinators()) {
    if (Status s = AddCoordinator(coordinator->http_endpoint(), &counts); !s.ok()) return s;
  }
  auto postgres = deployment.postgres().Query("SELECT wal_sync FROM pg_stat_wal");
  if (!postgres.ok()) return postgres.status();
  counts.push_back({"postgres forced", std::atof(postgres->at(0).at(0).c_str())});
  auto mariadb = deployment.mariadb().Query("SHOW GLOBAL STATUS LIKE 'Innodb_data_fsyncs'");
  if (!mariadb.ok()) return mariadb.status();
  counts.push_back({"mariadbd forced", std::atof(mariadb->at(0).at(1).c_str())});
  return counts;
}

}  // namespace assent::bench
