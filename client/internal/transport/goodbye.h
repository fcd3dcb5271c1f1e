// The last word of a process that ends by exit() or by returning from main, and so without the
// destructors of what is still in use.
#pragma once

#include <memory>

namespace assent::client::internal {

class Coordinators;

// Calls its SayGoodbye then, if it still exists. A forked child says nothing: what it has is its
// parent's.
void SayGoodbyeAtExit(const std::shared_ptr<Coordinators>& coordinators);

}  // namespace assent::client::internal
