// Error responses as problem details (RFC 9457).
#pragma once

#include <grpcpp/support/status.h>

#include <string>

#include "assent/v1/common.pb.h"
#include "base/status.h"

namespace assent::http_api {

inline constexpr char kProblemType[] = "application/problem+json";

struct Problem {
  int status = 500;  // Of HTTP.
  Code code = Code::kInternal;
  std::string detail;         // For people.
  v1::ErrorDetail more = {};  // For programs.
};

// Of a call's error, with the status that belongs to its code.
Problem ProblemOf(const grpc::Status& status);
// Of the HTTP shell itself, where a status of HTTP says more than the code's own.
Problem ProblemOf(int status, const Status& why);

// The HTTP status of each code.
int HttpStatus(Code code);

// {"title": "Conflict", "status": 409, "code": "FAILED_PRECONDITION", "reason": "NOT_ACTIVE",
// "detail": "..."}, and what else ErrorDetail has: retry_delay_ms, leader, gtrid.
std::string WriteProblem(const Problem& problem);

// The words that HTTP has for a status.
std::string StatusPhrase(int status);

}  // namespace assent::http_api
