#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <functional>

#include <fmt/format.h>

#include "base/text/saved_text.h"
#include "base/text/utf8.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/client/producer.h"
#include "tools/manage/settings.h"

/// `weir produce`: each line of standard input is a record.
namespace weir::cli {
namespace {

struct ProduceArgs {
  ClusterOptions cluster;
  std::string topic, key_separator, acks = "all", codec = "none";
  std::vector<std::string> headers;
  int partition = -1;
  int skip_lines = 0;
  bool empty_is_null = false, no_create = false, binary = false;
};

constexpr size_t kBatchBytes = 256 << 10, kBatchRecords = 5'000;

class LineProducer {
 public:
  LineProducer(const ProduceArgs& args, client::Client& client, client::ProducerOptions options)
      : args_(args), client_(client), producer_(client_, options) {}

  Status init() {
    for (const std::string& h : args_.headers) {
      TRY_ASSIGN(auto pair, parse_pair(h));
      headers_.push_back(std::move(pair));
    }
    return {};
  }

  Status line(std::string_view text) {
    client::OutRecord record;
    record.timestamp = wall_now_ms();
    record.headers = headers_;
    if (!args_.key_separator.empty()) {
      if (size_t at = text.find(args_.key_separator); at != std::string_view::npos) {
        record.key = text.substr(0, at);
        text.remove_prefix(at + args_.key_separator.size());
      }
    }
    if (!text.empty() || !args_.empty_is_null) record.value = text;
    TRY_ASSIGN(PartitionId partition, partition_of(record));
    Batch& batch = batches_[partition];
    batch.bytes += text.size() + (record.key ? record.key->size() : 0) + 20;
    batch.records.push_back(std::move(record));
    if (batch.bytes < kBatchBytes && batch.records.size() < kBatchRecords) return {};
    return send(partition, batch);
  }

  Status flush() {
    for (auto& [partition, batch] : batches_) {
      if (!batch.records.empty()) TRY(send(partition, batch));
    }
    return {};
  }

  int64_t written() const { return written_; }

 private:
  struct Batch {
    std::vector<client::OutRecord> records;
    size_t bytes = 0;
  };

  /// Records without a key go to one partition until its batch is sent, so that batches get large. They share the
  /// partition's batch with records that have a key, so all records keep the order of their lines.
  Result<PartitionId> partition_of(const client::OutRecord& record) {
    if (args_.partition >= 0) return args_.partition;
    if (record.key) return producer_.partition_for(args_.topic, record.key);
    if (!keyless_) {
      TRY_ASSIGN(keyless_, producer_.partition_for(args_.topic, std::nullopt));
    }
    return *keyless_;
  }

  Status send(PartitionId partition, Batch& batch) {
    if (partition == keyless_) keyless_.reset();
    TRY(producer_.send({args_.topic, partition}, batch.records));
    written_ += static_cast<int64_t>(batch.records.size());
    batch.records.clear();
    batch.bytes = 0;
    // Do not disturb the text that the user is typing.
    if (!typed_) show_progress(fmt::format("{} records written", grouped(written_)));
    return {};
  }

