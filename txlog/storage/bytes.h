// Little-endian numbers in byte strings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace assent::txlog {

template <typename Number>
void PutNumber(std::string& out, Number value) {
  for (size_t i = 0; i < sizeof value; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

// The caller has checked that the bytes are there.
template <typename Number>
Number GetNumber(std::string_view bytes, size_t offset) {
  Number value = 0;
  for (size_t i = 0; i < sizeof value; ++i) {
    value |= static_cast<Number>(static_cast<Number>(static_cast<uint8_t>(bytes[offset + i]))
                                 << (8 * i));
  }
  return value;
}

// Consumes fields from the front. After a failure, every field reads as zero or empty.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : bytes_(bytes) {}

  template <typename Number>
  Number Take() {
    const std::string_view field = TakeBytes(sizeof(Number));
    return ok_ ? GetNumber<Number>(field, 0) : 0;
  }
  std::string_view TakeBytes(size_t size) {
    if (size > bytes_.size()) Fail();
    if (!ok_) return {};
    const std::string_view field = bytes_.substr(0, size);
    bytes_.remove_prefix(size);
    return field;
  }
  void Fail() { ok_ = false; }

  bool ok() const { return ok_; }
  bool done() const { return ok_ && bytes_.empty(); }
  size_t left() const { return bytes_.size(); }

 private:
  std::string_view bytes_;
  bool ok_ = true;
};

}  // namespace assent::txlog
