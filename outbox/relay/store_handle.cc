#include "outbox/relay/store_handle.h"

namespace assent::outbox {

Status StoreHandle::Open() {
  if (is_open()) return Ok();
  auto session = database_.manager.OpenSqlSession();
  if (!session.ok()) return session.status();
  store_ = MakeStore(database_.kind, *std::move(session));
  return Ok();
}

}  // namespace assent::outbox
