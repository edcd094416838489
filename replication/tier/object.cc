#include "replication/tier/object.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/util/check.h"
#include "base/util/crc32c.h"
#include "base/wire/codec.h"

namespace weir::replication {
namespace {

/// One entry for all of `entries`.
wire::TierEntry fold_entries(std::span<const wire::TierEntry> entries) {
  wire::TierEntry folded = entries.back();
  folded.from = entries.front().from;
  for (const wire::TierEntry& entry : entries) {
    folded.max_timestamp = std::max(folded.max_timestamp, entry.max_timestamp);
    folded.kept_from_ms = std::max(folded.kept_from_ms, entry.kept_from_ms);
  }
  folded.level = static_cast<int8_t>(entries.front().level + 1);
  return folded;
}

bool has_sound_chunks(const wire::TierTrailer& trailer, const wire::TierObject& object) {
  Offset end = object.base;
  int64_t bytes = 0;
  for (const auto& chunk : trailer.chunks) {
    if (chunk.bytes <= 0 || chunk.end <= end) return false;
    end = chunk.end;
    bytes += chunk.bytes;
  }
  return end == object.end && bytes == object.bytes;
}

bool has_sound_index(const TierEntries& index, const wire::TierObject& object) {
  Offset end = 0;
  for (const wire::TierEntry& entry : index) {
    const wire::TierObject& last = entry.last;
    if (entry.from < end || last.base < entry.from || last.end <= last.base || last.bytes <= 0) return false;
    end = last.end;
  }
  return !index.empty() && index.back().last == object && index.back().level == 0;
}

}  // namespace

std::string object_name(const wire::TierObject& object) {
  return fmt::format("{:020}-{:020}-{}-{}-{:016x}", object.end, object.base, object.epoch, object.bytes,
                     static_cast<uint64_t>(object.random));
}

std::string object_path(const Uuid& tier_id, const wire::TierObject& object) {
  return tier_id.to_string() + "/" + object_name(object);
}

std::optional<wire::TierObject> parse_object_name(std::string_view name) {
  name = name.substr(0, name.find('.'));
  std::string_view left = name;
  const auto take = [&left](auto& field, int base = 10) {
    const char* end = std::from_chars(left.data(), left.data() + left.size(), field, base).ptr;
    left.remove_prefix(std::min(left.size(), static_cast<size_t>(end - left.data()) + 1));
  };
  wire::TierObject object;
  uint64_t random = 0;
  take(object.end);
  take(object.base);
  take(object.epoch);
  take(object.bytes);
  take(random, 16);
  object.random = static_cast<int64_t>(random);
  const bool is_possible = object.base >= 0 && object.base < object.end && object.bytes > 0;
  return is_possible && object_name(object) == name ? std::optional(object) : std::nullopt;
}

std::string names_above(Offset offset) { return fmt::format("{:020}.", offset); }  // '.' sorts behind '-'

Buffer encode_trailer(const wire::TierTrailer& trailer) {
  const Buffer fields = wire::encode_versioned(trailer);
  wire::Writer out(fields.size() + sizeof(uint32_t));
  out.fixed(crc32c(fields));
  out.raw(fields);
  return out.finish_flat();
}

Result<wire::TierTrailer> decode_trailer(ConstBytes bytes, const Uuid& tier_id, const wire::TierObject& object) {
  const Error damaged(ErrorCode::corrupt_message, "trailer", object_path(tier_id, object) + " is damaged");
  if (bytes.size() < sizeof(uint32_t)) return damaged;
  const ConstBytes fields = bytes.subspan(sizeof(uint32_t));
  if (load_be<uint32_t>(bytes.data()) != crc32c(fields)) return damaged;
  auto trailer = wire::decode_versioned<wire::TierTrailer>(fields);
  if (!trailer || trailer->tier_id != tier_id || !has_sound_chunks(*trailer, object) ||
      !has_sound_index(trailer->index, object))
    return damaged;
  return trailer;
}

TierEntries extend_index(TierEntries index, const wire::TierEntry& next, Offset start, size_t fanout) {
  CHECK(index.empty() || index.back().last.end == next.from, "an object continues its index", next.from);
  CHECK(next.level == 0 && next.from <= next.last.base, "an index grows by one object", next.from, next.last.base);
  std::erase_if(index, [start](const wire::TierEntry& entry) { return entry.last.end <= start; });
  while (index.size() >= fanout && index[index.size() - fanout].level == index.back().level) {
    const wire::TierEntry folded = fold_entries(std::span(index).last(fanout));
    index.resize(index.size() - fanout);
    index.push_back(folded);
  }
  index.push_back(next);
  return index;
}

wire::TierEntry root_of(const wire::Tier& tier) {
  CHECK(!is_empty(tier), "an empty tier has no index", tier.start);
  return {tier.newest,       INT8_MAX,           std::min(tier.start, tier.newest.base),
          tier.end_position, tier.max_timestamp, tier.kept_from_ms};
}

void extend_tier(wire::Tier& tier, const wire::TierTrailer& trailer) {
  const wire::TierEntry all = fold_entries(trailer.index);
  CHECK(all.last.end > tier.end, "a tier only grows at its end", all.last.end, tier.end);
  tier.newest = all.last;
  tier.start = std::max(tier.start, trailer.tier_start);
  tier.end = all.last.end;
  tier.end_position = all.end_position;
  tier.start_position = std::min(tier.start_position, tier.end_position);
  tier.max_timestamp = all.max_timestamp;
  tier.kept_from_ms = all.kept_from_ms;
  tier.last_epoch = trailer.last_epoch;
}

void cut_tier(wire::Tier& tier, Offset start) {
  tier.start = std::max(tier.start, start);
  if (tier.start < tier.end) return;
  tier.end = tier.start;
  tier.start_position = tier.end_position;
  tier.max_timestamp = tier.kept_from_ms = -1;
  tier.last_epoch = kNoLeaderEpoch;
  tier.newest = {};
}

}  // namespace weir::replication
