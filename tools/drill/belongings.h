#pragma once
#include <string>
#include <vector>

#include "tools/admin/client/client.h"

namespace weir::drill {

class JobRunner;

/// What a run puts into a cluster besides its records.
struct Belongings {
  std::string topic, run;
  bool owns_topic = false, has_flood = false;

  std::string transactions_topic() const { return topic + "-transactions-" + run; }
  std::string job_topic() const { return topic + "-counts-" + run; }
  std::string flood_topic() const { return topic + "-flood-" + run; }
  /// Removes whatever of it exists; the job only if `jobs` is given. Returns a sentence for each thing that is left.
  std::vector<std::string> remove(client::Client& client, JobRunner* jobs) const;
};

struct NewTopic {
  std::string name;
  int partitions, brokers;
  bool expires = false;    // its records are deleted after a few minutes, also if the drill's process is killed
  bool is_tiered = false;  // its records leave the disks within seconds
};
/// With up to three replicas. Succeeds if the topic exists.
Status create_topic(client::Client& client, const NewTopic& topic);

}  // namespace weir::drill
