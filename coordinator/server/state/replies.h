// How the driver answers calls.
#pragma once

#include <functional>
#include <variant>

#include "link/words.h"

namespace assent::coordinator {

using link::Reason;
using link::Refusal;

template <typename T>
using Answer = std::variant<T, Refusal>;

// Runs once, on the driver thread, and must not block.
template <typename T>
using Reply = std::function<void(Answer<T>)>;

}  // namespace assent::coordinator
