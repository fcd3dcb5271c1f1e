// The comments of the .proto files, which generated code omits.
#pragma once

#include <google/protobuf/descriptor.h>

#include <string>

namespace assent::http_api {

class ProtoComments {
 public:
  ProtoComments();

  // On one line; empty if there is none. That of an enum field includes those of the values.
  std::string Of(const google::protobuf::FieldDescriptor& field) const;
  std::string Of(const google::protobuf::Descriptor& message) const;
  std::string Of(const google::protobuf::MethodDescriptor& method) const;

 private:
  google::protobuf::DescriptorPool pool_;
};

}  // namespace assent::http_api
