#include "base/http/compression.h"

#define ZLIB_CONST
#include <brotli/decode.h>
#include <zlib.h>

#include <array>
#include <memory>

#include "base/check.h"

namespace assent::http {
namespace {

// Added to zlib's window size, these select the format.
constexpr int kGzipFormat = 16;
constexpr int kGzipOrZlibFormat = 32;

// Passes all of `input` through `step`. `output` may be null. False: an error, or too much output.
bool Pump(z_stream& stream, int (*step)(z_stream*, int), std::string_view input, size_t bytes_max,
          std::string* output) {
  stream.next_in = reinterpret_cast<const Bytef*>(input.data());
  stream.avail_in = static_cast<uInt>(input.size());
  std::array<char, 16 << 10> part{};
  while (true) {
    stream.next_out = reinterpret_cast<Bytef*>(part.data());
    stream.avail_out = part.size();
    const int result = step(&stream, Z_FINISH);
    if (stream.total_out > bytes_max) return false;
    if (output != nullptr) output->append(part.data(), part.size() - stream.avail_out);
    if (result == Z_STREAM_END) return stream.avail_in == 0;
    if (stream.avail_out > 0) return false;
  }
}

}  // namespace

std::string Gzip(std::string_view text) {
  constexpr int kDefaultMemoryLevel = 8;
  z_stream stream{};
  ASSENT_CHECK(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + kGzipFormat,
                            kDefaultMemoryLevel, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string data;
  ASSENT_CHECK(Pump(stream, deflate, text, data.max_size(), &data));
  deflateEnd(&stream);
  return data;
}

Result<std::string> Inflate(std::string_view data, size_t bytes_max) {
  z_stream stream{};
  ASSENT_CHECK(inflateInit2(&stream, MAX_WBITS + kGzipOrZlibFormat) == Z_OK);
  // The first pass only measures, so that refused data costs no memory.
  bool ok = Pump(stream, inflate, data, bytes_max, nullptr);
  const size_t size = stream.total_out;
  std::string text;
  if (ok) {
    text.reserve(size);
    ok = inflateReset(&stream) == Z_OK && Pump(stream, inflate, data, bytes_max, &text);
  }
  inflateEnd(&stream);
  if (ok) return text;
  if (size > bytes_max) return Status(Code::kOutOfRange, "the decompressed body is too large");
  return InvalidArgument("the body is not valid gzip or deflate data: check Content-Encoding");
}

Result<std::string> DecodeBrotli(std::string_view data, size_t bytes_max) {
  const std::unique_ptr<BrotliDecoderState, void (*)(BrotliDecoderState*)> decoder(
      BrotliDecoderCreateInstance(nullptr, nullptr, nullptr), BrotliDecoderDestroyInstance);
  ASSENT_CHECK(decoder != nullptr);
  const auto* input = reinterpret_cast<const uint8_t*>(data.data());
  size_t unread = data.size();
  std::string text;
  std::array<char, 16 << 10> part{};
  BrotliDecoderResult result = BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT;
  while (result == BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT) {
    auto* output = reinterpret_cast<uint8_t*>(part.data());
    size_t room = part.size();
    result = BrotliDecoderDecompressStream(decoder.get(), &unread, &input, &room, &output, nullptr);
    text.append(part.data(), part.size() - room);
    if (text.size() > bytes_max) {
      return Status(Code::kOutOfRange, "the decompressed body is too large");
    }
  }
  if (result == BROTLI_DECODER_RESULT_SUCCESS && unread == 0) return text;
  return InvalidArgument("the body is not valid Brotli data: check Content-Encoding");
}

}  // namespace assent::http
