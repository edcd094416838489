#pragma once
#include "base/wire/messages/weir_copy.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

/// Creates, marks or releases copies, as tools/admin/copy/copies.h describes. Repeating a request changes nothing.
Result<ControllerDecision<wire::WeirCopyTopicsResponse>> decide(const ControllerContext& c,
                                                                const wire::WeirCopyTopicsRequest& r);
/// Whether the metadata is as the request wants it.
bool shows(const MetadataImage& image, const wire::WeirCopyTopicsRequest& r);

}  // namespace weir::replication
