#include <hiredis/hiredis.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <system_error>

#include <fmt/format.h>

#include "processor/expr/text.h"
#include "processor/formats/rows/typed_row.h"
#include "processor/sinks/connectors/redis.h"
#include "processor/sinks/redis_reply.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

constexpr timeval kConnectTimeout{5, 0};
constexpr const char* kEpoch = "epoch";

using Command = std::vector<std::string>;

/// Keys of Redis. A hash of each output holds the numbers of its last rows and the epoch of their writer. It changes in
/// the same transaction as the rows, which WATCH ends if another node has changed it.
class RedisTarget final : public Target {
 public:
  RedisTarget(const TargetSetup& setup, RedisAddress address)
      : address_(std::move(address)),
        user_(setup.option("username")),
        password_(setup.secret),
        command_(setup.option("command")),
        key_(setup.option("key").empty() ? setup.table.name : setup.option("key")),
        length_max_(parse_int(setup.option("max-length"))),
        timeout_(setup.timeout),
        as_in_json_(setup.job.released || setup.option("encoding") == "json"),
        key_row_(setup.table.key_fields()),
        value_row_(setup.table.value_fields()) {}

  Result<LastRows> take_over(const TargetWriter& writer) override {
    writer_ = writer;
    state_key_ = "weir:" + writer.output;
    TRY(connect());
    TRY_ASSIGN(LastRows out, read_state());
    std::vector<Command> commands;
    if (writer.updating && known_epoch_ < writer.epoch) {
      out.clear();
      commands.push_back({"DEL", state_key_});
    }
    commands.push_back({"HSET", state_key_, kEpoch, std::to_string(writer.epoch)});
    TRY(commit(commands));
    return out;
  }

  Status write(std::span<const OutputRow> rows) override {
    TRY(read_state());
    if (command_ == "XADD") TRY(check_stream());
    std::vector<Command> commands;
    Command state{"HSET", state_key_, kEpoch, std::to_string(writer_.epoch)};  // Redis may have lost it
    std::map<int64_t, int64_t> last;
    for (const OutputRow& r : rows) {
      last[r.lane] = r.sequence;
      TRY(add_row(r, commands));
    }
    for (const auto& [lane, sequence] : last) {
      state.push_back(std::to_string(lane));
      state.push_back(std::to_string(sequence));
    }
    commands.push_back(std::move(state));
    return commit(commands);
  }

 private:
  using Context = std::unique_ptr<redisContext, decltype(&::redisFree)>;

  Status connect() {
    context_.reset(::redisConnectWithTimeout(address_.host.c_str(), address_.port, kConnectTimeout));
    if (!context_ || context_->err)
      return Error(ErrorCode::connection_failed, "Redis",
                   fmt::format("{} ({}, port {})", lost().detail, address_.host, address_.port));
    ::redisSetTimeout(context_.get(), {timeout_.count() / 1000, timeout_.count() % 1000 * 1000});
    replies_.emplace([this](std::string& out) { return read_more(out); });
    if (!password_.empty()) {
      TRY(run(user_.empty() ? Command{"AUTH", password_} : Command{"AUTH", user_, password_}));
    }
    if (!address_.database.empty()) TRY(run({"SELECT", address_.database}));
    return {};
  }

  Error lost() const {
    return {ErrorCode::connection_failed, "Redis", context_ ? std::string(context_->errstr) : "out of memory"};
  }

  void send(const Command& command) {
    std::vector<const char*> parts;
    std::vector<size_t> sizes;
    for (const std::string& part : command) {
      parts.push_back(part.data());
      sizes.push_back(part.size());
    }
    ::redisAppendCommandArgv(context_.get(), static_cast<int>(parts.size()), parts.data(), sizes.data());
  }

  static Error broken(int error_number) {
    return {ErrorCode::connection_failed, "Redis",
            error_number == EAGAIN ? "no answer within the table's 'timeout'"
                                   : std::generic_category().message(error_number)};
  }

