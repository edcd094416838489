#pragma once
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/stubs/common.h>

#include <string>
#include <string_view>

/// What differs between Protobuf 3.21 and its successors, which are built on Abseil.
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
#else
using ErrorText = absl::string_view;
/// Never thrown: these versions end the process instead.
struct FailedCheck {
  std::string message() const { return {}; }
};
inline void silence_library() { absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal); }
#endif

}  // namespace weir::schema::protobuf
