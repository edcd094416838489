#include "tools/services/mirror/state/source_life.h"

#include <algorithm>
#include <set>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/util/crc32c.h"

namespace weir::mirror {
namespace {

constexpr size_t kWitnessesMax = 8;

int64_t identity_of(const std::string& name, const Uuid& id) {
  return id.is_zero() ? int64_t{crc32c(as_bytes(name))} : load_be<int64_t>(id.bytes.data());
}

/// Internal ones come first, because nobody deletes them. Without an id they prove nothing: a new cluster has them,
/// too.
std::vector<int64_t> possible_witnesses(const wire::MetadataResponse& source) {
  std::vector<int64_t> internal, others;
  for (const auto& topic : source.topics) {
    if (!topic.name) continue;
    const int64_t identity = identity_of(*topic.name, topic.topic_id);
    if (!topic.is_internal && !is_internal_topic(*topic.name))
      others.push_back(identity);
    else if (!topic.topic_id.is_zero())
      internal.push_back(identity);
  }
  std::ranges::sort(internal);
  std::ranges::sort(others);
  internal.insert(internal.end(), others.begin(), others.end());
  return internal;
}

}  // namespace

SourceLife stored_life(const State& state) {
  const auto found = state.notes.find(kSourceLifeKey);
  if (found == state.notes.end()) return {};
  auto life = JsonFields::parse<SourceLife>(found->second);
  return life ? std::move(*life) : SourceLife();
}

SourceLife next_life(const State& state, const wire::MetadataResponse& source) {
  SourceLife life = stored_life(state);
  std::set<int64_t> originals;
  for (const auto& [name, topic] : state.topics)
    if (topic.phase <= Phase::cutting && !topic.gone) originals.insert(identity_of(name, topic.source_id));
  if (life.lost.empty()) life.lost.assign(originals.begin(), originals.end());

  std::vector<int64_t> candidates = possible_witnesses(source);
  const std::set<int64_t> present(candidates.begin(), candidates.end());
  const auto is_present = [&](int64_t identity) { return present.contains(identity); };
  const bool has_copies = std::ranges::any_of(life.lost,
                                              [&](int64_t identity) { return originals.contains(identity); });
  if (has_copies && std::ranges::none_of(life.lost, is_present) && std::ranges::none_of(life.witnesses, is_present))
    return life;
  candidates.resize(std::min(candidates.size(), kWitnessesMax));
  return {.witnesses = std::move(candidates)};
}

}  // namespace weir::mirror
