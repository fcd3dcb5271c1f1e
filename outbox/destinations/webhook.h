// Delivers messages as signed HTTP requests.
#pragma once

#include <memory>

#include "outbox/destinations/destination.h"

namespace assent::outbox {

std::unique_ptr<Destination> MakeWebhook(const DestinationSettings& settings);

}  // namespace assent::outbox
