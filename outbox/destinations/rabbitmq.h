// Delivers messages to a RabbitMQ exchange.
#pragma once

#include <memory>

#include "outbox/destinations/destination.h"

namespace assent::outbox {

std::unique_ptr<Destination> MakeRabbitMq(const DestinationSettings& settings);

}  // namespace assent::outbox
