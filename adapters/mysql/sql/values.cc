#include "adapters/mysql/sql/values.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <limits>
#include <utility>

#include "adapters/mysql/sql/arithmetic.h"

namespace assent::adapters::mysql {
namespace {

constexpr unsigned kBinaryCharset = 63;

// The SQL name of a type. `bytes` is its name with the binary character set; null for numbers.
struct TypeName {
  enum_field_types type;
  const char* text;
  const char* bytes;
};
constexpr std::array kTypeNames = {
    TypeName{MYSQL_TYPE_TINY, "TINYINT", nullptr},
    TypeName{MYSQL_TYPE_SHORT, "SMALLINT", nullptr},
    TypeName{MYSQL_TYPE_INT24, "MEDIUMINT", nullptr},
    TypeName{MYSQL_TYPE_LONG, "INT", nullptr},
    TypeName{MYSQL_TYPE_LONGLONG, "BIGINT", nullptr},
    TypeName{MYSQL_TYPE_FLOAT, "FLOAT", nullptr},
    TypeName{MYSQL_TYPE_DOUBLE, "DOUBLE", nullptr},
    TypeName{MYSQL_TYPE_DECIMAL, "DECIMAL", nullptr},
    TypeName{MYSQL_TYPE_NEWDECIMAL, "DECIMAL", nullptr},
    TypeName{MYSQL_TYPE_BIT, "BIT", "BIT"},
    TypeName{MYSQL_TYPE_NULL, "NULL", "NULL"},
    TypeName{MYSQL_TYPE_DATE, "DATE", "DATE"},
    TypeName{MYSQL_TYPE_TIME, "TIME", "TIME"},
    TypeName{MYSQL_TYPE_DATETIME, "DATETIME", "DATETIME"},
    TypeName{MYSQL_TYPE_TIMESTAMP, "TIMESTAMP", "TIMESTAMP"},
    TypeName{MYSQL_TYPE_YEAR, "YEAR", "YEAR"},
    TypeName{MYSQL_TYPE_JSON, "JSON", "JSON"},
    TypeName{kVector, "VECTOR", "VECTOR"},
    TypeName{MYSQL_TYPE_GEOMETRY, "GEOMETRY", "GEOMETRY"},
    TypeName{MYSQL_TYPE_ENUM, "ENUM", "ENUM"},
    TypeName{MYSQL_TYPE_SET, "SET", "SET"},
    TypeName{MYSQL_TYPE_STRING, "CHAR", "BINARY"},
    TypeName{MYSQL_TYPE_VARCHAR, "VARCHAR", "VARBINARY"},
    TypeName{MYSQL_TYPE_VAR_STRING, "VARCHAR", "VARBINARY"},
    TypeName{MYSQL_TYPE_TINY_BLOB, "TINYTEXT", "TINYBLOB"},
    TypeName{MYSQL_TYPE_BLOB, "TEXT", "BLOB"},
    TypeName{MYSQL_TYPE_MEDIUM_BLOB, "MEDIUMTEXT", "MEDIUMBLOB"},
    TypeName{MYSQL_TYPE_LONG_BLOB, "LONGTEXT", "LONGBLOB"},
};

std::string NameOf(const MYSQL_FIELD& field) {
  enum_field_types type = field.type;
  if (type == MYSQL_TYPE_STRING && (field.flags & ENUM_FLAG) != 0) type = MYSQL_TYPE_ENUM;
  if (type == MYSQL_TYPE_STRING && (field.flags & SET_FLAG) != 0) type = MYSQL_TYPE_SET;
  const auto* name = std::find_if(kTypeNames.begin(), kTypeNames.end(),
                                  [type](const TypeName& known) { return known.type == type; });
  if (name == kTypeNames.end()) return "UNKNOWN";
  const bool number = name->bytes == nullptr;
  if (!number) return field.charsetnr == kBinaryCharset ? name->bytes : name->text;
  std::string text = name->text;
  if ((field.flags & UNSIGNED_FLAG) != 0) text += " UNSIGNED";
  if ((field.flags & ZEROFILL_FLAG) != 0) text += " ZEROFILL";
  return text;
}

bool HoldsBytes(const MYSQL_FIELD& field) {
  if (field.type == kVector) return true;
  switch (field.type) {
    case MYSQL_TYPE_GEOMETRY:
      return true;
    case MYSQL_TYPE_STRING:
    case MYSQL_TYPE_VARCHAR:
    case MYSQL_TYPE_VAR_STRING:
    case MYSQL_TYPE_TINY_BLOB:
    case MYSQL_TYPE_BLOB:
    case MYSQL_TYPE_MEDIUM_BLOB:
    case MYSQL_TYPE_LONG_BLOB:
      return field.charsetnr == kBinaryCharset && (field.flags & (ENUM_FLAG | SET_FLAG)) == 0;
    default:
      return false;
  }
}

// Numbers are little-endian.
uint64_t TakeUnsigned(const unsigned char** at, size_t bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < bytes; ++i) number |= static_cast<uint64_t>((*at)[i]) << (8 * i);
  *at += bytes;
  return number;
}

// A length of 1 to 9 bytes.
size_t TakeLength(const unsigned char** at) {
  const unsigned char first = *(*at)++;
  switch (first) {
    case 252:
      return TakeUnsigned(at, 2);
    case 253:
      return TakeUnsigned(at, 3);
    case 254:
      return TakeUnsigned(at, 8);
    default:
      return first;
  }
}

template <typename Real>
Real TakeReal(const unsigned char** at) {
  Real real;
  std::memcpy(&real, *at, sizeof real);
  *at += sizeof real;
  return real;
}

Value Unsigned(uint64_t number) {
  if (number > static_cast<uint64_t>(std::numeric_limits<int64_t>::max())) {
    return std::to_string(number);
  }
  return static_cast<int64_t>(number);
}

Value TakeInteger(const unsigned char** at, size_t bytes, bool is_unsigned) {
  const uint64_t number = TakeUnsigned(at, bytes);
  if (is_unsigned) return Unsigned(number);
  const size_t unused = 64 - 8 * bytes;
  return static_cast<int64_t>(number << unused) >> unused;
}

// The shortest decimal that identifies this FLOAT, so that writing it back stores the same value.
double Widen(float narrow) {
  std::array<char, 32> text{};
  auto written = std::to_chars(text.data(), text.data() + text.size(), narrow);
  double wide = narrow;
  std::from_chars(text.data(), written.ptr, wide);
  return wide;
}

// Big-endian. A value that does not fit int64_t is returned as bytes, not as decimal text, because
// a BIT column would store the characters of that text.
Value Bits(std::string_view bytes) {
  uint64_t number = 0;
  for (char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  if (number > static_cast<uint64_t>(std::numeric_limits<int64_t>::max())) {
    return Bytes{std::string(bytes)};
  }
  return static_cast<int64_t>(number);
}

// ".678901", with as many digits as the column has. An expression without a declared precision has
// six, or none if the fraction is zero.
std::string Fraction(uint64_t microseconds, unsigned decimals) {
  constexpr unsigned kMicrosecondDigits = 6;
  if (decimals > kMicrosecondDigits) decimals = microseconds == 0 ? 0 : kMicrosecondDigits;
  if (decimals == 0) return "";
  std::array<char, 24> text{};
  std::snprintf(text.data(), text.size(), ".%06u", static_cast<unsigned>(microseconds));
  return std::string(text.data(), 1 + decimals);
}

// The protocol omits trailing parts that are zero.
std::string TakeDate(const unsigned char** at, const ResultColumn& column) {
  const size_t length = TakeLength(at);
  const unsigned char* from = *at;
  *at += length;
  auto part = [&from, end = *at](size_t bytes) {
    return from < end ? static_cast<unsigned>(TakeUnsigned(&from, bytes)) : 0U;
  };
  const unsigned year = part(2), month = part(1), day = part(1);
  const unsigned hour = part(1), minute = part(1), second = part(1);
  std::array<char, 64> text{};
  if (column.type == MYSQL_TYPE_DATE) {
    std::snprintf(text.data(), text.size(), "%04u-%02u-%02u", year, month, day);
    return text.data();
  }
  std::snprintf(text.data(), text.size(), "%04u-%02u-%02u %02u:%02u:%02u", year, month, day, hour,
                minute, second);
  return text.data() + Fraction(part(4), column.decimals);
}

std::string TakeTime(const unsigned char** at, const ResultColumn& column) {
  const size_t length = TakeLength(at);
  const unsigned char* from = *at;
  *at += length;
  auto part = [&from, end = *at](size_t bytes) {
    return from < end ? static_cast<unsigned>(TakeUnsigned(&from, bytes)) : 0U;
  };
  const bool negative = part(1) != 0;
  const unsigned days = part(4), hours = part(1), minute = part(1), second = part(1);
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%s%02u:%02u:%02u", negative ? "-" : "",
                24 * days + hours, minute, second);
  return text.data() + Fraction(part(4), column.decimals);
}

Value TextOrBytes(const ResultColumn& column, std::string_view text) {
  if (column.type == MYSQL_TYPE_BIT) return Bits(text);
  if (column.holds_bytes) return Bytes{std::string(text)};
  return std::string(text);
}

template <typename Number>
Value Parse(std::string_view text) {
  Number number{};
  auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) return std::string(text);
  if constexpr (std::is_same_v<Number, uint64_t>) {
    return Unsigned(number);
  } else {
    return number;
  }
}

}  // namespace

