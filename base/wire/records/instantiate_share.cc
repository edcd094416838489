#include "base/wire/codec_impl.h"
#include "base/wire/records/share_group_current_member_assignment_key.h"
#include "base/wire/records/share_group_current_member_assignment_value.h"
#include "base/wire/records/share_group_member_metadata_key.h"
#include "base/wire/records/share_group_member_metadata_value.h"
#include "base/wire/records/share_group_metadata_key.h"
#include "base/wire/records/share_group_metadata_value.h"
#include "base/wire/records/share_group_state_partition_metadata_key.h"
#include "base/wire/records/share_group_state_partition_metadata_value.h"
#include "base/wire/records/share_snapshot_key.h"
#include "base/wire/records/share_snapshot_value.h"

WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupCurrentMemberAssignmentKey)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupCurrentMemberAssignmentValue)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupMemberMetadataKey)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupMemberMetadataValue)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupMetadataKey)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupMetadataValue)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupStatePartitionMetadataKey)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareGroupStatePartitionMetadataValue)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareSnapshotKey)
WEIR_WIRE_INSTANTIATE(weir::wire::ShareSnapshotValue)
