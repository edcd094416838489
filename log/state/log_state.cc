#include "log/state/log_state.h"

#include <algorithm>

#include "base/io/bulk_work.h"
#include "log/checksum.h"
#include "log/le_fields.h"

namespace weir::log {
namespace {

// Versions that wrote "WST2" would take a group with records in place for the end of the journal, so they must not
// start.
constexpr uint32_t kMagic = 0x33545357, kEarlierMagic = 0x32545357;  // "WST3", "WST2"
constexpr size_t kHead = 12;                                         // magic, length of all
constexpr uint32_t kDigestFollows = 1u << 31;                        // added to the index of a log
constexpr uint32_t kSummaryFollows = 1u << 30;                       // likewise
// This cell names the state that it belongs to, and counts only in that one.
constexpr const char* kTimesCell = "segment-times";

std::vector<uint8_t> encode_times(const LogState& state) {
  std::vector<uint8_t> out;
  put(out, state.sequence);
  for (const LogState::Log& log : state.logs) {
    put(out, static_cast<uint32_t>(log.stored.times.size()));
    for (const SegmentTimes& t : log.stored.times)
      put(out, t.base), put(out, t.end), put(out, t.created), put(out, t.last_append);
  }
  return out;
}

void decode_times(ConstBytes cell, LogState& state) {
  FieldReader r{cell};
  if (r.take<uint64_t>() != state.sequence) return;
  for (LogState::Log& log : state.logs) {
    for (uint32_t n = r.take<uint32_t>(); n > 0 && !r.bad; --n)
      log.stored.times.push_back({r.take<Offset>(), r.take<Offset>(), r.take<WallMillis>(), r.take<WallMillis>()});
  }
}

}  // namespace

void LogState::update(LogState next, const std::set<TopicPartition>& removed) {
  if (!removed.empty()) std::erase_if(logs, [&](const Log& log) { return removed.contains(log.tp); });
  const ptrdiff_t known = std::ssize(logs);
  for (Log& log : next.logs) {
    const auto end = logs.begin() + known, at = std::ranges::lower_bound(logs.begin(), end, log.tp, {}, &Log::tp);
    (at != end && at->tp == log.tp ? *at : logs.emplace_back()) = std::move(log);
  }
  std::ranges::sort(logs.begin() + known, logs.end(), {}, &Log::tp);
  std::ranges::inplace_merge(logs, logs.begin() + known, {}, &Log::tp);
  for (auto& [name, value] : next.cells) {
    if (value.empty())
      cells.erase(name);
    else
      cells[name] = std::move(value);
  }
  next.logs = std::move(logs);
  next.cells = std::move(cells);
  *this = std::move(next);
}

std::vector<uint8_t> LogState::encode() const {
  constexpr size_t kUsualLogBytes = 256, kLogsAtOnce = 512;
  std::vector<uint8_t> out;
  out.reserve(logs.size() * kUsualLogBytes);
  put(out, kMagic);
  put(out, uint64_t{0});
  put(out, sequence);
  put(out, static_cast<uint32_t>(clean));
  put(out, journal.sequence), put(out, journal.entry), put(out, journal.position), put(out, journal.previous_checksum),
      put(out, incarnation);
  put(out, static_cast<uint32_t>(logs.size()));
  for (size_t done = 0; const Log& log : logs) {
    if (++done % kLogsAtOnce == 0) io::give_way();
    CHECK(log.stored.recovery.offset >= log.stored.recovery.segment_base, "a recovery point below its segment",
          log.stored.recovery.offset);
    put_bytes(out, as_bytes(log.tp.topic));
    put(out, log.tp.partition);
    out.insert(out.end(), log.topic_id.bytes.begin(), log.topic_id.bytes.end());
    put(out, log.stored.recovery.offset), put(out, log.stored.recovery.segment_base),
        put(out, log.stored.recovery.position);
    put(out, log.stored.recovery.entry);
    put(out, log.stored.recovery.index_entries), put(out, log.stored.recovery.time_entries),
        put(out, log.stored.recovery.index_hash);
    put(out, static_cast<uint32_t>(log.stored.recovery.epochs ? log.stored.recovery.epochs->size() : 0));
    if (log.stored.recovery.epochs) {
      for (const EpochCache::Entry& e : *log.stored.recovery.epochs) put(out, e.epoch), put(out, e.start);
    }
    put(out, log.stored.log_start), put(out, log.stored.high_watermark);
  }
  put(out, static_cast<uint32_t>(cells.size() + 1));
  put_bytes(out, as_bytes(kTimesCell)), put_bytes(out, encode_times(*this));
  for (const auto& [name, value] : cells) put_bytes(out, as_bytes(name)), put_bytes(out, value);
  for (uint32_t i = 0; i < logs.size(); ++i) {
    if (const auto& producers = logs[i].stored.recovery.producers) put(out, i), put_bytes(out, *producers);
    if (const auto& digest = logs[i].stored.aborted)
      put(out, i | kDigestFollows), put(out, digest->from), put(out, digest->end), put(out, digest->hash);
    if (const auto& s = logs[i].stored.recovery.summary) {
      put(out, i | kSummaryFollows), put(out, s->records_end), put(out, s->first_timestamp);
      put(out, s->max_timestamp), put(out, s->max_timestamp_offset), put(out, s->bytes_since_index_entry);
    }
  }
  store_le<uint64_t>(out.data() + 4, out.size() + 8);
  put(out, xxh3(out));
  return out;
}

Result<LogState> LogState::decode(ConstBytes bytes) {
  const Error bad(ErrorCode::malformed, "log state");
  if (bytes.size() < kHead + 8) return bad;
  if (const auto magic = load_le<uint32_t>(bytes.data()); magic != kMagic && magic != kEarlierMagic) return bad;
  uint64_t length = load_le<uint64_t>(bytes.data() + 4);
  if (length < kHead + 8 || length > bytes.size()) return bad;
  bytes = bytes.first(length);
  if (load_le<uint64_t>(bytes.data() + length - 8) != xxh3(bytes.first(length - 8))) return bad;
  FieldReader r{bytes.subspan(kHead, length - kHead - 8)};
  LogState s;
  s.earlier_format = load_le<uint32_t>(bytes.data()) == kEarlierMagic;
  s.sequence = r.take<uint64_t>();
  s.clean = r.take<uint32_t>() != 0;
  s.journal.sequence = r.take<uint64_t>(), s.journal.entry = r.take<uint64_t>(),
  s.journal.position = r.take<uint64_t>(), s.journal.previous_checksum = r.take<uint64_t>();
  s.incarnation = r.take<uint64_t>();
  for (uint32_t n = r.take<uint32_t>(); n > 0 && !r.bad; --n) {
    Log log;
    log.tp.topic = std::string(as_string(r.take_bytes()));
    log.tp.partition = r.take<PartitionId>();
    for (uint8_t& b : log.topic_id.bytes) b = r.take<uint8_t>();
    log.stored.recovery.offset = r.take<Offset>(), log.stored.recovery.segment_base = r.take<Offset>();
    log.stored.recovery.position = r.take<uint64_t>();
    log.stored.recovery.entry = r.take<uint64_t>();
    log.stored.recovery.index_entries = r.take<uint32_t>(), log.stored.recovery.time_entries = r.take<uint32_t>();
    log.stored.recovery.index_hash = r.take<uint64_t>();
    auto epochs = std::make_shared<std::vector<EpochCache::Entry>>();
    for (uint32_t m = r.take<uint32_t>(); m > 0 && !r.bad; --m) {
      LeaderEpoch epoch = r.take<LeaderEpoch>();
      epochs->push_back({epoch, r.take<Offset>()});
    }
    if (!epochs->empty()) log.stored.recovery.epochs = std::move(epochs);
    log.stored.log_start = r.take<Offset>(), log.stored.high_watermark = r.take<Offset>();
    s.logs.push_back(std::move(log));
  }
  for (uint32_t n = r.take<uint32_t>(); n > 0 && !r.bad; --n) {
    std::string name(as_string(r.take_bytes()));
    ConstBytes value = r.take_bytes();
    if (name == kTimesCell)
      decode_times(value, s);
    else
      s.cells[name].assign(value.begin(), value.end());
  }
  while (!r.bad && !r.left.empty()) {
    const uint32_t tag = r.take<uint32_t>();
    const uint32_t index = tag & ~(kDigestFollows | kSummaryFollows);
    if (index >= s.logs.size()) return bad;
    StoredLog& log = s.logs[index].stored;
    if (tag & kSummaryFollows) {
      log.recovery.summary = SegmentSummary{r.take<Offset>(), r.take<WallMillis>(), r.take<WallMillis>(),
                                            r.take<Offset>(), r.take<uint64_t>()};
      continue;
    }
    if (tag & kDigestFollows) {
      log.aborted = AbortedDigest{r.take<Offset>(), r.take<Offset>(), r.take<uint64_t>()};
      continue;
    }
    const ConstBytes producers = r.take_bytes();
    log.recovery.producers = std::make_shared<const std::vector<uint8_t>>(producers.begin(), producers.end());
  }
  if (r.bad) return bad;
  return s;
}

Result<LogState> LogState::decode_copy(ConstBytes slot) {
  Result<LogState> newest = Error(ErrorCode::malformed, "log state");
  for (FilePos at = copy_position(1); at < slot.size(); at = copy_position(at + 1)) {
    auto copy = decode(slot.subspan(at));
    if (copy && (!newest || copy->sequence > newest->sequence)) newest = std::move(copy);
  }
  return newest;
}

}  // namespace weir::log
