#include "participant-agent/server/config/destination_options.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/ids.h"
#include "base/read_file.h"
#include "participant-agent/server/config/options.h"

namespace assent::agent {
namespace {

constexpr size_t kDestinationsMax = 256;

void AddSharedKeys(DestinationOptions& row, OptionSet& set) {
  outbox::DestinationSettings& settings = row.settings;
  set.Add("secret_file", &row.secret_file,
          "File with the secret on its first line: the signing secret for HTTP (whsec_ and base "
          "64), or the user's password. Must be readable only by the agent's user.");
  set.Add("secret_env", &row.secret_env,
          "Environment variable that contains the secret; replaces secret_file.")
      .NamesEnvironment();
  set.Add(
      "previous_secret_file", &row.previous_secret_file,
      "HTTP: file with a second signing secret, for a rotation. Each request is signed with both.");
  set.Add("authorization_file", &row.authorization_file,
          "HTTP: file with the value of the header Authorization, such as `Bearer TOKEN`.");
  set.Add("proxy", &settings.proxy,
          "HTTP: the URL of a proxy. If empty, none is used, whatever the environment says.")
      .Secret();
  set.Add("tls_ca_file", &settings.tls_ca_file,
          "CA file for verifying the server. If empty, the system's authorities are used.");
  set.Add("tls_cert_file", &settings.tls_cert_file, "Client certificate, if the server needs one.");
  set.Add("tls_key_file", &settings.tls_key_file, "Private key of tls_cert_file.");
  set.Add("concurrency", &settings.concurrency, "HTTP: maximum number of deliveries in flight.")
      .Between(1, 256);
  set.Add("timeout_ms", &settings.timeout, "Timeout for each request or acknowledgement.")
      .Between(100, 120'000);
  set.Add("message_bytes_max", &row.message_bytes_max,
          "Maximum size of a message. A larger one is refused when it is published.")
      .Between(1, 1 << 20);
}

void DescribeDestination(DestinationOptions& row, OptionSet& set) {
  outbox::DestinationSettings& settings = row.settings;
  set.Add("name", &settings.name, "Destination name, which applications pass to assent_publish.")
      .Required("order_events");
  set.Add("resource", &row.resource, "The resource whose outbox has its messages.")
      .Required("orders_pg");
  set.Add("kind", &settings.kind, "Destination type.")
      .OneOf({"webhook", "kafka", "rabbitmq"})
      .Required("webhook");
  set.Add("url", &settings.url,
          "webhook: an http or https URL. rabbitmq: amqp://HOST:PORT/VHOST, or amqps for TLS.")
      .Secret();
  set.Add("brokers", &settings.brokers, "kafka: bootstrap servers, each HOST:PORT.");
  set.Add("topic", &settings.topic, "kafka: the topic.").ExternalName();
  set.Add("tls", &settings.tls, "kafka: connect with TLS.");
  set.Add("sasl_mechanism", &settings.sasl_mechanism,
          "kafka: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. If empty, SASL is not used.");
  set.Add("exchange", &settings.exchange, "rabbitmq: the exchange; empty for the default one.")
      .ExternalName();
  set.Add("routing_key", &settings.routing_key,
          "rabbitmq: the routing key. If empty, the message's key is used.")
      .ExternalName();
  set.Add(
      "routes", &settings.routes,
      "kafka, rabbitmq: the further topics or routing keys that a message may choose. A final * "
      "stands for any text. Without routes and routing_key, rabbitmq allows all.");
  set.Add("user", &settings.user, "kafka, rabbitmq: the user.").ExternalName();
  set.Add("attempts_max", &row.attempts_max,
          "Failed attempts after which a message becomes a dead letter, and its key continues. 0: "
          "no message is ever skipped.")
      .Between(0, 1'000'000);
  AddSharedKeys(row, set);
}

void DescribeService(DestinationOptions& row, OptionSet& set) {
  row.settings.kind = "webhook";
  set.Add("name", &row.settings.name, "Resource name under which clients use the service.")
      .Required("payments");
  set.Add("resource", &row.resource, "The resource whose outbox records its tries.")
      .Required("orders_pg");
  set.Add("url", &row.settings.url, "The http or https URL that receives try, confirm and cancel.")
      .Required("https://payments.example.com/assent")
      .Secret();
  AddSharedKeys(row, set);
}

bool HasResource(const Options& options, const std::string& name) {
  return std::ranges::count(options.resources, name, &ResourceOptions::name) > 0;
}

std::vector<std::string> CheckDestination(const Options& options, const DestinationOptions& one,
                                          bool service) {
  std::vector<std::string> problems;
  const std::string& name = one.settings.name;
  if (name.empty() || one.resource.empty() || one.settings.kind.empty()) return problems;
  if (!IsResourceName(name)) {
    problems.push_back("name is \"" + name +
                       "\": must be a lowercase letter followed by lowercase letters, digits or _, "
                       "at most 32 characters");
  }
  if (service && (HasResource(options, name) ||
                  std::ranges::count_if(options.services, [&](const auto& other) {
                    return other.settings.name == name;
                  }) > 1)) {
    problems.push_back("name \"" + name +
                       "\" is also that of a resource or service: choose another");
  }
  if (!HasResource(options, one.resource)) {
    problems.push_back("resource is \"" + one.resource + "\": name a [[resource]] of this agent");
  }
  const Result<outbox::DestinationSettings> settings = ReadSettings(one);
  for (std::string& problem :
       settings.ok() ? outbox::Validate(*settings) : std::vector{settings.status().message()}) {
    problems.push_back(std::move(problem));
  }
  return problems;
}

std::vector<std::string> CheckDestinations(const Options& options) {
  std::vector<std::string> problems;
  std::set<std::pair<std::string, std::string>> names;
  for (const bool service : {false, true}) {
    const std::vector<DestinationOptions>& all = service ? options.services : options.destinations;
    for (size_t i = 0; i < all.size(); ++i) {
      const std::string where = (service ? "service[" : "destination[") + std::to_string(i) + "]: ";
      for (const std::string& problem : CheckDestination(options, all[i], service))
        problems.push_back(where + problem);
      if (!names.emplace(all[i].resource, all[i].settings.name).second) {
        problems.push_back(where + "name \"" + all[i].settings.name +
                           "\" is used twice for resource " + all[i].resource + ": choose another");
      }
    }
  }
  if (names.size() > kDestinationsMax) {
    problems.push_back(std::to_string(names.size()) +
                       " destinations and services are configured: at most " +
                       std::to_string(kDestinationsMax) +
                       " are allowed per agent; move the rest to another agent");
  }
  if (!options.services.empty() &&
      options.resources.size() + options.services.size() > kResourcesMax) {
    problems.push_back("resources and services together exceed " + std::to_string(kResourcesMax) +
                       ": move some to another agent");
  }
  return problems;
}

}  // namespace

void AddDestinationOptions(OptionSet& set, Options* options) {
  set.Add("outbox_poll_ms", &options->outbox_poll,
          "Interval at which an idle relay looks for new messages, for each destination.")
      .Between(5, 10'000);
  set.Add("inbox_retention_ms", &options->inbox_retention,
          "Time for which an inbox remembers a message. A later duplicate would be applied again.")
      .Between(1'000, 366ULL * 24 * 3'600'000);
  set.AddTables<DestinationOptions>("destination", &options->destinations,
                                    "A receiver of published messages (docs/guides/messages.md).",
                                    DescribeDestination);
  set.AddTables<DestinationOptions>(
      "service", &options->services,
      "An HTTP service that takes part in transactions by try, confirm and cancel.",
      DescribeService);
  set.AddCheck([options] { return CheckDestinations(*options); });
}

Result<outbox::DestinationSettings> ReadSettings(const DestinationOptions& destination) {
  if (!destination.secret_file.empty() && !destination.secret_env.empty()) {
    return FailedPrecondition("secret_file and secret_env are both given: keep one");
  }
  outbox::DestinationSettings settings = destination.settings;
  const std::string none;
  const std::tuple<const char*, const std::string&, const std::string&, std::string&> secrets[] = {
      {"secret", destination.secret_file, destination.secret_env, settings.secret},
      {"previous_secret", destination.previous_secret_file, none, settings.previous_secret},
      {"authorization", destination.authorization_file, none, settings.authorization}};
  for (const auto& [key, file, variable, value] : secrets) {
    Result<std::string> secret = ReadSecret(key, file, variable);
    if (!secret.ok()) return secret.status();
    value = *std::move(secret);
  }
  return settings;
}

Options WithServiceResources(Options options) {
  for (const DestinationOptions& service : options.services) {
    ResourceOptions resource =
        *std::ranges::find(options.resources, service.resource, &ResourceOptions::name);
    resource.service_of = std::exchange(resource.name, service.settings.name);
    resource.try_bytes_max = service.message_bytes_max;
    resource.replicas.clear();
    resource.watched_replicas.clear();
    options.resources.push_back(std::move(resource));
  }
  return options;
}

}  // namespace assent::agent
