#include "broker/diagnosis/health/limits.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/views/partition_judge.h"

namespace weir::broker::health {
namespace {

using service::Limit;
using service::LoadView;
using service::NodeView;

constexpr size_t kLoadSeconds = 10;
/// For so long a high latency may still be reported after its cause is gone (slowness.h).
constexpr Duration kAftermath = 30s;

/// A part is the limit from the first share on. If producers wait for its node, the second is enough.
constexpr double kLoopFull = 0.9, kLoopTight = 0.7;
constexpr double kDiskFull = 0.8, kDiskTight = 0.3;
constexpr double kHeldBack = 0.5, kMemoryFull = 0.8;
/// A machine that is short of CPU delays its network threads and its kernel, too, which looks like a link's limit.
constexpr double kLoopStarved = 0.1;

/// Any sound disk reaches one of its two rates, and any sound link the third. Below them, a full part is slow.
constexpr double kSoundDiskBytesRate = 4e6, kSoundDiskOperationsRate = 100, kSoundLinkBytesRate = 1e6;
/// Cloud volumes reach both of their limits with operations of about this size.
constexpr double kLargeOperationBytes = 32 << 10;

bool moves_large_operations(const LoadView& load) {
  return load.disk_bytes_rate >= kLargeOperationBytes * load.disk_operations_rate;
}

bool disk_is_busy(const LoadView& load, double from) {
  return load.disk_backed_up_ratio >= from &&
         (load.disk_bytes_rate >= kSoundDiskBytesRate || load.disk_operations_rate >= kSoundDiskOperationsRate);
}

/// A leader writes all that it sends to its followers, so its disk's rate bounds that of its links.
bool holds_back_a_flow(const LoadView& load) {
  return load.held_back_ratio >= kHeldBack && load.disk_bytes_rate >= kSoundLinkBytesRate;
}

/// A full loop comes first, because it is late with the disk's completions, which then seems full as well.
std::optional<Limit> own_limit(const LoadView& load, bool is_awaited) {
  if (load.loop_ratio >= kLoopFull) return Limit::loop;
  // A disk that finishes nothing is stalled, not at its limit.
  if (load.disk_backed_up_ratio >= (is_awaited ? kDiskTight : kDiskFull) && load.disk_operations_rate >= 1)
    return moves_large_operations(load) ? Limit::disk_bytes : Limit::disk_operations;
  if (is_awaited && load.loop_ratio >= kLoopTight) return Limit::loop;
  return std::nullopt;
}

bool has_room(const NodeView& node) {
  return service::responds(node) && !node.storage_problem && node.load && node.load->loop_ratio < kLoopTight &&
         node.load->loop_starved_ratio < kLoopStarved && node.load->disk_backed_up_ratio < kDiskTight;
}

/// Nothing measures a link. It is the limit if producers wait for other nodes, and all else is known to have room.
bool is_limited_by_link(const NodeView& leader, const std::vector<NodeView>& nodes) {
  const auto is_awaited_peer = [&](const NodeView& n) { return n.id != leader.id && waits_for(leader, n.id); };
  const auto may_be_the_cause = [&](const NodeView& n) { return is_awaited_peer(n) && !has_room(n); };
  return has_room(leader) && (holds_back_a_flow(*leader.load) || !fallen_links(leader, nodes).empty()) &&
         std::ranges::any_of(nodes, is_awaited_peer) && std::ranges::none_of(nodes, may_be_the_cause);
}

}  // namespace

void ShownRate::add(double rate) {
  recent_.push_back(rate);
  if (recent_.size() > kLoadSeconds) recent_.pop_front();
  best_ = std::max(best_, std::accumulate(recent_.begin(), recent_.end(), 0.0) / kLoadSeconds);
}

bool ShownRate::fell(double share) const {
  return std::ranges::all_of(recent_, [&](double rate) { return 2 * rate < share * best_; });
}

void LoadMeter::note_rates(const Reading& before, const Reading& reading) {
  const double seconds = std::chrono::duration<double>(reading.at - before.at).count();
  disk_bytes_.add((reading.disk_bytes - before.disk_bytes) / seconds);
  disk_operations_.add((reading.disk_operations - before.disk_operations) / seconds);
  for (const auto& [leader, rate] : reading.link_rates) links_[leader].add(rate);
  if (reading.timed_out > before.timed_out) timed_out_until_ = reading.at + kAftermath;
}

std::optional<LoadView> LoadMeter::look(Reading reading) {
  const MonoTime now = reading.at;
  if (!readings_.empty()) note_rates(readings_.back(), reading);
  readings_.push_back(std::move(reading));
  if (readings_.size() <= kLoadSeconds) return std::nullopt;
  LoadView load = means();
  readings_.pop_front();
  load.disk_ratio = disk_ratio(load);
  // A sound disk reaches one of its two rates while it is backed up.
  load.disk_fell = disk_bytes_.fell(load.disk_backed_up_ratio) && disk_operations_.fell(load.disk_backed_up_ratio);
  const auto& link_rates = readings_.back().link_rates;
  // Links may share the node's interface, and one that has room shows the rate of its bursts.
  const double fair_share = 1.0 / static_cast<double>(std::max<size_t>(link_rates.size(), 2));
  for (const auto& [leader, rate] : link_rates)
    if (links_.at(leader).fell(fair_share)) load.fallen_links.push_back(leader);
  if (disk_is_busy(load, kDiskTight)) busy_until_ = disk_busy_until_ = now + kAftermath;
  if (load.loop_ratio >= kLoopFull || holds_back_a_flow(load)) busy_until_ = now + kAftermath;
  load.timed_out = now < timed_out_until_;
  load.disk_was_busy = now < disk_busy_until_;
  load.was_busy = now < busy_until_;
  return load;
}

LoadView LoadMeter::means() const {
  const Reading& first = readings_.front();
  const Reading& last = readings_.back();
  const double seconds = std::chrono::duration<double>(last.at - first.at).count();
  const auto rate = [&](double Reading::*counter) { return (last.*counter - first.*counter) / seconds; };
  const auto ratio = [&](double Reading::*counter) { return std::clamp(rate(counter), 0.0, 1.0); };
  std::set<BrokerId> awaited;
  for (const Reading& reading : readings_) awaited.insert(reading.awaited.begin(), reading.awaited.end());
  const auto memory_waits = std::ranges::count(readings_, true, &Reading::waits_for_memory);
  return {.loop_ratio = std::min(ratio(&Reading::loop_running_s) + ratio(&Reading::loop_starved_s), 1.0),
          .disk_bytes_rate = rate(&Reading::disk_bytes),
          .disk_operations_rate = rate(&Reading::disk_operations),
          .held_back_ratio = ratio(&Reading::held_back_s),
          .loop_starved_ratio = ratio(&Reading::loop_starved_s),
          .disk_backed_up_ratio = ratio(&Reading::disk_backed_up_s),
          .memory_waits_ratio = static_cast<double>(memory_waits) / static_cast<double>(readings_.size()),
          .awaited = {awaited.begin(), awaited.end()}};
}

std::optional<double> LoadMeter::disk_ratio(const LoadView& load) {
  constexpr double kRefuted = 1.25;
  // A disk that does more than its capacity has got faster, by an unknown amount.
  if (load.disk_bytes_rate > kRefuted * bytes_capacity_) bytes_capacity_ = 0;
  if (load.disk_operations_rate > kRefuted * operations_capacity_) operations_capacity_ = 0;
  const bool was_full = std::exchange(disk_is_full_, disk_is_busy(load, kDiskFull) && load.loop_ratio < kLoopFull);
  if (disk_is_full_) {
    const bool by_bytes = moves_large_operations(load);
    double& capacity = by_bytes ? bytes_capacity_ : operations_capacity_;
    // The highest rate of this episode counts, because its first and last means include idle seconds.
    capacity = std::max(was_full ? capacity : 0, by_bytes ? load.disk_bytes_rate : load.disk_operations_rate);
  }
  if (bytes_capacity_ == 0 && operations_capacity_ == 0 && load.disk_backed_up_ratio < kDiskFull) return std::nullopt;
  const auto share = [](double rate, double capacity) { return capacity > 0 ? std::min(rate / capacity, 1.0) : 0; };
  return std::max({load.disk_backed_up_ratio, share(load.disk_bytes_rate, bytes_capacity_),
                   share(load.disk_operations_rate, operations_capacity_)});
}

bool is_near_a_limit(const LoadView& load) {
  return own_limit(load, true) || load.held_back_ratio >= kHeldBack || load.memory_waits_ratio >= kMemoryFull;
}

bool waits_for(const NodeView& leader, BrokerId node) {
  return service::responds(leader) && leader.load && leader.load->held_back_ratio >= kHeldBack &&
         std::ranges::count(leader.load->awaited, node) > 0;
}

std::set<BrokerId> fallen_links(const NodeView& leader, const std::vector<NodeView>& nodes) {
  std::set<BrokerId> out;
  for (const NodeView& node : nodes)
    if (waits_for(leader, node.id) && node.load && std::ranges::count(node.load->fallen_links, leader.id) > 0)
      out.insert(node.id);
  return out;
}

bool has_fallen_disk(const NodeView& node, const std::vector<NodeView>& nodes) {
  const auto waits = [&](const NodeView& leader) { return waits_for(leader, node.id); };
  return node.load && node.load->disk_fell && node.load->loop_ratio < kLoopTight &&
         node.load->loop_starved_ratio < kLoopStarved && std::ranges::any_of(nodes, waits);
}

bool has_busy_disk(const NodeView& node) {
  return node.load && (node.load->limit == Limit::disk_bytes || node.load->limit == Limit::disk_operations) &&
         disk_is_busy(*node.load, kDiskTight);
}

void name_limits(std::vector<NodeView>& nodes) {
  std::set<BrokerId> limited;
  for (NodeView& node : nodes) {
    if (!node.load || !service::responds(node)) continue;
    const auto waits = [&](const NodeView& leader) { return waits_for(leader, node.id); };
    node.load->limit = own_limit(*node.load, std::ranges::any_of(nodes, waits));
    if (node.load->limit) limited.insert(node.id);
  }
  // Requests that are held back take up memory, so memory is the limit only if nothing else is.
  for (NodeView& node : nodes) {
    const auto explains = [&](BrokerId id) { return id == node.id || waits_for(node, id); };
    if (!node.load || !service::responds(node) || std::ranges::any_of(limited, explains)) continue;
    if (is_limited_by_link(node, nodes))
      node.load->limit = Limit::link;
    else if (node.load->memory_waits_ratio >= kMemoryFull)
      node.load->limit = Limit::memory;
  }
}

}  // namespace weir::broker::health
