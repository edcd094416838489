#pragma once
#include <string>
#include <string_view>
#include <utility>

#include <protozero/pbf_reader.hpp>

#include "base/util/result.h"

/// Shorthands for protozero. Readers switch on tag_and_type(), so a field of another wire type counts as unknown.
namespace weir::processor::proto {

using Reader = protozero::pbf_reader;

constexpr uint32_t varint(uint32_t field) { return protozero::tag_and_type(field, protozero::pbf_wire_type::varint); }
constexpr uint32_t fixed(uint32_t field) { return protozero::tag_and_type(field, protozero::pbf_wire_type::fixed64); }
/// Messages and packed numbers have this wire type, too.
constexpr uint32_t bytes(uint32_t field) {
  return protozero::tag_and_type(field, protozero::pbf_wire_type::length_delimited);
}

inline std::string_view text(Reader& in) {
  const protozero::data_view view = in.get_view();
  return {view.data(), view.size()};
}

/// Goes to the next field with this number that is a message or a string.
inline bool next(Reader& in, uint32_t field) { return in.next(field, protozero::pbf_wire_type::length_delimited); }

/// The key of a KeyValue of OTLP, and its AnyValue.
inline std::pair<std::string_view, Reader> key_and_value(Reader in) {
  std::pair<std::string_view, Reader> out;
  while (in.next()) {
    if (in.tag_and_type() == bytes(1))
      out.first = text(in);
    else if (in.tag_and_type() == bytes(2))
      out.second = in.get_message();
    else
      in.skip();
  }
  return out;
}

/// Calls `read` with the reader of a message, which `what` names. Errors: its own; malformed.
template <class Read>
Status read(Reader message, const char* what, const Read& read) {
  try {
    return read(message);
  } catch (const protozero::exception& e) {
    return Error(ErrorCode::malformed, "protobuf", std::string(what) + " is not valid protobuf: " + e.what());
  }
}

template <class Read>
Status read_request(std::string_view request, const Read& read_it) {
  return read(Reader(request.data(), request.size()), "the request", read_it);
}

}  // namespace weir::processor::proto