  Status read_more(std::string& out) {
    if (std::chrono::steady_clock::now() > deadline_) return broken(EAGAIN);
    std::array<char, 16 << 10> bytes;
    ssize_t got = 0;
    while ((got = ::read(context_->fd, bytes.data(), bytes.size())) < 0)
      if (errno != EINTR) return broken(errno);
    if (got == 0) return Error(ErrorCode::connection_failed, "Redis", "Server closed the connection");
    out.append(bytes.data(), static_cast<size_t>(got));
    return {};
  }

  /// Sends the commands that wait, and takes one reply.
  Result<RedisReply> exchange() {
    for (int done = 0; done == 0;)
      if (::redisBufferWrite(context_.get(), &done) != REDIS_OK) return broken(errno);
    deadline_ = std::chrono::steady_clock::now() + timeout_;
    return replies_->next();
  }

  /// Unless Redis itself has sent the error, the connection is gone afterwards.
  Result<RedisReply> receive() {
    Result<RedisReply> reply = exchange();
    if (!reply) context_.reset();
    if (reply && reply->kind == RedisReply::Kind::error) return refusal(*reply);
    return reply;
  }

  Error refusal(const RedisReply& error) const {
    const std::string text = error.text.substr(0, 1000);
    if (text.starts_with("OOM") && command_ == "XADD" && !length_max_)
      return {ErrorCode::connection_failed, "Redis", text + " Trim the stream with XTRIM, and set 'max-length'"};
    for (const char* passes : {"LOADING", "BUSY", "OOM", "TRYAGAIN", "MASTERDOWN", "READONLY", "CLUSTERDOWN", "MISCONF",
                               "NOREPLICAS", "ERR max number of clients"})
      if (text.starts_with(passes)) return {ErrorCode::connection_failed, "Redis", text};
    const bool cluster = text.starts_with("MOVED") || text.starts_with("ASK") || text.starts_with("CROSSSLOT");
    const char* hint = cluster                      ? "; Redis Cluster is not supported, so name a single server"
                       : text.starts_with("NOPERM") ? "; the user needs the table's keys and ~weir:*"
                       : text.starts_with("NOAUTH") ? " Set 'password-file'"
                                                    : "";
    return {ErrorCode::invalid_config, "Redis", text + hint};
  }

  Result<RedisReply> run(const Command& command) {
    if (!context_) return Error(ErrorCode::connection_failed, "Redis", "not connected");
    send(command);
    return receive();
  }

  /// The last rows. From now on, a change by another node ends commit().
  Result<LastRows> read_state() {
    TRY(run({"WATCH", state_key_}));
    TRY_ASSIGN(const RedisReply found, run({"HGETALL", state_key_}));
    LastRows out;
    known_epoch_ = 0;
    for (size_t i = 0; i + 1 < found.elements.size(); i += 2) {
      const std::string &name = found.elements[i].text, &text = found.elements[i + 1].text;
      int64_t value = 0, lane = 0;
      std::from_chars(text.data(), text.data() + text.size(), value);
      if (name == kEpoch) known_epoch_ = value;
      if (std::from_chars(name.data(), name.data() + name.size(), lane).ec == std::errc()) out[lane] = value;
    }
    return known_epoch_ > writer_.epoch ? Result<LastRows>(fenced()) : Result<LastRows>(std::move(out));
  }
  static Error fenced() { return {ErrorCode::invalid_producer_epoch, "Redis", "another node writes these rows"}; }

  Status commit(const std::vector<Command>& commands) {
    send({"MULTI"});
    for (const Command& c : commands) send(c);
    send({"EXEC"});
    Status refused;
    for (size_t i = 0; i <= commands.size(); ++i) {
      auto queued = receive();
      if (!queued && (!context_ || queued.code() == ErrorCode::connection_failed)) return queued.error();
      if (!queued && refused) refused = queued.error();
    }
    auto done = receive();
    if (!refused) return refused;
    if (!done) return done.error();
    // The writer begins again, and then learns which node it is.
    if (done->kind == RedisReply::Kind::nil)
      return Error(ErrorCode::connection_failed, "Redis", "another node has changed " + state_key_);
    for (const RedisReply& outcome : done->elements)
      if (outcome.kind == RedisReply::Kind::error) return refusal(outcome);
    return {};
  }

