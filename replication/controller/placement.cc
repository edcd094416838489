#include "replication/controller/placement.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "replication/controller/planned_moves.h"

namespace weir::replication {
namespace {

std::string rack_of(const MetadataImage& image, BrokerId id) {
  const BrokerImage* broker = image.broker(id);
  return broker ? broker->rack.value_or("") : "";
}

/// The first broker of each rack, then the second of each, and so on.
std::vector<BrokerId> alternate_racks(const MetadataImage& image, std::vector<BrokerId> ids) {
  std::map<std::string, size_t> seen;
  std::map<BrokerId, size_t> turn;
  for (const BrokerId id : ids) turn[id] = seen[rack_of(image, id)]++;
  std::ranges::stable_sort(ids, {}, [&](BrokerId id) { return turn[id]; });
  return ids;
}

/// The followers that a partition prefers if racks do not matter. Each full turn of the ring shifts them by one more,
/// so that two brokers do not share all their partitions.
std::vector<BrokerId> ring_followers(const std::vector<BrokerId>& live, const std::vector<BrokerId>& fenced,
                                     size_t leader, size_t partition) {
  std::vector<BrokerId> out;
  const size_t others = live.size() - 1, shift = partition / live.size();
  out.reserve(others + fenced.size());
  for (size_t i = 0; i < others; i++) out.push_back(live[(leader + 1 + (shift + i) % others) % live.size()]);
  for (size_t i = 0; i < fenced.size(); i++) out.push_back(fenced[(partition + i) % fenced.size()]);
  return out;
}

}  // namespace

std::function<bool(BrokerId)> usable(const MetadataImage& image, const std::vector<BrokerId>& ids) {
  const bool any = std::any_of(ids.begin(), ids.end(), [&](BrokerId id) { return is_active(image, id); });
  return [&image, any](BrokerId id) { return any ? is_active(image, id) : is_serving(image, id); };
}

size_t rack_neighbours(const MetadataImage& image, BrokerId broker, const std::vector<BrokerId>& replicas) {
  const auto rack = [&](BrokerId id) { return rack_of(image, id); };
  return static_cast<size_t>(std::ranges::count(replicas, rack(broker), rack));
}

Result<std::vector<std::vector<BrokerId>>> place_replicas(const ControllerContext& c, std::string_view topic,
                                                          size_t count, size_t factor) {
  const auto refuse = [&](const std::string& why) {
    return Error(ErrorCode::invalid_replication_factor, "placement",
                 fmt::format("Unable to replicate the partition {} time(s): {}", factor, why));
  };
  const auto too_few = [&](size_t brokers, std::string_view which) {
    return refuse(fmt::format("The target replication factor of {} cannot be reached because only {} broker(s) are {}",
                              factor, brokers, which));
  };
  std::vector<BrokerId> all, live, fenced;
  for (const auto& [id, b] : c.image.brokers) all.push_back(id);
  if (all.size() < factor) return too_few(all.size(), "registered.");
  const std::vector<BrokerId> in_service = without(all, drained_brokers(c.image));
  if (in_service.size() >= factor)
    all = in_service;
  else if (!is_unlisted_topic(topic))
    return too_few(in_service.size(), "not drained; `weir node undrain ID` puts one back in service.");
  const auto good = usable(c.image, all);
  for (const BrokerId id : alternate_racks(c.image, all)) (good(id) ? live : fenced).push_back(id);
  if (live.empty()) return refuse("All brokers are currently fenced.");

  const bool one_rack = rack_neighbours(c.image, all.front(), all) == all.size();  // then the ring alone is even
  const size_t start = c.random.below(live.size());
  std::map<BrokerId, size_t> load;
  for (size_t p = 0; p < count; p++) load[live[(start + p) % live.size()]]++;
  std::vector<std::vector<BrokerId>> out(count);
  for (size_t p = 0; p < count; p++) {
    const size_t leader = (start + p) % live.size();
    std::vector<BrokerId>& replicas = out[p] = {live[leader]};
    std::vector<BrokerId> rest = ring_followers(live, fenced, leader, p);
    const auto rank = [&](BrokerId id) {
      return std::tuple(rack_neighbours(c.image, id, replicas), !good(id), load[id]);
    };
    while (replicas.size() < factor) {
      const auto next = one_rack ? rest.begin() : std::ranges::min_element(rest, {}, rank);
      replicas.push_back(*next);
      load[*next]++;
      rest.erase(next);
    }
  }
  return out;
}

}  // namespace weir::replication