std::vector<ResultColumn> FormOf(const MYSQL_FIELD* fields, size_t count) {
  std::vector<ResultColumn> columns;
  columns.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    columns.push_back({.type = fields[i].type,
                       .is_unsigned = (fields[i].flags & UNSIGNED_FLAG) != 0,
                       .holds_bytes = HoldsBytes(fields[i]),
                       .decimals = fields[i].decimals});
  }
  return columns;
}

std::vector<Column> ColumnsOf(const MYSQL_FIELD* fields, size_t count) {
  std::vector<Column> columns;
  columns.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    columns.push_back(
        {.name = std::string(fields[i].name, fields[i].name_length), .type = NameOf(fields[i])});
  }
  return columns;
}

void SkipBinary(const ResultColumn& column, const unsigned char** at) {
  switch (column.type) {
    case MYSQL_TYPE_NULL:
      return;
    case MYSQL_TYPE_TINY:
      *at += 1;
      return;
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_YEAR:
      *at += 2;
      return;
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG:
    case MYSQL_TYPE_FLOAT:
      *at += 4;
      return;
    case MYSQL_TYPE_LONGLONG:
    case MYSQL_TYPE_DOUBLE:
      *at += 8;
      return;
    default:
      break;
  }
  const size_t length = TakeLength(at);
  *at += length;
}

