#pragma once
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/stubs/common.h>

#include <string>
#include <string_view>

/// What differs between Protobuf 3.21 and its successors, which are built on Abseil. They also return names as views.
#if GOOGLE_PROTOBUF_VERSION < 4022000
#define WEIR_PROTOBUF_ON_ERROR AddError
#else
#include <absl/log/globals.h>
#define WEIR_PROTOBUF_ON_ERROR RecordError
#endif

namespace weir::schema::protobuf {

#if GOOGLE_PROTOBUF_VERSION < 4022000
using ErrorText = const std::string&;
using FailedCheck = google::protobuf::FatalException;
inline void silence_library() { google::protobuf::SetLogHandler(nullptr); }
inline bool is_proto3(const google::protobuf::FileDescriptor& file) {
  return file.syntax() == google::protobuf::FileDescriptor::SYNTAX_PROTO3;
}
inline bool has_optional_keyword(const google::protobuf::FieldDescriptor& field) {
  return field.has_optional_keyword();
}
#else
using ErrorText = absl::string_view;
/// Never thrown: these versions end the process instead.
struct FailedCheck {
  std::string message() const { return {}; }
};
inline void silence_library() { absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal); }
inline bool is_proto3(const google::protobuf::FileDescriptor& file) {
  google::protobuf::FileDescriptorProto heading;
  file.CopyHeadingTo(&heading);
  return heading.syntax() == "proto3";
}
inline bool has_optional_keyword(const google::protobuf::FieldDescriptor& field) {
  if (!is_proto3(*field.file())) return !field.is_required() && !field.is_repeated() && !field.containing_oneof();
  google::protobuf::FieldDescriptorProto declared;
  field.CopyTo(&declared);
  return declared.proto3_optional();
}
#endif

}  // namespace weir::schema::protobuf
