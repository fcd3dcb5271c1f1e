#include "coordinator/server/backup/calls.h"

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

#include "coordinator/server/wire/fields.h"

namespace assent::coordinator {

Result<BackupCall> FromProto(const v1::BackupRequest&) { return BackupCall{}; }

Result<BackupPointCall> FromProto(const v1::BackupPointRequest& request) {
  constexpr size_t kNameBytesMax = 64;
  const std::string& name = request.name();
  const bool plain = std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("_.:-").find(static_cast<char>(c)) != std::string_view::npos;
  });
  if (name.empty() || name.size() > kNameBytesMax || !plain) {
    return InvalidArgument(
        "name '" + name +
        "': must be 1 to 64 letters, digits, '_', '.', ':' or '-', such as nightly-2026-12-24");
  }
  return BackupPointCall{.name = name};
}

void Fill(const BackupPointAnswer& from, v1::BackupPointReply* to) {
  for (const DatabasePosition& one : from.positions) {
    v1::DatabasePosition* position = to->add_positions();
    position->set_resource(one.resource);
    position->set_kind(one.kind);
    position->set_server(one.server);
    position->set_position(one.position);
  }
  FillUnasked(from.unasked, to->mutable_unasked());
  to->set_held_ms(LongMilliseconds(from.held));
}

}  // namespace assent::coordinator
