#pragma once
#include <vector>

#include "base/wire/records/metadata_record.h"

namespace weir::replication {

using MetadataRecords = std::vector<wire::MetadataRecord>;

}  // namespace weir::replication
