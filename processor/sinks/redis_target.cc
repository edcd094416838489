#include <hiredis/hiredis.h>

#include <charconv>

#include <fmt/format.h>
#include <re2/re2.h>

#include "processor/expr/flat_json.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

constexpr timeval kConnectTimeout{5, 0}, kReplyTimeout{10, 0};
constexpr const char* kEpoch = "epoch";

using Command = std::vector<std::string>;
struct FreeReply {
  void operator()(redisReply* r) const { ::freeReplyObject(r); }
};
using Reply = std::unique_ptr<redisReply, FreeReply>;

/// Keys of Redis. A hash of each output holds the numbers of its last rows and the epoch of their writer. It changes in
/// the same transaction as the rows, which WATCH ends if another node has changed it.
class RedisTarget final : public Target {
 public:
  RedisTarget(const Table& table, std::string password)
      : url_(table.outside->option("url")),
        user_(table.outside->option("username")),
        password_(std::move(password)),
        command_(table.outside->option("command")),
        key_(table.outside->option("key").empty() ? table.name : table.outside->option("key")) {}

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
    Command state{"HSET", state_key_};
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
    static const RE2 kForm(R"(redis://(\[[0-9a-fA-F:.]+\]|[^:/?#@]+)(?::([0-9]+))?(?:/([0-9]+))?)");
    std::string host, database;
    int port = 6379;
    std::string port_text;
    if (!RE2::FullMatch(url_, kForm, &host, &port_text, &database))
      return Error(ErrorCode::invalid_argument, "Redis", "'url' does not have the form redis://HOST:PORT/DATABASE");
    if (!port_text.empty()) std::from_chars(port_text.data(), port_text.data() + port_text.size(), port);
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    context_.reset(::redisConnectWithTimeout(host.c_str(), port, kConnectTimeout));
    if (!context_ || context_->err) return lost();
    ::redisSetTimeout(context_.get(), kReplyTimeout);
    if (!password_.empty()) {
      TRY(run(user_.empty() ? Command{"AUTH", password_} : Command{"AUTH", user_, password_}));
    }
    if (!database.empty()) TRY(run({"SELECT", database}));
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

  Result<Reply> receive() {
    void* reply = nullptr;
    if (::redisGetReply(context_.get(), &reply) != REDIS_OK || !reply) return lost();
    Reply out(static_cast<redisReply*>(reply));
    if (out->type == REDIS_REPLY_ERROR) return refusal(out->str);
    return out;
  }

  /// Another attempt may cure what begins with these words.
  static Error refusal(const std::string& text) {
    bool passes = false;
    for (const char* word : {"LOADING", "BUSY", "OOM", "TRYAGAIN", "MASTERDOWN", "READONLY", "CLUSTERDOWN", "MISCONF"})
      passes = passes || text.starts_with(word);
    return {passes ? ErrorCode::connection_failed : ErrorCode::invalid_config, "Redis", text};
  }

  Result<Reply> run(const Command& command) {
    if (!context_) return Error(ErrorCode::connection_failed, "Redis", "not connected");
    send(command);
    return receive();
  }

  /// The last rows. From now on, a change by another node ends commit().
  Result<LastRows> read_state() {
    TRY(run({"WATCH", state_key_}));
    TRY_ASSIGN(const Reply found, run({"HGETALL", state_key_}));
    LastRows out;
    known_epoch_ = 0;
    for (size_t i = 0; i + 1 < found->elements; i += 2) {
      const std::string name(found->element[i]->str, found->element[i]->len);
      int64_t value = 0, lane = 0;
      const redisReply& text = *found->element[i + 1];
      std::from_chars(text.str, text.str + text.len, value);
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
      if (!queued && queued.code() == ErrorCode::connection_failed) return queued.error();
      if (!queued && refused) refused = queued.error();
    }
    auto done = receive();
    if (!refused) return refused;
    if (!done) return done.error();
    // The writer begins again, and then learns which node it is.
    if ((*done)->type == REDIS_REPLY_NIL)
      return Error(ErrorCode::connection_failed, "Redis", "another node has changed " + state_key_);
    for (size_t i = 0; i < (*done)->elements; ++i)
      if ((*done)->element[i]->type == REDIS_REPLY_ERROR) return refusal((*done)->element[i]->str);
    return {};
  }

  /// XADD fails for a key of another type, but the rest of its transaction takes effect, and the rows would count as
  /// written. No other command here depends on what the key holds.
  Status check_stream() {
    TRY_ASSIGN(const Reply type, run({"TYPE", key_}));
    const std::string_view held(type->str, type->len);
    if (held == "stream" || held == "none") return {};
    return Error(ErrorCode::invalid_config, "Redis", fmt::format("`{}` holds a {}, not a stream", key_, held));
  }

  /// "KEY:COLUMN:COLUMN"
  Result<std::string> row_key(const OutputRow& row) const {
    TRY_ASSIGN(const std::vector<JsonField> fields, parse_flat_json(*row.key));
    std::string out = key_;
    for (const JsonField& f : fields) out += ":" + f.text;
    return out;
  }

  Status add_row(const OutputRow& row, std::vector<Command>& out) const {
    if (command_ == "PUBLISH") return out.push_back({"PUBLISH", key_, row.value}), Status();
    std::string key = key_;
    if (command_ != "XADD") {
      TRY_ASSIGN(key, row_key(row));
    }
    if (row.deletes) return out.push_back({"DEL", key}), Status();
    if (command_ == "SET") return out.push_back({"SET", key, row.value}), Status();
    Command fields = command_ == "XADD" ? Command{"XADD", key, "*"} : Command{"HSET", key};
    const size_t before = fields.size();
    TRY_ASSIGN(const std::vector<JsonField> columns, parse_flat_json(row.value));
    for (const JsonField& f : columns) {
      if (f.kind == JsonField::Kind::null) continue;
      fields.push_back(f.name);
      fields.push_back(f.text);
    }
    if (command_ == "HSET") out.push_back({"DEL", key});  // columns that are NULL now
    if (fields.size() > before) out.push_back(std::move(fields));
    return {};
  }

  const std::string url_, user_, password_, command_, key_;
  Context context_{nullptr, &::redisFree};
  TargetWriter writer_;
  std::string state_key_;
  int64_t known_epoch_ = 0;  // of the last writer
};

}  // namespace

MadeTarget make_redis_target(const Table& table, const std::string& secret) {
  return std::unique_ptr<Target>(std::make_unique<RedisTarget>(table, secret));
}

}  // namespace weir::processor
