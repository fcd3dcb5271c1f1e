#include "outbox/destinations/destination.h"

#include "base/check.h"
#include "outbox/destinations/kafka.h"
#include "outbox/destinations/rabbitmq.h"
#include "outbox/destinations/webhook.h"

namespace assent::outbox {

std::unique_ptr<Destination> MakeDestination(const DestinationSettings& settings) {
  if (settings.kind == "kafka") return MakeKafka(settings);
  if (settings.kind == "rabbitmq") return MakeRabbitMq(settings);
  ASSENT_CHECK(settings.kind == "webhook");
  return MakeWebhook(settings);
}

}  // namespace assent::outbox
