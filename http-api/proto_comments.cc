#include "http-api/proto_comments.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <google/protobuf/descriptor.pb.h>

#include "http-api/json.h"

namespace assent::http_api {
namespace {

constexpr unsigned char kDescriptorSet[] = {
#include <descriptor_set.pb.h>
};

template <typename Descriptor>
std::string CommentOf(const Descriptor* descriptor) {
  google::protobuf::SourceLocation source;
  if (descriptor == nullptr || !descriptor->GetSourceLocation(&source)) return "";
  const std::string text = source.leading_comments + source.trailing_comments;
  return absl::StrJoin(absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty()), " ");
}

}  // namespace

ProtoComments::ProtoComments() {
  google::protobuf::FileDescriptorSet files;
  if (!files.ParseFromArray(kDescriptorSet, sizeof(kDescriptorSet))) return;
  for (const auto& file : files.file()) pool_.BuildFile(file);
}

std::string ProtoComments::Of(const google::protobuf::FieldDescriptor& field) const {
  const auto* found = pool_.FindFieldByName(field.full_name());
  std::string text = CommentOf(found);
  const auto* values = found == nullptr ? nullptr : found->enum_type();
  for (int i = 0; values != nullptr && i < values->value_count(); ++i) {
    const std::string comment = CommentOf(values->value(i));
    if (comment.empty()) continue;
    text.append(text.empty() ? "" : " ").append(ShortName(*values->value(i))).append(": ");
    text += comment;
  }
  return text;
}

std::string ProtoComments::Of(const google::protobuf::Descriptor& message) const {
  return CommentOf(pool_.FindMessageTypeByName(message.full_name()));
}

std::string ProtoComments::Of(const google::protobuf::MethodDescriptor& method) const {
  return CommentOf(pool_.FindMethodByName(method.full_name()));
}

}  // namespace assent::http_api
