// Decimal numbers as databases print them, added and compared without rounding. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace assent::coordinator {

class ExactNumber {
 public:
  ExactNumber() = default;
  // Parses text such as "-12.50". nullopt for any other format, including an exponent.
  static std::optional<ExactNumber> Parse(std::string_view text);

  void Add(const ExactNumber& other);
  // Negative, zero or positive if this number is less than, equal to or greater than `other`.
  int Compare(const ExactNumber& other) const;
  std::string Text() const;

 private:
  bool IsZero() const { return digits_ == std::string(digits_.size(), '0'); }
  // The digits, zero-padded to `scale` fractional digits and `size` digits in total.
  std::string Padded(size_t scale, size_t size) const;

  bool negative_ = false;
  std::string digits_ = "0";  // Without the point.
  size_t scale_ = 0;          // The number of fractional digits.
};

}  // namespace assent::coordinator
