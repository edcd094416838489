#include "replication/tier/store_watch.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "replication/metadata/weir_version.h"
#include "replication/tier/sweep.h"

namespace weir::replication {
namespace {

constexpr Duration kReadMarkerEvery = 10s, kProbeAfter = 5s;
constexpr Duration kTroubleLoggedAfter = 5s;  // but at once at the start
constexpr Duration kEmptyAgainAfterMin = 2s;
constexpr size_t kEmptiedAtOnce = 2000;

/// The lowest running broker that `qualifies`.
template <class Qualifies>
BrokerId lowest_broker(const MetadataImage& image, const Qualifies& qualifies) {
  for (const auto& [id, broker] : image.brokers)
    if (!broker->fenced && qualifies(id)) return id;
  return kNoBroker;
}

bool has_read_marker(const MetadataImage& image, BrokerId id) {
  return std::ranges::count(image.store.readers, id) > 0;
}

}  // namespace

void StoreWatch::tick(const MetadataImage& image, Duration delete_delay) {
  if (env_.store.place().empty() || !image.broker(self_)) return;
  if (std::exchange(marker_, image.store.id) != image.store.id) {
    env_.store.set_marker(marker_);
    written_ = {};
    is_written_ = lacks_marker_ = false;
  }
  read_marker(image);
  probe();
  report_trouble();
  const bool needs_marker = (marker_.is_zero() || lacks_marker_) && image.tiers.empty() && image.deleted_tiers.empty();
  if (!needs_marker) is_written_ = false;
  if (needs_marker && lowest_broker(image, [](BrokerId) { return true; }) == self_) write_marker();
  empty_deleted(image, delete_delay);
  propose_();
}

// A probe would create a folder that is not mounted, so it waits for the marker.
void StoreWatch::probe() {
  const MonoTime now = env_.runtime.now();
  const std::optional<StoreTrouble> trouble = env_.store.trouble();
  const bool is_wanted = !has_probed_ || (trouble && now - trouble->last >= kProbeAfter);
  if (!is_wanted || now < probe_at_ || (!marker_.is_zero() && !env_.store.sees_marker())) return;
  probe_at_ = MonoTime::max();
  env_.store.probe(fmt::format("probe-{}", self_), [this](const Status&) {
    probe_at_ = env_.runtime.now() + kProbeAfter;
    report_trouble();
    has_probed_ = true;
  });
}

void StoreWatch::report_trouble() {
  const std::optional<StoreTrouble> trouble = env_.store.trouble();
  if (trouble && has_probed_ && env_.runtime.now() - trouble->since < kTroubleLoggedAfter) return;
  if (std::exchange(has_reported_, trouble.has_value()) == trouble.has_value()) return;
  if (trouble)
    WEIR_ERROR("the store of tiered topics fails: {}", trouble->why);
  else
    WEIR_WARN("the store of tiered topics works again");
}

void StoreWatch::read_marker(const MetadataImage& image) {
  const bool is_settled = env_.store.sees_marker() && !env_.store.trouble();
  if (marker_.is_zero() || read_at_ == MonoTime::max() || (is_settled && env_.runtime.now() < read_at_)) return;
  read_at_ = MonoTime::max();
  env_.store.read_marker([this, is_news = !has_read_marker(image, self_)](const Status& read) {
    read_at_ = env_.runtime.now() + kReadMarkerEvery;
    lacks_marker_ = read.code() == ErrorCode::not_found;
    if (read && is_news) propose_();
  });
}

void StoreWatch::write_marker() {
  if (is_written_ || std::exchange(is_writing_, true)) return;
  if (written_.is_zero()) written_ = Uuid::from_random(env_.runtime.random().next(), env_.runtime.random().next());
  env_.store.write_marker(written_, [this, id = written_](const Status& stored) {
    is_writing_ = false;
    is_written_ = stored && id == written_;
    if (is_written_) propose_();
  });
}

void StoreWatch::empty_deleted(const MetadataImage& image, Duration delete_delay) {
  const bool is_in_charge = lowest_broker(image, [&](BrokerId id) { return has_read_marker(image, id); }) == self_;
  std::erase_if(deleted_, [&](const auto& tier) { return !is_in_charge || !image.deleted_tiers.contains(tier.first); });
  std::erase_if(emptied_, [&](const Uuid& id) { return !image.deleted_tiers.contains(id); });
  if (!is_in_charge) return;
  const MonoTime now = env_.runtime.now();
  for (const auto& listed : image.deleted_tiers) {
    const Uuid id = listed.first;
    const auto [tier, is_new] = deleted_.try_emplace(id);
    if (is_new) tier->second.due_at = now + delete_delay;
    if (now < tier->second.due_at || !env_.store.sees_marker()) continue;
    tier->second.due_at = MonoTime::max();
    sweep_tier(env_, {id, INT64_MAX, tier->second.lifetime.watch()},
               [this, id](const Result<size_t>& removed) { on_swept(id, removed); });
  }
}

// The pauses double, because most late writes are those that were under way at the deletion.
void StoreWatch::on_swept(const Uuid& id, const Result<size_t>& removed) {
  Deleted& tier = deleted_.at(id);
  const MonoTime now = env_.runtime.now();
  if (!removed || *removed > 0 || tier.empty_since == MonoTime::max()) tier.empty_since = now;
  const Duration empty_for = now - tier.empty_since;
  if (empty_for >= env_.limits.late_write_max)
    emptied_.insert(id);
  else
    tier.due_at = now + std::max(kEmptyAgainAfterMin, std::min(empty_for, env_.limits.late_write_max - empty_for));
}

bool StoreWatch::add_to(wire::WeirTiersRequest& request, const MetadataImage& image) {
  if (env_.store.sees_marker() && marker_ == image.store.id && !has_read_marker(image, self_))
    request.read_store = marker_;
  if (is_written_ && marker_ == image.store.id) request.new_store = written_;
  for (const Uuid& id : emptied_)
    if (request.emptied.size() < kEmptiedAtOnce && image.deleted_tiers.contains(id)) request.emptied.push_back(id);
  return !request.read_store.is_zero() || !request.new_store.is_zero() || !request.emptied.empty();
}

}  // namespace weir::replication
