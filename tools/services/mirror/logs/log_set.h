#pragma once
#include <map>
#include <memory>
#include <optional>

#include "tools/admin/manage/survey.h"
#include "tools/services/mirror/logs/log_cursor.h"

namespace weir::mirror {

/// The partitions of one side, for work on many of them. They share requests.
class LogSet {
 public:
  using Batches = std::map<TopicPartition, Buffer>;
  using Appended = std::map<TopicPartition, Result<Offset>>;

  virtual ~LogSet() = default;
  /// The log lives as long as the set.
  virtual SideLog& log(const TopicPartition& tp) = 0;
  /// Announces that these logs are about to be read from these offsets, in this order. It replaces the last
  /// announcement. The next end() of each log is its end at the time of this call.
  virtual Status expect(const manage::Offsets& reads) = 0;
  /// SideLog::append() for each batch.
  virtual Appended append(const Batches& batches) = 0;
};

/// Retries as its client does.
class ClientLogSet final : public LogSet {
 public:
  ClientLogSet(client::Client& client, const char* where) : client_(client), where_(where) {}

  SideLog& log(const TopicPartition& tp) override;
  Status expect(const manage::Offsets& reads) override;
  Appended append(const Batches& batches) override;

 private:
  class Member;
  struct Read {
    Offset from = 0;
    std::optional<SideLog::Chunk> chunk{};
  };

  /// Nothing if the log has to fetch for itself.
  std::optional<SideLog::Chunk> take_read(const TopicPartition& tp, Offset from);
  /// One fetch for this log and the next ones.
  void read_ahead(const TopicPartition& first);
  /// Sends one request to each leader, and replaces the results of these batches.
  void produce(const Batches& batches, Appended& results);

  client::Client& client_;
  const char* where_;
  std::map<TopicPartition, std::unique_ptr<SideLog>> logs_;
  std::map<TopicPartition, Read> reads_;
  manage::Offsets ends_;
};

}  // namespace weir::mirror