  const ProduceArgs& args_;
  client::Client& client_;
  client::Producer producer_;
  std::vector<std::pair<std::string, std::string>> headers_;
  std::map<PartitionId, Batch> batches_;
  std::optional<PartitionId> keyless_;  // where the next record without a key goes
  const bool typed_ = ::isatty(STDIN_FILENO);
  int64_t written_ = 0;
};

/// Whether reading standard input would block; collected records are then sent first.
bool input_pauses() {
  pollfd p{STDIN_FILENO, POLLIN, 0};
  return ::poll(&p, 1, 0) == 0;
}

/// Calls `line` for each line of standard input, and `pause` before it waits for more.
Status read_lines(const ProduceArgs& args, const std::function<Status(std::string_view)>& line,
                  const std::function<Status()>& pause) {
  TextDecoder decoder;
  std::string pending;
  std::vector<char> chunk(64 << 10);
  int64_t number = 0;
  for (bool more = true; more;) {
    if (input_pauses()) TRY(pause());
    ssize_t n = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return failed(fmt::format("standard input: {}", std::strerror(errno)), ErrorCode::io_error);
    more = n > 0;
    size_t from = 0, end = pending.size();
    const std::string_view bytes(chunk.data(), static_cast<size_t>(n));
    if (args.binary)
      pending += bytes;
    else
      more ? decoder.feed(bytes, pending) : decoder.finish(pending);
    if (!more && !pending.empty() && pending.back() != '\n') pending += '\n';
    for (; (end = pending.find('\n', end)) != std::string::npos; from = ++end) {
      const std::string_view text = std::string_view(pending).substr(from, end - from);
      if (++number <= args.skip_lines) continue;
      if (!args.binary && find_invalid_utf8(text) != std::string_view::npos)
        return failed(check_utf8(text, number).error().detail + ", or pass --binary to write the bytes as they are",
                      ErrorCode::invalid_argument);
      TRY(line(text));
    }
    pending.erase(0, from);
  }
  return {};
}

/// A file is read once before anything is written, so that it can be sent again when it is mended.
Status check_file(const ProduceArgs& args) {
  struct stat input {};
  if (args.binary || ::fstat(STDIN_FILENO, &input) != 0 || !S_ISREG(input.st_mode)) return {};
  const off_t start = ::lseek(STDIN_FILENO, 0, SEEK_CUR);
  const auto nothing = [](auto...) { return Status(); };
  TRY(read_lines(args, nothing, nothing));
  ::lseek(STDIN_FILENO, start, SEEK_SET);
  return {};
}

Status run(const ProduceArgs& args) {
  client::ProducerOptions options;
  if (args.acks == "all" || args.acks == "-1")
    options.acks = -1;
  else if (args.acks == "1" || args.acks == "0")
    options.acks = args.acks == "1" ? 1 : 0;
  else
    return usage(fmt::format("--acks {}: expected all, 1 or 0", args.acks));
  auto codec = wire::parse_compression(args.codec);
  if (!codec) return usage(fmt::format("-z {}: expected none, gzip, snappy, lz4 or zstd", args.codec));
  options.compression = *codec;
  TRY(check_file(args));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  options.delivery_timeout_ms = args.cluster.timeout_s * 1000;
  TRY(client.topic(args.topic, !args.no_create));
  LineProducer producer(args, client, options);
  TRY(producer.init());
  if (shows_progress() && ::isatty(STDIN_FILENO))
    fmt::print(stderr, "Each line becomes a record of {}; Ctrl-D ends.\n", args.topic);
  Status status = read_lines(
      args, [&](std::string_view text) { return producer.line(text); }, [&] { return producer.flush(); });
  // The lines before one that is no text are written, so that the count says where to go on.
  if (status || status.code() == ErrorCode::invalid_argument)
    if (Status flushed = producer.flush(); !flushed) status = flushed;
  show_progress("");
  if (args.cluster.json)
    fmt::print("{{\"records\":{}}}\n", producer.written());
  else if (shows_progress() || !status)
    fmt::print(stderr, "{} record{} written to {}{}.\n", grouped(producer.written()),
               producer.written() == 1 ? "" : "s", args.topic,
               options.acks == 0 ? " (nobody acknowledged them: --acks 0)" : "");
  return status;
}

}  // namespace

void add_produce(Command& app) {
  auto* cmd = app.add_subcommand("produce", "Write each line of standard input as a record");
  auto args = std::make_shared<ProduceArgs>();
  cmd->add_option("TOPIC", &args->topic, "Topic to write to; created if it does not exist")->required();
  cmd->add_option("-k,--key-separator", &args->key_separator, "Text that separates a line's key from its value");
  cmd->add_option("-p,--partition", &args->partition, "Partition to write to (default: by key, else round-robin)")
      ->range(0, 1'000'000);
  cmd->add_option("-H,--header", &args->headers, "NAME=VALUE header for every record; repeatable")->one_value_each();
  cmd->add_option("-z,--compression", &args->codec, "Codec: none, gzip, snappy, lz4 or zstd")->show_default();
  cmd->add_option("--acks", &args->acks, "Acknowledgements to wait for: all (idempotent), 1 or 0")->show_default();
  cmd->add_flag("-Z,--empty-is-null", &args->empty_is_null, "Write an empty value as null (a tombstone)");
  cmd->add_option("--skip-lines", &args->skip_lines,
                  "Lines to leave out at the start, such as the header of a CSV file")
      ->range(0, INT32_MAX);
  cmd->add_flag("--binary", &args->binary, "Take the input as bytes instead of text: only LF ends a line");
  cmd->add_flag("--no-create", &args->no_create, "Fail if the topic does not exist");
  add_cluster_options(*cmd, args->cluster);
  set_action(*cmd, [args] { return run(*args); });
}

}  // namespace weir::cli
