#pragma once
#include "tools/admin/client/client.h"

namespace weir::mirror {

/// The highest producer id among the transactional ids that the source shows, or kNoProducerId. After a cutover, this
/// cluster tells producers up to that id that they are fenced, even if the copies no longer remember them.
ProducerId highest_transactional_producer(client::Client& source);

}  // namespace weir::mirror
