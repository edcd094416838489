#pragma once
#include <optional>
#include <vector>

#include "base/text/diag.h"
#include "base/wire/codec.h"
#include "log/txn_marker.h"

namespace weir::broker {

struct ProducerIdAndEpoch {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = -1;
  auto operator<=>(const ProducerIdAndEpoch&) const = default;
};

/// The longest id that the key of a record can hold.
inline constexpr size_t kKeyBytesMax = INT16_MAX;

/// One record of an internal topic. Key and value begin with their version; that of the key tells the record's type.
struct CoordinatorRecord {
  Buffer key;
  std::optional<Buffer> value;             // none: a tombstone
  ProducerIdAndEpoch producer{};           // set if the record is part of a transaction
  std::optional<log::TxnMarker> marker{};  // set, instead of key and value, if the record ends that transaction
};
using CoordinatorRecords = std::vector<CoordinatorRecord>;

template <class Key, class Value>
CoordinatorRecord make_record(const Key& key, const Value& value, int16_t value_version = Value::kMaxVersion) {
  return {wire::encode_versioned(key), wire::encode_versioned(value, value_version)};
}

template <class Key>
CoordinatorRecord make_tombstone(const Key& key) {
  return {wire::encode_versioned(key), std::nullopt};
}

/// Returns whether the record is of Key's type. If so, calls `visit(key, value)`, where a tombstone has no value. A
/// record that cannot be decoded is logged and skipped.
template <class Key, class Value, class Visit>
bool visit_record(const CoordinatorRecord& record, Visit&& visit) {
  const int16_t type = record.key.size() < 2 ? int16_t{-1} : load_be<int16_t>(record.key.data());
  if (type < Key::kMinVersion || type > Key::kMaxVersion) return false;
  const Result<Key> key = wire::decode_versioned<Key>(record.key);
  Result<Value> value = record.value ? wire::decode_versioned<Value>(*record.value) : Value{};
  if (key && value)
    visit(*key, record.value ? std::optional(std::move(*value)) : std::nullopt);
  else
    WEIR_WARN("a coordinator's record of type {} cannot be decoded and is skipped", type);
  return true;
}

/// The group id with which the record's key begins, if it is one of these types.
template <class... Keys>
std::optional<std::string> group_in_key(const CoordinatorRecord& record) {
  wire::Reader key(record.key.bytes());
  const auto type = key.fixed<int16_t>();
  if (((type != Keys::kMaxVersion) && ...)) return std::nullopt;
  const int32_t size = key.string_length(false);
  if (size < 0 || !key.ok()) return std::nullopt;
  return std::string(as_string(key.raw(static_cast<size_t>(size))));
}

/// An error as a field of a response.
inline int16_t error_number(ErrorCode code) { return static_cast<int16_t>(code); }

/// A response that has nothing but the error's code and message.
template <class Response>
Response error_response(const Error& error) {
  return {.error_code = error_number(error.code),
          .error_message = error.detail.empty() ? std::string(error_phrase(error.code)) : error.detail};
}

}  // namespace weir::broker
