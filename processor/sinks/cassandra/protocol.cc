#include "processor/sinks/cassandra/protocol.h"

#include <re2/re2.h>

namespace weir::processor::cassandra {
namespace {

constexpr uint8_t kProtocolVersion = 4, kFromServer = 0x80;
constexpr uint8_t kHasValues = 0x01, kHasTimestamp = 0x20;
constexpr int kTypeDepthMax = 64;
constexpr size_t kResponsePartsMax = 65'535;  // types and cells

void put_short_bytes(std::string& out, std::string_view bytes) {
  put_number(out, static_cast<uint16_t>(bytes.size()));
  out += bytes;
}

/// Guardrails share the code of invalid rows, so only their names tell those that have nothing to do with the row.
ErrorCode code_of_invalid_request(const std::string& text) {
  static const RE2 kGuardrail(R"(^Guardrail (\w+) violated: )", RE2::Latin1);
  static const RE2 kAboutAllRows(R"(\w+_consistency_levels|user_timestamps|(max|min)imum_timestamp)");
  std::string guardrail;
  if (!RE2::PartialMatch(text, kGuardrail, &guardrail)) return ErrorCode::invalid_record;
  if (guardrail.find("disk_usage") != std::string::npos) return ErrorCode::connection_failed;
  return RE2::FullMatch(guardrail, kAboutAllRows) ? ErrorCode::invalid_config : ErrorCode::invalid_record;
}

ErrorCode code_of_server_error(uint32_t code, const std::string& text) {
  switch (code) {
    case 0x1000:  // unavailable
      return ErrorCode::not_enough_replicas;
    case 0x2200:
      return code_of_invalid_request(text);
    case 0x0000:  // server error
    case 0x2500:  // unprepared: the next connection prepares again
      return ErrorCode::connection_failed;
    default:  // 0x1…: overloaded, bootstrapping, timeouts and failures of replicas
      return code >> 12 == 1 ? ErrorCode::connection_failed : ErrorCode::invalid_config;
  }
}

/// Beyond its end or a limit it reads zeros, and is no longer ok().
class ResponseReader {
 public:
  explicit ResponseReader(std::string_view frame) : rest_(frame) {}
  bool ok() const { return ok_; }

  Response read() {
    take(1);
    const auto flags = number<uint8_t>();
    Response out{number<uint16_t>(), static_cast<Opcode>(number<uint8_t>())};
    take(4);
    skip_extras(flags);
    if (out.opcode == Opcode::error) {
      const auto code = number<uint32_t>();
      const std::string text(short_bytes().substr(0, 1000));
      out.status = Error(code_of_server_error(code, text), kSystem, text);
    } else if (out.opcode == Opcode::result) {
      read_result(out);
    }
    return out;
  }

 private:
  std::string_view take(size_t size) {
    ok_ = ok_ && size <= rest_.size();
    return ok_ ? std::exchange(rest_, rest_.substr(size)).substr(0, size) : "";
  }
  template <class T>
  T number() {
    const std::string_view taken = take(sizeof(T));
    return ok_ ? load_be<T>(as_bytes(taken).data()) : 0;
  }
  std::string_view short_bytes() { return take(number<uint16_t>()); }
  std::string_view bytes() { return take(std::max(number<int32_t>(), 0)); }
  bool admit_part() { return ok_ = ok_ && ++parts_ <= kResponsePartsMax; }

  void skip_extras(uint8_t flags) {
    constexpr uint8_t kCompressed = 1, kTraced = 2, kPayload = 4, kWarnings = 8;
    if (flags & kCompressed) ok_ = false;
    if (flags & kTraced) take(16);
    for (int n = flags & kWarnings ? number<uint16_t>() : 0; n > 0 && ok_; --n) short_bytes();
    for (int n = flags & kPayload ? number<uint16_t>() : 0; n > 0 && ok_; --n) {
      short_bytes();
      bytes();
    }
  }

  void read_result(Response& out) {
    constexpr uint32_t kRows = 2, kPrepared = 4, kOneTable = 1;
    const auto kind = number<uint32_t>();
    if (kind != kRows && kind != kPrepared) return;
    if (kind == kPrepared) out.prepared.id = short_bytes();
    const auto flags = number<uint32_t>(), columns = number<uint32_t>();
    if (kind == kPrepared) take(size_t{2} * number<uint32_t>());  // which variables are the partition key
    if (flags & kOneTable) {
      short_bytes();
      short_bytes();
    }
    for (uint32_t c = 0; c < columns && admit_part(); ++c) {
      for (int names = flags & kOneTable ? 1 : 3; names > 0; --names) short_bytes();
      CqlType type = read_type(0);
      if (kind == kPrepared) out.prepared.variables.push_back(std::move(type));
    }
    for (uint32_t n = kind == kRows ? number<uint32_t>() : 0; n > 0 && admit_part(); --n) {
      out.rows.emplace_back();
      for (uint32_t c = 0; c < columns && admit_part(); ++c) out.rows.back().emplace_back(bytes());
    }
  }

