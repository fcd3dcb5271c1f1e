// Room on the stack for messages of Protocol Buffers that are made, used and dropped in one
// function. On the heap each part of a message is an allocation of its own.
#pragma once

#include <google/protobuf/arena.h>

#include <array>
#include <cstddef>

namespace assent::rpc {

// What does not fit goes to the heap.
class StackArena {
 public:
  // Lives as long as the arena.
  template <typename Message>
  Message& Make() {
    // Protobuf 35 has no Arena::CreateMessage, and in 3.21 Arena::Create puts fields on the heap.
    return *Message::default_instance().New(&arena_);
  }

 private:
  static constexpr size_t kBytes = 4096;

  alignas(std::max_align_t) std::array<char, kBytes> room_;
  google::protobuf::Arena arena_{room_.data(), room_.size()};
};

}  // namespace assent::rpc
