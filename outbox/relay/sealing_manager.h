// Seals agent-held branches once a probe has found an outbox. Until then it adds no statement.
#pragma once

#include <memory>
#include <string>

#include "adapters/common/kinds.h"
#include "adapters/resource_manager.h"

namespace assent::outbox {

std::unique_ptr<adapters::ResourceManager> WithSeals(
    std::unique_ptr<adapters::ResourceManager> manager, const adapters::Kind& kind,
    std::string database);

}  // namespace assent::outbox