Value ReadBinary(const ResultColumn& column, const unsigned char** at) {
  switch (column.type) {
    case MYSQL_TYPE_NULL:
      return std::monostate{};
    case MYSQL_TYPE_TINY:
      return TakeInteger(at, 1, column.is_unsigned);
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_YEAR:
      return TakeInteger(at, 2, column.is_unsigned);
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG:
      return TakeInteger(at, 4, column.is_unsigned);
    case MYSQL_TYPE_LONGLONG:
      return TakeInteger(at, 8, column.is_unsigned);
    case MYSQL_TYPE_FLOAT:
      return Widen(TakeReal<float>(at));
    case MYSQL_TYPE_DOUBLE:
      return TakeReal<double>(at);
    case MYSQL_TYPE_DATE:
    case MYSQL_TYPE_DATETIME:
    case MYSQL_TYPE_TIMESTAMP:
      return TakeDate(at, column);
    case MYSQL_TYPE_TIME:
      return TakeTime(at, column);
    default:
      break;
  }
  const size_t length = TakeLength(at);
  const std::string_view text(reinterpret_cast<const char*>(*at), length);
  *at += length;
  return TextOrBytes(column, text);
}

Value ReadText(const ResultColumn& column, std::string_view text) {
  switch (column.type) {
    case MYSQL_TYPE_TINY:
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_YEAR:
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG:
    case MYSQL_TYPE_LONGLONG:
      return column.is_unsigned ? Parse<uint64_t>(text) : Parse<int64_t>(text);
    case MYSQL_TYPE_FLOAT:
    case MYSQL_TYPE_DOUBLE:
      return Parse<double>(text);
    default:
      return TextOrBytes(column, text);
  }
}

