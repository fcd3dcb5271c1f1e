// Generates the OpenAPI 3.0 document from the routes and the protobuf descriptors.
#pragma once

#include <string>

#include "http-api/routes.h"

namespace assent::http_api {

inline constexpr char kDescriptionPath[] = "/v1/openapi.json";

std::string Describe(const std::string& program, const Routes& routes);

}  // namespace assent::http_api
