#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/producer.h"
#include "tools/admin/manage/topics.h"

/// What applications ask of a cluster. It shares nothing with tools/admin/copy, which is under test.
namespace weir::model {

struct StoredRecord {
  Offset offset = 0;
  std::string key;
  std::optional<std::string> value;
};

/// All committed records. It waits a moment for the markers of transactions that have just ended.
Result<std::vector<StoredRecord>> read_partition(client::Client& client, const TopicPartition& tp);
/// Returns -1 if the group has no offset there.
Result<Offset> committed_offset(client::Client& client, const std::string& group, const TopicPartition& tp);
Status commit_offset(client::Client& client, const std::string& group, const TopicPartition& tp, Offset offset);
Status create_topic(client::Client& client, const manage::NewTopic& topic);
/// Topics that do not exist are no error.
Status remove_topics(client::Client& client, const std::vector<std::string>& topics);

/// One transaction of a new producer. It stays open for ten minutes unless it is ended.
class Transaction {
 public:
  /// Also aborts what an earlier producer with this id has left open.
  static Result<Transaction> begin(client::Client& client, const std::string& id);

  /// At most once for each partition.
  Status write(const TopicPartition& tp, const std::vector<client::OutRecord>& records);
  Status commit_offset(const std::string& group, const TopicPartition& tp, Offset offset);
  Status end(bool commit);

 private:
  Transaction(client::Client& client, std::string id) : client_(&client), id_(std::move(id)) {}

  client::Client* client_;
  std::string id_;
  ProducerId producer_ = kNoProducerId;
  ProducerEpoch epoch_ = -1;
};

}  // namespace weir::model
