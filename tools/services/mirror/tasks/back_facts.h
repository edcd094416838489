#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/admin/copy/catalog.h"
#include "tools/services/mirror/logs/back_partition.h"
#include "tools/services/mirror/logs/survey_partition.h"

namespace weir::mirror {

/// What the way back knows before it changes anything.
struct BackFacts {
  struct Partition {
    ReturnProgress::Landmark at{};      // how far it has gone back; at first, the cut
    Offset cut = 0, start = 0;          // here
    RecordSurvey pending{};             // from `at` on
    std::string foreign_change{};       // see PartitionReturn
    Offset reused_from = kNoOffset;     // After a loss here, new records got the offsets from this one to `at`.
    int32_t replicas = 0, in_sync = 0;  // at the source; 0 if the partition is not there yet
  };
  struct Topic {
    copy::Topic here{};
    copy::Topic there{};                                 // if the source lacks it, as it would create it
    bool exists = true;                                  // at the source
    bool deleted_there = false, recreated_here = false;  // since the cutover
    bool refilled_here = false;                          // created again, by a restore of another topic
    bool resumed = false;                                // an interrupted run has left it read-only
    WallMillis cut_ms = 0;                               // for a new topic, the mirror's first cutover
    /// The source has refused to create the topic or its new partitions.
    std::optional<Error> refusal{};
    std::set<auth::Operation> denied{};     // to the mirror's user at the source
    std::optional<std::string> exposure{};  // see copy::Exposure
    std::vector<Partition> partitions{};
  };
  /// One whose offsets have to be set at the source.
  struct Group {
    std::string type{}, type_there{};
    std::set<std::string> topics{};
    bool occupied = false;  // it has members at the source
    bool denied = false;    // the mirror's user lacks Read on it there
    bool inexact = false;   // its place among the records that have gone back is unknown
  };
  /// What depends on the source's version.
  struct Source {
    bool has_old_formats = false;  // it obeys message.format.version
    bool caps_min_isr = true;      // min.insync.replicas counts as no more than the replicas
    bool alters_settings = true, sets_share_offsets = true;
  };
  struct Registry {
    bool is_missing = false;  // there are schemas here, and no registry for them is known
    bool is_locked = false;   // its mode forbids imports
    int64_t new_versions = 0;
    copy::Notes notes{};
  };

  WallMillis now = 0;
  std::map<std::string, Topic> topics{};
  std::map<std::string, Group> groups{};
  Source source{};
  Registry registry{};
  bool denies_producer_id = false;
};

}  // namespace weir::mirror
