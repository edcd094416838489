#pragma once
#include "replication/metadata/image.h"
#include "replication/metadata/metadata_records.h"

namespace weir::replication {

/// The record that creates partition `i` of the topic as it is now.
wire::PartitionRecord partition_record(const TopicImage& topic, size_t i);

/// The content of a metadata snapshot (KIP-630): records that rebuild an image when they are replayed in this order.
/// They are made a part at a time, so that a large image does not hold up the event loop.
class ImageRecords {
 public:
  explicit ImageRecords(ImagePtr image);
  /// The next records: at least `least`, or all that are left. Empty at the end.
  MetadataRecords next(size_t least);

 private:
  MetadataRecords brokers_and_features() const;

  const ImagePtr image_;
  decltype(MetadataImage::topics)::const_iterator topic_;
  decltype(MetadataImage::configs)::const_iterator config_;
  decltype(MetadataImage::tiers)::const_iterator tier_;
  decltype(MetadataImage::deleted_tiers)::const_iterator deleted_tier_;
  auth::AclTable::const_iterator acl_;
  auth::UserTable::const_iterator user_;
  auth::QuotaTable::const_iterator quota_;
  size_t deleted_ = 0, partition_ = 0;
  bool begun_ = false;
};

}  // namespace weir::replication
