// Delivers messages to a Kafka topic.
#pragma once

#include <memory>

#include "outbox/destinations/destination.h"

namespace assent::outbox {

std::unique_ptr<Destination> MakeKafka(const DestinationSettings& settings);

}  // namespace assent::outbox
