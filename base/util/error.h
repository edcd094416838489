#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir {

/// All error codes: Kafka's by their numbers, ours below -100 (error_codes.def).
enum class ErrorCode : int16_t {
#define X(number, name, kind, phrase) name = number,
#include "base/util/error_codes.def"
#undef X
};

/// The identifier as in error_codes.def, e.g. "not_leader_or_follower".
std::string_view error_name(ErrorCode code);
/// Kafka's spelling, e.g. "NOT_LEADER_OR_FOLLOWER".
std::string error_wire_name(ErrorCode code);
/// One sentence for a person.
std::string_view error_phrase(ErrorCode code);
/// Whether a client may try again unchanged.
bool error_is_retriable(ErrorCode code);

/// An error code, a static phrase that names the place, and a detail for the person who reads it.
/// Programs decide by `code` and `form`, never by the texts.
struct Error {
  /// How much of the message for a user `detail` is.
  enum class Form : uint8_t {
    fragment,  // it needs the code's phrase
    reason,    // it replaces the code's phrase, but names no next step
    complete,  // it is the whole message
    relayed,   // it is the whole message, and comes from a node's route or another server
  };

  ErrorCode code = ErrorCode::unknown_server_error;
  Form form = Form::fragment;
  const char* where = "";
  std::string detail;

  Error(ErrorCode c) : code(c) {}  // NOLINT: an error code is an error
  Error(ErrorCode c, const char* w) : code(c), where(w) {}
  Error(ErrorCode c, const char* w, std::string d, Form f = Form::fragment);
  static Error reason(ErrorCode c, const char* w, std::string d);
  static Error complete(ErrorCode c, const char* w, std::string d);
  // Not inline: every TRY would carry a copy of std::string's code on a path that is rarely taken.
  Error(const Error&);
  Error(Error&&) noexcept;
  Error& operator=(const Error&);
  Error& operator=(Error&&) noexcept;
  ~Error();

  bool is_complete() const { return form == Form::complete || form == Form::relayed; }
  /// "WHERE: phrase (detail)", for logs and responses.
  std::string message() const;
};

}  // namespace weir