  /// XADD fails for a key of another type, but the rest of its transaction takes effect, and the rows would count as
  /// written. No other command here depends on what the key holds.
  Status check_stream() {
    TRY_ASSIGN(const RedisReply type, run({"TYPE", key_}));
    const std::string held = type.text.substr(0, 100);
    if (held == "stream" || held == "none") return {};
    return Error(ErrorCode::invalid_config, "Redis", fmt::format("`{}` holds a {}, not a stream", key_, held));
  }

  std::string text_of(const TypedValue& value) const {
    if (as_in_json_ || value.is_null()) return value.text();
    if (value.type().kind == TypeKind::bytes) return std::string(value.vector.strings[0]);
    if (!value.type().is_decimal()) return value.text();
    std::string digits;  // without an exponent
    append_json_value(digits, value.vector, 0, {.plain_decimals = true});
    if (value.type().scale > 0) digits.erase(digits.find_last_not_of('0') + 1);
    if (digits.ends_with('.')) digits.pop_back();
    return digits;
  }

  /// "KEY:COLUMN:COLUMN". Different rows get different keys, with as few escapes as that takes: numbers and times have
  /// a fixed number of colons, and one other column may have any.
  Result<std::string> row_key(const OutputRow& row) {
    TRY(key_row_.read(*row.key));
    const auto has_any_text = [](const TypedValue& v) {
      return v.type().is_text() || v.type().kind == TypeKind::bytes || v.type().is_collection() ||
             v.type().kind == TypeKind::row;
    };
    auto texts_left = as_in_json_ ? 0 : std::ranges::count_if(key_row_.values(), has_any_text);
    std::string out = key_;
    for (const TypedValue& v : key_row_.values()) {
      const bool escapes = has_any_text(v) && --texts_left > 0;
      out += ':';
      for (const char c : text_of(v)) out.append(escapes && (c == ':' || c == '\\') ? "\\" : "").push_back(c);
    }
    return out;
  }

  Status add_row(const OutputRow& row, std::vector<Command>& out) {
    if (command_ == "PUBLISH") return out.push_back({"PUBLISH", key_, row.value}), Status();
    std::string key = key_;
    if (command_ != "XADD") {
      TRY_ASSIGN(key, row_key(row));
    }
    if (row.deletes) return out.push_back({"DEL", key}), Status();
    if (command_ == "SET") return out.push_back({"SET", key, row.value}), Status();
    Command fields = command_ == "XADD" ? Command{"XADD", key, "*"} : Command{"HSET", key};
    if (length_max_) fields.insert(fields.end() - 1, {"MAXLEN", std::to_string(*length_max_)});
    const size_t before = fields.size();
    TRY(value_row_.read(row.value));
    for (const TypedValue& v : value_row_.values()) {
      if (v.is_null()) continue;
      fields.push_back(v.name);
      fields.push_back(text_of(v));
    }
    if (command_ == "HSET") out.push_back({"DEL", key});  // columns that are NULL now
    if (fields.size() > before) out.push_back(std::move(fields));
    return {};
  }

  const RedisAddress address_;
  const std::string user_, password_, command_, key_;
  const std::optional<int64_t> length_max_;  // of a stream
  const std::chrono::milliseconds timeout_;
  const bool as_in_json_;
  TypedRow key_row_, value_row_;
  Context context_{nullptr, &::redisFree};
  std::optional<RedisReplyReader> replies_;
  std::chrono::steady_clock::time_point deadline_;  // of the awaited reply
  TargetWriter writer_;
  std::string state_key_;
  int64_t known_epoch_ = 0;  // of the last writer
};

}  // namespace

MadeTarget make_redis_target(const TargetSetup& setup) {
  TRY_ASSIGN(RedisAddress address, redis_address(setup.option("url")));
  return std::unique_ptr<Target>(std::make_unique<RedisTarget>(setup, std::move(address)));
}

}  // namespace weir::processor
