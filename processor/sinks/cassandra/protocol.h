#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/result.h"

/// The messages of Cassandra's native protocol, version 4, that a writer needs. No I/O.
namespace weir::processor::cassandra {

inline constexpr const char* kSystem = "Cassandra";
inline constexpr size_t kHeaderBytes = 9, kResponseBytesMax = 1 << 20;
inline constexpr uint16_t kConsistencyOne = 1;

enum class Opcode : uint8_t {
  error = 0,
  startup = 1,
  ready = 2,
  authenticate = 3,
  query = 7,
  result = 8,
  prepare = 9,
  execute = 10,
  auth_response = 15,
  auth_success = 16
};

enum class CqlKind : uint16_t {
  custom,
  ascii,
  bigint,
  blob,
  boolean,
  counter,
  decimal,
  double_,
  float_,
  int_,
  timestamp = 11,
  uuid,
  text,
  varint,
  timeuuid,
  inet,
  date,
  time,
  smallint,
  tinyint,
  list = 32,
  map,
  set,
  udt = 48,
  tuple
};

struct CqlType {
  CqlKind kind = CqlKind::custom;
  std::vector<CqlType> parts{};            // a list's element; a map's key and value; fields
  std::vector<std::string> field_names{};  // Only a user-defined type has them.
  size_t floats = 0;                       // the size of a vector<float, N>, which is `custom`
};

template <class T>
void put_number(std::string& out, T value) {
  value = byteswap_if_little(value);
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}
/// With a length of four bytes.
void put_bytes(std::string& out, std::string_view bytes);

struct Request {
  Opcode opcode;
  std::string body;

  static Request startup();
  static Request login(const std::string& user, const std::string& password);
  /// For the schema, where consistency does not matter.
  static Request query(std::string_view statement, const std::vector<std::string>& values);
  static Request prepare(std::string_view statement);
  void append_frame(std::string& out, uint16_t stream) const;
};

struct Prepared {
  std::string id;
  std::vector<CqlType> variables;

  /// `values` has one for each variable, as by put_bytes(). Without a timestamp, the server chooses it.
  Request execute(uint16_t consistency, std::string_view values = {}, std::optional<int64_t> timestamp_us = {}) const;
};

using Rows = std::vector<std::vector<std::string>>;  // NULL is ""

struct Response {
  uint16_t stream = 0;
  Opcode opcode = Opcode::error;
  /// Errors: invalid_record for an invalid request; not_enough_replicas and connection_failed for what may pass;
  /// otherwise invalid_config.
  Status status{};
  Rows rows{};
  Prepared prepared{};
};

/// Takes a response from the front of `bytes`; nullopt if it is not complete yet. Errors: malformed.
Result<std::optional<Response>> take_response(std::string_view& bytes);

}  // namespace weir::processor::cassandra
