#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "base/wire/records/tier_trailer.h"

/// The names, trailers and indexes of a tier's objects (format.md). Pure.
namespace weir::replication {

using TierEntries = std::vector<wire::TierEntry>;
using TrailerPtr = std::shared_ptr<const wire::TierTrailer>;

/// Far more than the aborted transactions of an object can take.
inline constexpr size_t kTrailerBytesMax = 32 << 20;

/// Its name within its tier's folder. Names sort by the objects' ends.
std::string object_name(const wire::TierObject& object);
std::string object_path(const Uuid& tier_id, const wire::TierObject& object);
/// Also takes the name of a draft that a killed write has left in a folder. None for any other name.
std::optional<wire::TierObject> parse_object_name(std::string_view name);
/// The names behind this text are those of the objects that end above `offset`.
std::string names_above(Offset offset);

Buffer encode_trailer(const wire::TierTrailer& trailer);
/// Errors: corrupt_message, also if it is the trailer of another object.
Result<wire::TierTrailer> decode_trailer(ConstBytes bytes, const Uuid& tier_id, const wire::TierObject& object);

/// The index of the object that follows. It drops the entries that end at or below `start`, and makes one entry of each
/// `fanout` of a level. So an index grows with the logarithm of the number of objects.
TierEntries extend_index(TierEntries index, const wire::TierEntry& next, Offset start, size_t fanout);

inline bool is_empty(const wire::Tier& tier) { return tier.start == tier.end; }
/// An entry that stands for all of the tier. Precondition: it is not empty.
wire::TierEntry root_of(const wire::Tier& tier);
/// Makes the object of this trailer the tier's newest.
void extend_tier(wire::Tier& tier, const wire::TierTrailer& trailer);
/// Raises the tier's start. If that passes its end, the tier is empty there.
void cut_tier(wire::Tier& tier, Offset start);

}  // namespace weir::replication