void Binding::Add(enum_field_types type, const void* value, size_t size) {
  MYSQL_BIND bind{};
  bind.buffer_type = type;
  bind.buffer = const_cast<void*>(value);  // Only read, for parameters.
  bind.buffer_length = size;
  binds_.push_back(bind);
  types_ += static_cast<char>(type);
  bytes_ += size;
}

std::variant<Binding, std::string> Binding::Make(const std::string& sql,
                                                 const std::vector<Value>& parameters) {
  static constexpr int32_t kBooleans[] = {0, 1};
  Binding binding;
  binding.binds_.reserve(parameters.size());
  binding.decimals_.reserve(parameters.size());  // Bound by address.
  std::vector<Place> places;
  auto place_of = [&](size_t i) {
    if (places.empty()) places = PlacesOf(sql);
    // If the counts differ, the server tokenizes differently, and the places can't be matched.
    return places.size() == parameters.size() ? places[i] : Place::kText;
  };
  auto add_text = [&binding](enum_field_types type, const std::string& text) {
    binding.Add(type, text.data(), text.size());
  };
  auto add_decimal = [&](const std::string& text, Place place) {
    if (place != Place::kDividend) return add_text(MYSQL_TYPE_NEWDECIMAL, text);
    add_text(MYSQL_TYPE_NEWDECIMAL, binding.decimals_.emplace_back(AsDividend(text)));
  };
  for (size_t i = 0; i < parameters.size(); ++i) {
    const Value& value = parameters[i];
    if (const auto* truth = std::get_if<bool>(&value)) {
      binding.Add(MYSQL_TYPE_LONG, &kBooleans[*truth ? 1 : 0], sizeof kBooleans[0]);
    } else if (const auto* integer = std::get_if<int64_t>(&value)) {
      binding.Add(MYSQL_TYPE_LONGLONG, integer, sizeof *integer);
    } else if (const auto* real = std::get_if<double>(&value)) {
      binding.Add(MYSQL_TYPE_DOUBLE, real, sizeof *real);
    } else if (const auto* text = std::get_if<std::string>(&value)) {
      const Place place = IsPlainDecimal(*text) ? place_of(i) : Place::kText;
      if (place == Place::kText) {
        add_text(MYSQL_TYPE_STRING, *text);
      } else {
        add_decimal(*text, place);
      }
    } else if (const auto* bytes = std::get_if<Bytes>(&value)) {
      add_text(MYSQL_TYPE_BLOB, bytes->value);  // Text would be declared UTF-8.
    } else if (const auto* decimal = std::get_if<Decimal>(&value)) {
      if (!FitsDecimal(decimal->value)) {
        return "parameter " + std::to_string(i + 1) + ", the decimal " + decimal->value +
               ", exceeds the precision of MariaDB and MySQL (65 digits, 30 after the decimal "
               "point): round it, or pass it as text";
      }
      add_decimal(decimal->value, place_of(i));
    } else {
      binding.Add(MYSQL_TYPE_NULL, nullptr, 0);
    }
  }
  return binding;
}

}  // namespace assent::adapters::mysql
