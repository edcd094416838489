#pragma once
#include <string>

#include "tools/client/consumer.h"
#include "tools/client/producer.h"

namespace weir::cli {

/// An internal topic with one partition, whose records make up a state. Its leader shrinks it by appending the whole
/// state once more and deleting what came before.
class StateTopic {
 public:
  /// Reads the topic to its end. A missing topic is created if `create` is set, otherwise it counts as empty.
  Status open(bool create);
  /// Reads new records; waits up to half a second for the first one. Pointers into the state become invalid.
  Status poll();

 protected:
  StateTopic(client::Client& client, std::string topic);
  ~StateTopic() = default;
  Status write(const client::OutRecord& record);

 private:
  virtual void take(const wire::RecordView& record) = 0;
  /// Forgets all records, as they will be read again.
  virtual void clear() = 0;
  Status read_all();
  Status read_more();

  client::Client& client_;
  const TopicPartition tp_;
  client::Consumer consumer_;
  client::Producer producer_;
};

}  // namespace weir::cli
