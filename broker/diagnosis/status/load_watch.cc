#include "broker/diagnosis/status/load_watch.h"

#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include "base/metrics/exposition.h"
#include "base/text/shortened.h"
#include "broker/admission/produce_gate.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "broker/diagnosis/status/process_usage.h"
#include "broker/security/rights/quota_rate.h"

namespace weir::broker {
namespace {

constexpr int64_t kTicksPerMemoryLook = 5;

/// "a (60 %), b (30 %)". Clients with the same id count as one.
template <class Rate>
std::string busiest_clients(const ClientTable& table, const Rate& rate_of) {
  constexpr size_t kNamedMax = 3, kIdBytesMax = 60;
  std::map<std::string_view, double> by_id;
  double sum = 0;
  for (const auto& [key, client] : table.clients()) {
    const double rate = rate_of(*client);
    by_id[client->id] += rate;
    sum += rate;
  }
  std::multimap<double, std::string_view, std::greater<>> ranked;
  for (const auto& [id, rate] : by_id)
    if (rate > sum / 100) ranked.emplace(rate, id.empty() ? "no client id" : id);
  std::vector<std::string> named;
  for (const auto& [rate, id] : ranked)
    if (named.size() < kNamedMax)
      named.push_back(fmt::format("{} ({:.0f} %)", shortened(std::string(id), kIdBytesMax), 100 * rate / sum));
  return fmt::format("{}", fmt::join(named, ", "));
}

}  // namespace

void LoadWatch::tick() {
  const MonoTime now = node_.runtime.now();
  const log::DiskCounts disk = node_.logs.disk_counts();
  const AdmissionCounts admission = node_.produce_gate.counts();
  std::map<BrokerId, double> link_rates;
  for (const auto& [leader, figures] : node_.replicas.link_figures())
    link_rates[leader] = static_cast<double>(figures.bytes_per_second);
  load_ = meter_.look({.at = now,
                       .loop_running_s = thread_cpu_seconds(),
                       .loop_starved_s = thread_starved_seconds(),
                       .disk_bytes = static_cast<double>(disk.bytes),
                       .disk_operations = static_cast<double>(disk.operations),
                       .disk_backed_up_s = in_seconds(disk.backed_up),
                       .held_back_s = in_seconds(admission.held_back),
                       .timed_out = admission.timed_out,
                       .waits_for_memory = node_.request_memory_waits() > 0,
                       .awaited = node_.produce_gate.awaited_nodes(),
                       .link_rates = std::move(link_rates)});
  if (!load_) return;
  if (ticks_++ % kTicksPerMemoryLook == 0) memory_ratio_ = memory_ratio();
  load_->memory_ratio = memory_ratio_;
  if (!health::is_near_a_limit(*load_)) return;
  load_->most_bytes = busiest_clients(
      *node_.clients, [now](const KnownClient& c) { return c.in.per_second(now) + c.out.per_second(now); });
  load_->most_requests = busiest_clients(*node_.clients,
                                         [now](const KnownClient& c) { return c.requests.per_second(now); });
}

std::optional<double> LoadWatch::memory_ratio() const {
  std::vector<service::Usage> all;
  for (service::Service* service : services_) service->add_usage(all);
  const auto memory = std::ranges::find(all, "memory", &service::Usage::name);
  if (memory == all.end() || memory->limit <= 0) return std::nullopt;
  return std::min(static_cast<double>(memory->used) / static_cast<double>(memory->limit), 1.0);
}

void LoadWatch::add_metrics(metrics::Exposition& out) const {
  using metrics::Metric;
  const log::DiskCounts disk = node_.logs.disk_counts();
  out.add(Metric::disk_transferred, static_cast<int64_t>(disk.bytes));
  out.add(Metric::disk_operations, static_cast<int64_t>(disk.operations));
  out.add(Metric::disk_backed_up, in_seconds(disk.backed_up));
  const AdmissionCounts admission = node_.produce_gate.counts();
  out.add(Metric::produce_delayed, static_cast<int64_t>(admission.delayed));
  out.add(Metric::produce_timed_out, static_cast<int64_t>(admission.timed_out));
  out.add(Metric::produce_held_back, in_seconds(admission.held_back));
  out.add(Metric::produce_waiting, static_cast<int64_t>(admission.waiting));
  out.add(Metric::produce_unfinished, static_cast<int64_t>(admission.unfinished_bytes));
  out.add(Metric::request_memory_waiting, static_cast<int64_t>(node_.request_memory_waits()));
  if (!load_) return;
  out.add(Metric::load, load_->loop_ratio, {"loop"});
  if (load_->disk_ratio) out.add(Metric::load, *load_->disk_ratio, {"disk"});
  if (load_->memory_ratio) out.add(Metric::load, *load_->memory_ratio, {"memory"});
}

void LoadWatch::add_to(NodeState& out) const {
  if (!load_) return;
  const service::LoadView& l = *load_;
  out.load.push_back({l.loop_ratio, l.disk_ratio.value_or(-1), l.memory_ratio.value_or(-1), l.disk_bytes_rate,
                      l.disk_operations_rate, l.held_back_ratio, l.loop_starved_ratio, l.disk_backed_up_ratio,
                      l.memory_waits_ratio, l.awaited, l.timed_out, l.disk_was_busy, l.was_busy, l.most_bytes,
                      l.most_requests, l.disk_fell, l.fallen_links});
}

std::optional<service::LoadView> load_in(const NodeState& state) {
  if (state.load.empty()) return std::nullopt;
  const NodeState::Load& l = state.load[0];
  const auto known = [](double ratio) { return ratio >= 0 ? std::optional(ratio) : std::nullopt; };
  return service::LoadView{std::nullopt,
                           l.loop_ratio,
                           known(l.disk_ratio),
                           known(l.memory_ratio),
                           l.disk_bytes_rate,
                           l.disk_operations_rate,
                           l.held_back_ratio,
                           l.loop_starved_ratio,
                           l.disk_backed_up_ratio,
                           l.memory_waits_ratio,
                           l.awaited,
                           l.timed_out,
                           l.disk_was_busy,
                           l.was_busy,
                           l.most_bytes,
                           l.most_requests,
                           l.disk_fell,
                           l.fallen_links};
}

}  // namespace weir::broker
