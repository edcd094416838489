#pragma once
#include <string>
#include <utility>
#include <vector>

#include "base/util/rng.h"
#include "base/wire/records/metadata_record.h"
#include "replication/controller/controller_options.h"
#include "replication/controller/partition_change.h"
#include "replication/decider/decider.h"
#include "replication/metadata/image_builder.h"
#include "replication/metadata/metadata_records.h"

namespace weir::replication {

/// What the controller's decisions are based on: the metadata with everything it has appended, committed or not.
/// Created from the committed image when the node becomes the active controller, and dropped when it no longer is.
class ControllerState {
 public:
  explicit ControllerState(const MetadataImage& committed) : builder_(committed) {}
  void replay(const wire::MetadataRecord& record) { builder_.replay(record); }
  const MetadataImage& image() const { return builder_.state(); }

 private:
  ImageBuilder builder_;
};

inline constexpr const char* kElrFeature = "eligible.leader.replicas.version";

template <class Response>
using ControllerDecision = Decision<wire::MetadataRecord, Response>;

/// What every decision may read.
struct ControllerContext {
  const MetadataImage& image;
  const ControllerOptions& options;
  Random& random;
  Offset log_end = 0;  // where the decision's first record goes
  LastChoice last_choice = {};
  std::set<BrokerId> unheard = {};  // brokers that this controller has not heard from yet: they may be dead
};

/// An error for one part of a request, with Kafka's message for the client.
struct PartError {
  ErrorCode code = ErrorCode::none;
  std::string message;
};

}  // namespace weir::replication
