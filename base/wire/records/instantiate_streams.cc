#include "base/wire/codec_impl.h"
#include "base/wire/records/streams_group_records.h"

WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupCurrentMemberAssignmentKey)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupCurrentMemberAssignmentValue)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupMemberMetadataKey)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupMemberMetadataValue)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupMetadataKey)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupMetadataValue)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupTargetAssignmentMemberKey)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupTargetAssignmentMemberValue)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupTargetAssignmentMetadataKey)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupTargetAssignmentMetadataValue)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupTopologyKey)
WEIR_WIRE_INSTANTIATE(weir::wire::StreamsGroupTopologyValue)
