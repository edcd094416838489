#pragma once
#include <optional>
#include <string>
#include <vector>

#include "replication/metadata/image_builder.h"

namespace weir::replication {

/// Turns committed records into images and passes each one to the listeners, in the order in which the listeners were
/// added.
class Publisher {
 public:
  explicit Publisher(std::string cluster_id);

  /// A snapshot follows: the records replayed until the next publish() replace everything before them.
  void start_over() { loaded_.emplace(image_->cluster_id); }
  void replay(const std::vector<wire::MetadataRecord>& records);
  void set_controller(BrokerId controller, LeaderEpoch epoch) { builder_.set_controller(controller, epoch); }
  /// Publishes the records replayed so far, all below `offset`. Does nothing if nothing changed.
  void publish(Offset offset);

  /// If there is anything in the current image, the listener receives all of it at once.
  void add_listener(MetadataListener& listener);
  const ImagePtr& image() const { return image_; }
  /// Includes the records that are not published yet.
  const MetadataImage& replayed() const { return (loaded_ ? *loaded_ : builder_).state(); }

 private:
  ImageBuilder builder_;
  std::optional<ImageBuilder> loaded_;
  ImagePtr image_;
  std::vector<MetadataListener*> listeners_;
};

}  // namespace weir::replication
