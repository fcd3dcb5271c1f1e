#include "coordinator/core/queries/exact_number.h"

#include <algorithm>

namespace assent::coordinator {
namespace {

// `a` and `b` have the same length.
std::string Sum(const std::string& a, const std::string& b) {
  std::string sum(a.size() + 1, '0');
  int carry = 0;
  for (size_t i = a.size(); i-- > 0;) {
    const int digit = (a[i] - '0') + (b[i] - '0') + carry;
    sum[i + 1] = static_cast<char>('0' + digit % 10);
    carry = digit / 10;
  }
  sum[0] = static_cast<char>('0' + carry);
  return sum;
}

// `a` and `b` have the same length, and a >= b.
std::string Difference(const std::string& a, const std::string& b) {
  std::string difference(a.size(), '0');
  int borrow = 0;
  for (size_t i = a.size(); i-- > 0;) {
    const int digit = a[i] - b[i] - borrow;
    borrow = digit < 0 ? 1 : 0;
    difference[i] = static_cast<char>('0' + digit + 10 * borrow);
  }
  return difference;
}

}  // namespace

std::optional<ExactNumber> ExactNumber::Parse(std::string_view text) {
  ExactNumber number;
  if (!text.empty() && (text[0] == '-' || text[0] == '+')) {
    number.negative_ = text[0] == '-';
    text.remove_prefix(1);
  }
  const size_t point = text.find('.');
  const std::string_view whole = text.substr(0, point);
  const std::string_view part = point == text.npos ? "" : text.substr(point + 1);
  number.digits_ = std::string(whole) + std::string(part);
  number.scale_ = part.size();
  const bool plain = std::all_of(number.digits_.begin(), number.digits_.end(),
                                 [](char c) { return c >= '0' && c <= '9'; });
  if (!plain || number.digits_.empty()) return std::nullopt;
  return number;
}

std::string ExactNumber::Padded(size_t scale, size_t size) const {
  const std::string digits = digits_ + std::string(scale - scale_, '0');
  return std::string(size - digits.size(), '0') + digits;
}

void ExactNumber::Add(const ExactNumber& other) {
  const size_t scale = std::max(scale_, other.scale_);
  const size_t size =
      std::max(digits_.size() - scale_, other.digits_.size() - other.scale_) + scale;
  const std::string a = Padded(scale, size);
  const std::string b = other.Padded(scale, size);
  if (negative_ == other.negative_) {
    digits_ = Sum(a, b);
  } else if (a >= b) {
    digits_ = Difference(a, b);
  } else {
    digits_ = Difference(b, a);
    negative_ = other.negative_;
  }
  scale_ = scale;
  // Strip leading zeros, so that repeated additions don't lengthen the number.
  const size_t first = std::min(digits_.find_first_not_of('0'), digits_.size() - scale_);
  digits_.erase(0, first);
}

int ExactNumber::Compare(const ExactNumber& other) const {
  if (IsZero() && other.IsZero()) return 0;
  const bool below = negative_ && !IsZero();
  const bool other_below = other.negative_ && !other.IsZero();
  if (below != other_below) return below ? -1 : 1;
  const size_t scale = std::max(scale_, other.scale_);
  const size_t size =
      std::max(digits_.size() - scale_, other.digits_.size() - other.scale_) + scale;
  const int order = Padded(scale, size).compare(other.Padded(scale, size));
  return below ? -order : order;
}

std::string ExactNumber::Text() const {
  const std::string digits = digits_.size() > scale_ ? digits_ : Padded(scale_, scale_ + 1);
  const size_t whole = digits.size() - scale_;
  const size_t first = std::min(digits.find_first_not_of('0'), whole - 1);
  std::string text = negative_ && !IsZero() ? "-" : "";
  text += digits.substr(first, whole - first);
  if (scale_ > 0) text += "." + digits.substr(whole);
  return text;
}

}  // namespace assent::coordinator
