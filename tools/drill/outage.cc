#include "tools/drill/outage.h"

#include <algorithm>

namespace weir::drill {

int64_t longest_silence(const std::vector<int64_t>& acks, int64_t from, int64_t to) {
  auto next = std::lower_bound(acks.begin(), acks.end(), from);
  int64_t last = next == acks.begin() ? from : *(next - 1), longest = 0;
  for (; next != acks.end() && last < to; ++next) {
    longest = std::max(longest, *next - last);
    last = *next;
  }
  return last < to ? std::max(longest, to - last) : longest;
}

Outage outage_of(const AckTimes& acks, const std::vector<bool>& led, int64_t from, int64_t to) {
  Outage out;
  for (size_t p = 0; p < acks.size(); ++p) {
    const int64_t silence = longest_silence(acks[p], from, to);
    std::optional<int64_t>& group = led[p] ? out.led_ms : out.others_ms;
    group = std::max(group.value_or(0), silence);
    out.all_ms = std::max(out.all_ms, silence);
  }
  return out;
}

std::vector<Stall> stalls_of(const AckTimes& acks, int64_t now, int64_t least_ms) {
  std::vector<Stall> silences, out;
  for (const std::vector<int64_t>& times : acks) {
    for (size_t i = 0; i < times.size(); ++i) {
      const int64_t next = i + 1 < times.size() ? times[i + 1] : now;
      if (next - times[i] >= least_ms) silences.push_back({times[i], next, next - times[i]});
    }
  }
  std::ranges::sort(silences, {}, &Stall::from_ms);
  for (const Stall& silence : silences) {
    if (out.empty() || silence.from_ms >= out.back().to_ms) out.push_back(silence);
    out.back().to_ms = std::max(out.back().to_ms, silence.to_ms);
    out.back().longest_ms = std::max(out.back().longest_ms, silence.longest_ms);
  }
  return out;
}

Throughput throughput_of(const AckTimes& acks, int64_t now, int records_per_ack) {
  Throughput out;
  while (now / out.step_ms > Throughput::kStepsMax) out.step_ms *= 2;
  out.records.resize(static_cast<size_t>(now / out.step_ms));
  for (const std::vector<int64_t>& times : acks) {
    for (const int64_t time : times) {
      const auto step = static_cast<size_t>(time / out.step_ms);
      if (step < out.records.size()) out.records[step] += records_per_ack;
    }
  }
  return out;
}

}  // namespace weir::drill
