#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "http-api/json.h"
#include "http-api/scalar.h"

namespace assent::http_api {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

std::string Fields(const Descriptor& type) {
  std::string names;
  for (int i = 0; i < type.field_count(); ++i) {
    names += (i == 0 ? "" : ", ") + std::string(type.field(i)->name());
  }
  return names.empty() ? "it has none" : "it has " + names;
}

// Told by the parser what comes next, it fills the messages in which that belongs. So a body takes
// no other form in between, and can't be nested deeper than its message.
class Reader final : public nlohmann::json_sax<nlohmann::json> {
 public:
  explicit Reader(Message* message) : root_(message) {}

  Status status() const { return status_; }

  bool null() override { return Take({Scalar::Kind::kNull, "null"}); }
  bool boolean(bool value) override {
    return Take({Scalar::Kind::kBoolean, value ? "true" : "false"});
  }
  bool number_integer(int64_t value) override {
    return Take({Scalar::Kind::kNumber, std::to_string(value)});
  }
  bool number_unsigned(uint64_t value) override {
    return Take({Scalar::Kind::kNumber, std::to_string(value)});
  }
  bool number_float(double, const std::string& text) override {
    return Take({Scalar::Kind::kNumber, text});
  }
  bool string(std::string& text) override { return Take({Scalar::Kind::kText, std::move(text)}); }
  bool binary(nlohmann::json::binary_t&) override { return false; }  // Not in texts.

  bool start_object(size_t) override {
    if (places_.empty()) {
      places_.push_back({.message = root_});
      return true;
    }
    Place& at = places_.back();
    if (at.field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) return Refuse("an object");
    if (at.field->is_repeated() != at.in_list) return Refuse("an object");
    const Reflection& of = *at.message->GetReflection();
    Message* inner =
        at.in_list ? of.AddMessage(at.message, at.field) : of.MutableMessage(at.message, at.field);
    places_.push_back({.message = inner});
    return true;
  }
  bool key(std::string& name) override {
    Place& at = places_.back();
    const Descriptor& type = *at.message->GetDescriptor();
    at.field = type.FindFieldByName(name);
    // protobuf's own mapping knows this name, too.
    if (at.field == nullptr) at.field = type.FindFieldByCamelcaseName(name);
    if (at.field == nullptr) {
      return Fail(Where(places_.size() - 1) + " has no field \"" + name + "\": " + Fields(type));
    }
    const bool set =
        !at.field->is_repeated() && at.message->GetReflection()->HasField(*at.message, at.field);
    if (!at.given.insert(at.field).second || set) {
      return Fail(Where() + " is given twice: keep one");
    }
    return true;
  }
  bool end_object() override {
    places_.pop_back();
    if (!places_.empty()) ++places_.back().index;
    return true;
  }
  bool start_array(size_t) override {
    if (places_.empty()) return Refuse("a list");
    Place& at = places_.back();
    if (!at.field->is_repeated() || at.in_list) return Refuse("a list");
    at.in_list = true;
    at.index = 0;
    return true;
  }
  bool end_array() override {
    places_.back().in_list = false;
    return true;
  }
  bool parse_error(size_t, const std::string&, const nlohmann::json::exception& error) override {
    // Behind "[json.exception.parse_error.101] ".
    const std::string what = error.what();
    return Fail("the body is no JSON: " + what.substr(what.find("] ") + 2));
  }

 private:
  struct Place {
    Message* message;
    const FieldDescriptor* field = nullptr;  // Whose value comes.
    bool in_list = false;                    // Behind its "[".
    size_t index = 0;
    std::set<const FieldDescriptor*> given{};
  };

  bool Take(const Scalar& scalar) {
    if (places_.empty()) return Refuse(Shown(scalar));
    Place& at = places_.back();
    const bool value = at.field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE &&
                       IsValue(*at.field->message_type());
    // As if it were not there.
    if (scalar.kind == Scalar::Kind::kNull && !at.in_list) return true;
    if (at.field->is_repeated() != at.in_list) return Refuse(Shown(scalar));
    if (scalar.kind == Scalar::Kind::kNull && !value) return Refuse(Shown(scalar));
    if (!Set(scalar, *at.field, at.message)) return Refuse(Shown(scalar));
    ++at.index;
    return true;
  }

  // "statements[0].sql", of the first `depth` places.
  std::string Where(size_t depth) const {
    std::string where;
    for (size_t i = 0; i < depth; ++i) {
      const Place& at = places_[i];
      where += (i == 0 ? "" : ".") + std::string(at.field->name());
      if (at.in_list) where += "[" + std::to_string(at.index) + "]";
    }
    return where.empty() ? "the body" : where;
  }
  std::string Where() const { return Where(places_.size()); }

  bool Refuse(const std::string& found) {
    std::string expected = "an object {...}";
    if (!places_.empty()) {
      const Place& at = places_.back();
      const bool list = at.field->is_repeated() && !at.in_list;
      expected = list ? "a list [...]" : Expected(*at.field);
    }
    return Fail(Where() + " is " + found + ": give " + expected);
  }
  bool Fail(const std::string& why) {
    status_ = InvalidArgument(why);
    return false;
  }

  Message* const root_;
  std::vector<Place> places_;
  Status status_;
};

}  // namespace

Status ReadJson(std::string_view text, Message* message) {
  Reader reader(message);
  if (nlohmann::json::sax_parse(text.begin(), text.end(), &reader)) return Ok();
  return reader.status();
}

}  // namespace assent::http_api