  CqlType read_type(int depth) {
    using enum CqlKind;
    static const RE2 kFloatVector(R"([\w.]*\.VectorType\([\w.]*\.FloatType *, *(\d{1,9})\))");
    if (depth > kTypeDepthMax) ok_ = false;
    CqlType out{static_cast<CqlKind>(number<uint16_t>())};
    if (out.kind == custom) RE2::FullMatch(std::string(short_bytes()), kFloatVector, &out.floats);
    if (out.floats > 0) out.parts.push_back({float_});
    if (out.kind == udt) {
      short_bytes();
      short_bytes();
    }
    int parts = out.kind == map ? 2 : out.kind == list || out.kind == set ? 1 : 0;
    if (out.kind == udt || out.kind == tuple) parts = number<uint16_t>();
    for (; parts > 0 && admit_part(); --parts) {
      if (out.kind == udt) out.field_names.emplace_back(short_bytes());
      out.parts.push_back(read_type(depth + 1));
    }
    return out;
  }

  std::string_view rest_;
  size_t parts_ = 0;
  bool ok_ = true;
};

}  // namespace

void put_bytes(std::string& out, std::string_view bytes) {
  put_number(out, static_cast<uint32_t>(bytes.size()));
  out += bytes;
}

Request Request::startup() {
  Request out{Opcode::startup, {}};
  put_number<uint16_t>(out.body, 2);
  for (const char* text : {"CQL_VERSION", "3.0.0", "DRIVER_NAME", "Weir"}) put_short_bytes(out.body, text);
  return out;
}

Request Request::login(const std::string& user, const std::string& password) {
  Request out{Opcode::auth_response, {}};
  put_bytes(out.body, '\0' + user + '\0' + password);
  return out;
}

Request Request::query(std::string_view statement, const std::vector<std::string>& values) {
  Request out{Opcode::query, {}};
  put_bytes(out.body, statement);
  put_number(out.body, kConsistencyOne);
  put_number(out.body, kHasValues);
  put_number(out.body, static_cast<uint16_t>(values.size()));
  for (const std::string& value : values) put_bytes(out.body, value);
  return out;
}

Request Request::prepare(std::string_view statement) {
  Request out{Opcode::prepare, {}};
  put_bytes(out.body, statement);
  return out;
}

Request Prepared::execute(uint16_t consistency, std::string_view values, std::optional<int64_t> timestamp_us) const {
  Request out{Opcode::execute, {}};
  out.body.reserve(id.size() + values.size() + 16);
  put_short_bytes(out.body, id);
  put_number(out.body, consistency);
  put_number<uint8_t>(out.body, kHasValues | (timestamp_us ? kHasTimestamp : 0));
  put_number(out.body, static_cast<uint16_t>(variables.size()));
  out.body += values;
  if (timestamp_us) put_number(out.body, *timestamp_us);
  return out;
}

void Request::append_frame(std::string& out, uint16_t stream) const {
  put_number(out, kProtocolVersion);
  put_number<uint8_t>(out, 0);
  put_number(out, stream);
  put_number(out, opcode);
  put_bytes(out, body);
}

Result<std::optional<Response>> take_response(std::string_view& bytes) {
  const auto bad = [](const char* why) { return Error(ErrorCode::malformed, kSystem, why); };
  const uint8_t* header = as_bytes(bytes).data();
  if (!bytes.empty() && header[0] != (kFromServer | kProtocolVersion))
    return bad("its response is not in version 4 of Cassandra's protocol");
  if (bytes.size() < kHeaderBytes) return std::optional<Response>();
  const size_t size = kHeaderBytes + load_be<uint32_t>(header + 5);
  if (size > kResponseBytesMax) return bad("its response has more than 1 MiB");
  if (bytes.size() < size) return std::optional<Response>();
  ResponseReader in(bytes.substr(0, size));
  std::optional<Response> out = in.read();
  if (!in.ok()) return bad("its response cannot be read");
  bytes.remove_prefix(size);
  return out;
}

}  // namespace weir::processor::cassandra
