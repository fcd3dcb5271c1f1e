// Limits on the lists in a request, checked before the request is decoded. An empty list entry
// takes two bytes on the wire and up to a hundred in memory, so the size limit alone does not bound
// memory.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "base/status.h"

namespace assent::rpc {

// A request up to this size is decoded at once, and only its service checks it.
inline constexpr size_t kUncheckedBytesMax = 8 << 10;

// The maximum number of entries in a repeated field of a request.
size_t EntriesMax(const google::protobuf::FieldDescriptor& list);
// The INVALID_ARGUMENT error for a longer list. `where` names the list.
Status TooManyEntries(const std::string& where, const google::protobuf::FieldDescriptor& list);

// Scans an encoded message. INVALID_ARGUMENT: a list is too long, or the encoding is invalid.
Status CheckLists(std::string_view encoded, const google::protobuf::Descriptor& type);

// CheckLists, then decodes.
Status DecodeRequest(const grpc::ByteBuffer& encoded, google::protobuf::Message* request);

}  // namespace assent::rpc
