// The query parameters of database URLs, under the names that the common drivers give them.
#pragma once

#include <string>
#include <string_view>

#include "adapters/common/database_url.h"

namespace assent::adapters {

bool IsUrlParameter(std::string_view name);

// Stores one decoded parameter in `url`, whose kind is set. An error's message is a predicate
// ("is not supported; ...") that quotes neither name nor value.
Status ApplyUrlParameter(std::string_view name, const std::string& value, DatabaseUrl* url);

}  // namespace assent::adapters
