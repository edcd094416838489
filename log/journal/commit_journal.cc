#include "log/journal/commit_journal.h"

#include <algorithm>
#include <cstring>

#include "log/faults.h"

namespace weir::log {
namespace {

constexpr uint64_t kGrowChunk = 1ull << 20;
constexpr uint64_t kReadAhead = 1ull << 20;
constexpr uint64_t kKeptBytesMax = 8ull << 20;  // of the ring, for each of three purposes
constexpr uint64_t kGapMax = 64ull << 20;       // how far behind the last group later ones are looked for

}  // namespace

struct CommitJournal::Group : io::Completion {
  CommitJournal* journal = nullptr;
  JournalMark end;
  EncodedGroup encoded;
  std::vector<JournalEntry> entries;
  std::array<uint64_t, kServiceClasses> class_bytes{};  // of its entries
  DiskScheduler::Turn turn;                             // while it is written
  MonoTime began;
  FilePos position = 0;
  bool ended = false;
  bool refused = false;  // its write found the disk full and has to be repeated
};

struct CommitJournal::Growth : io::Completion {
  CommitJournal* journal = nullptr;
  Buffer zeros;
  uint64_t at = 0, to = 0;
  DiskScheduler::Turn turn;
  uint64_t writing = 0;  // bytes; 0: the sync is in flight
};

CommitJournal::CommitJournal(io::Runtime& runtime, DiskScheduler& scheduler, JournalOwner& owner,
                             JournalOptions options)
    : runtime_(runtime), scheduler_(scheduler), owner_(owner), options_(options), gathered_([this] { flush_later(); }) {
  CHECK(options_.groups_in_flight > 0, "the journal needs a group in flight");
}

CommitJournal::~CommitJournal() {
  // If groups are still in flight, the runtime is dead and will not call back.
  lifetime_.end();
}

void CommitJournal::start(io::FileId file, uint64_t file_bytes, JournalMark mark, uint64_t incarnation) {
  CHECK(file_ < 0, "the journal was started before");
  CHECK(file_bytes % kBlock == 0 && file_bytes >= 4 * kBlock, "a ring of whole blocks", file_bytes);
  CHECK(mark.position % kBlock == 0 && mark.position >= kBlock && mark.position <= file_bytes,
        "mark outside of the ring", mark.position);
  file_ = file;
  size_ = file_bytes;
  incarnation_ = incarnation;
  tail_ = told_ = durable_ = head_ = mark;
}

uint64_t CommitJournal::add(JournalEntry entry) {
  CHECK(entry.bytes.size() < UINT32_MAX, "entry too large", entry.bytes.size());
  options_.bytes_max = std::max<uint64_t>(options_.bytes_max, 4 * entry.bytes.size());  // the caller limits entries
  entry.number = head_.entry + pending_.size();
  pending_bytes_ += entry.bytes.size();
  scheduler_.entry_added(entry.service, entry.bytes.size());
  pending_.push_back(std::move(entry));
  flush_later();
  return pending_.back().number;
}

void CommitJournal::flush_later() {
  if (flush_scheduled_) return;
  flush_scheduled_ = true;
  runtime_.defer(lifetime_.guard([this] {
    flush_scheduled_ = false;
    flush();
  }));
}

void CommitJournal::flush() {
  if (completing_) return;
  if (failed_ || in_memory()) {
    std::vector<JournalEntry> entries(std::make_move_iterator(pending_.begin()),
                                      std::make_move_iterator(pending_.end()));
    pending_.clear();
    pending_bytes_ = 0;
    if (entries.empty()) return;
    for (const JournalEntry& e : entries) scheduler_.entry_ended(e.service, e.bytes.size());
    head_.entry += entries.size();
    completing_ = true;
    finish(entries, failed_ ? Status(*failed_) : Status());
    completing_ = false;
    if (!failed_) owner_.on_journal_progress();
    if (!pending_.empty()) flush_later();
    return;
  }
  while (!pending_.empty() && in_flight_.size() < options_.groups_in_flight) {
    const bool may_wait = !in_flight_.empty() && pending_bytes_ < 2 * flow::kLightBytes;
    if (const MonoTime due = may_wait ? in_flight_.back()->began + flow::kGroupWaitMax : MonoTime{0};
        due > runtime_.now()) {
      runtime_.arm(gathered_, due);
      break;
    }
    if (!write_group()) break;
  }
}

void CommitJournal::write_probe() {
  const bool can_write = !completing_ && !failed_ && !in_memory() && in_flight_.size() < options_.groups_in_flight;
  if (can_write && has_room(ServiceClass::upkeep)) write_group(true);
}

uint64_t CommitJournal::bytes_before(const JournalMark& mark) const {
  if (mark.sequence <= tail_.sequence) return 0;
  return mark.position > tail_.position ? mark.position - tail_.position
                                        : (size_ - tail_.position) + (mark.position - kBlock);
}

/// One part of the ring is kept for metadata, one for light appends, and one for the entry itself. Its size does not
/// matter, or small entries would take all the room that a large one waits for.
bool CommitJournal::has_room(ServiceClass service) const {
  const uint64_t part = std::min(size_ / 8, kKeptBytesMax);
  const uint64_t kept = service == ServiceClass::control ? 0 : service == ServiceClass::light ? part : 3 * part;
  return live_bytes() + pending_bytes_ + kept <= size_;
}

bool CommitJournal::place(uint64_t bytes, FilePos& pos) const {
  bool empty = head_.sequence == tail_.sequence;
  // One block stays free between head and tail, so that equal positions mean empty.
  if (empty || head_.position > tail_.position) {
    if (head_.position + bytes <= size_) return pos = head_.position, true;
    if (kBlock + bytes + kBlock <= (empty ? head_.position : tail_.position)) return pos = kBlock, true;
    return false;
  }
  if (head_.position + bytes + kBlock <= tail_.position) return pos = head_.position, true;
  return false;
}

uint64_t CommitJournal::largest_room() const {
  bool empty = head_.sequence == tail_.sequence;
  if (empty || head_.position > tail_.position) {
    uint64_t limit = empty ? head_.position : tail_.position;
    return std::max(size_ - head_.position, limit >= 2 * kBlock ? limit - 2 * kBlock : 0);
  }
  return tail_.position - head_.position >= kBlock ? tail_.position - head_.position - kBlock : 0;
}

std::unique_ptr<CommitJournal::Group> CommitJournal::gather(size_t budget, size_t entries_max) {
  size_t content = 0;
  size_t count = 0;
  for (const JournalEntry& e : pending_) {
    const size_t next = content_with(content, e);
    if (count == entries_max) break;
    if (count > 0 && (next > budget || next > options_.group_bytes_max)) break;
    content = next;
    ++count;
  }
  if (content > budget) return nullptr;
  auto group = std::make_unique<Group>();
  group->journal = this;
  const auto taken = pending_.begin() + static_cast<ptrdiff_t>(count);
  group->entries.assign(std::make_move_iterator(pending_.begin()), std::make_move_iterator(taken));
  pending_.erase(pending_.begin(), taken);
  group->encoded = encode_group({.sequence = head_.sequence,
                                 .incarnation = incarnation_,
                                 .previous_checksum = head_.previous_checksum,
                                 .content_bytes = content,
                                 .first_entry = head_.entry,
                                 .durable_sequence = durable_.sequence},
                                group->entries);
  for (JournalEntry& e : group->entries) {
    group->class_bytes[static_cast<size_t>(e.service)] += e.bytes.size();
    pending_bytes_ -= std::exchange(e.bytes, {}).size();
  }
  group->end = {head_.sequence + 1, head_.entry + count, round_up(kHeaderSize + content, kBlock),
                group->encoded.checksum};
  return group;
}

bool CommitJournal::write_group(bool is_probe) {
  uint64_t room = largest_room();
  auto group = room <= kHeaderSize ? nullptr : gather(room / kBlock * kBlock - kHeaderSize, is_probe ? 0 : SIZE_MAX);
  if (!group) {
    owner_.on_journal_pressure(true);
    return false;
  }
  uint64_t bytes = group->end.position;
  FilePos pos = 0;
  bool placed = place(bytes, pos);
  CHECK(placed, "no room for a group that was measured to fit", bytes, room);
  group->end.position = pos + bytes;
  head_ = group->end;
  group->done = [](io::Completion& c, int32_t result) noexcept {
    auto& g = static_cast<Group&>(c);
    g.journal->group_done(g, result);
  };
  ++groups_written_;
  bytes_written_ += bytes;
  Group& g = *group;
  g.position = pos;
  in_flight_.push_back(std::move(group));
  if (mutations().ack_before_sync) {
    runtime_.defer(lifetime_.guard([this, entries = g.entries]() mutable {
      for (auto& e : entries) e.done = nullptr;
      finish(entries, Status());
      owner_.on_journal_progress();
    }));
  }
  start_write(g);
  if (live_bytes() * 2 > size_) owner_.on_journal_pressure(false);
  return true;
}

void CommitJournal::start_write(Group& g) {
  g.began = runtime_.now();
  g.turn = scheduler_.begin_group(chain_size(g.encoded.slices));
  g.ended = g.refused = false;
  runtime_.disk().writev_durable(file_, g.position, {g.encoded.slices.begin(), g.encoded.slices.end()}, g);
}

void CommitJournal::resume() {
  for (const auto& group : in_flight_) {
    if (group->refused) start_write(*group);
  }
  growth_refused_ = false;
  if (!pending_.empty()) flush_later();  // they may wait for growth or for a checkpoint that found no room
}

bool CommitJournal::waits_for_room() const {
  return (growth_refused_ && !pending_.empty() && live_bytes() == 0) ||
         std::ranges::any_of(in_flight_, [](const auto& group) { return group->refused; });
}

void CommitJournal::group_done(Group& group, int32_t result) {
  group.ended = true;
  group.turn.reset();
  CHECK(!in_flight_.empty(), "a group ended that was not in flight");
  if (result < 0 && !failed_) {
    const Error error = io::error_of_errno(result, "journal write");
    group.refused = error.code == ErrorCode::no_space;
    if (group.refused) return owner_.on_journal_full(error);
    fail(error);
  }
  if (failed_) {
    // Groups whose writes are still running keep their buffers until those end.
    std::erase_if(in_flight_, [](const auto& g) { return g->ended; });
    return;
  }
  MonoTime now = runtime_.now();
  write_latency_.record(now - group.began, now);
  complete_prefix();
}

void CommitJournal::complete_prefix() {
  bool progress = false;
  completing_ = true;
  while (!in_flight_.empty() && in_flight_.front()->ended && !in_flight_.front()->refused) {
    std::unique_ptr<Group> group = std::move(in_flight_.front());
    in_flight_.pop_front();
    CHECK(group->end.sequence == durable_.sequence + 1, "groups end out of order", group->end.sequence,
          durable_.sequence);
    durable_ = group->end;
    for (size_t rank = 0; rank < kServiceClasses; ++rank) {
      if (const uint64_t bytes = group->class_bytes[rank]; bytes > 0)
        scheduler_.entry_ended(static_cast<ServiceClass>(rank), bytes);
    }
    finish(group->entries, Status());
    told_ = durable_;
    progress = true;
  }
  completing_ = false;
  if (!progress) return;
  owner_.on_journal_progress();
  if (!pending_.empty()) flush_later();
}

void CommitJournal::finish(std::vector<JournalEntry>& entries, const Status& status) {
  for (JournalEntry& e : entries) {
    if (status && e.target) e.target->on_journaled(e);
    if (e.done) e.done(status);
  }
}

void CommitJournal::fail(const Error& error) {
  if (failed_) return;
  failed_ = error;
  for (auto& group : in_flight_) finish(group->entries, Status(error)), group->entries.clear();
  std::erase_if(in_flight_, [](const auto& g) { return g->ended; });
  flush_later();
  owner_.on_journal_failed(error);
}

void CommitJournal::recycled(const JournalMark& mark) {
  if (mark.sequence < tail_.sequence && mutations().recycle_before_sync) return;
  CHECK(mark.sequence >= tail_.sequence, "recycling goes back", mark.sequence, tail_.sequence);
  CHECK(mark.sequence <= durable_.sequence, "recycling what is not durable", mark.sequence, durable_.sequence);
  CHECK(mark.entry <= durable_.entry, "a mark inside of a group", mark.entry, durable_.entry);
  tail_ = mark;
  if (!pending_.empty()) flush_later();
}

void CommitJournal::grow() {
  if (growth_ || growth_refused_ || failed_ || in_memory() || size_ >= options_.bytes_max) return;
  growth_ = std::make_unique<Growth>();
  growth_->journal = this;
  growth_->zeros = Buffer::allocate(kGrowChunk, kBlock);
  std::memset(growth_->zeros.data(), 0, kGrowChunk);
  growth_->at = size_;
  growth_->to = std::min(size_ * 2, std::max(options_.bytes_max / kBlock * kBlock, size_));
  growth_->done = [](io::Completion& c, int32_t result) noexcept {
    static_cast<Growth&>(c).journal->grow_step_done(result);
  };
  grow_step();
}

void CommitJournal::grow_step() {
  const uint64_t left = growth_->to - growth_->at;
  scheduler_.ask(DiskScheduler::Kind::background, std::min(kGrowChunk, left), [this, left](DiskScheduler::Turn turn) {
    Growth& g = *growth_;
    g.writing = std::min(left, turn->bytes() / kBlock * kBlock);
    g.turn = std::move(turn);
    g.turn->use(g.writing);
    if (g.writing == 0) return runtime_.disk().sync(file_, g);
    runtime_.disk().write(file_, g.at, g.zeros.bytes().first(g.writing), g);
  });
}

void CommitJournal::grow_step_done(int32_t result) {
  Growth& g = *growth_;
  g.turn.reset();
  if (result < 0 && g.writing > 0 && !failed_) {
    if (const Error error = io::error_of_errno(result, "journal growth"); error.code == ErrorCode::no_space) {
      growth_.reset();
      growth_refused_ = true;
      (void)runtime_.disk().truncate(file_, size_).ok();  // the zeros would only occupy the last of the room
      if (waits_for_room()) owner_.on_journal_full(error);
      return;
    }
  }
  if (result < 0 || failed_) {
    // The ring stays small. A failed sync of the zeros after the ring lost no data either, but it shows
    // that the disk cannot be trusted.
    bool fatal = g.writing == 0 && result < 0;
    growth_.reset();
    options_.bytes_max = size_;
    if (fatal) fail(io::error_of_errno(result, "journal growth"));
    return;
  }
  if (g.writing == 0) {
    size_ = g.to;
    growth_.reset();
    if (!pending_.empty()) flush_later();
    return owner_.on_journal_grown();
  }
  g.at += g.writing;
  grow_step();
}

void CommitJournal::check_invariants() const {
  CHECK(tail_.sequence <= durable_.sequence, "tail above durable", tail_.sequence, durable_.sequence);
  CHECK(durable_.sequence <= head_.sequence, "durable above head", durable_.sequence, head_.sequence);
  CHECK(head_.sequence - durable_.sequence == in_flight_.size() || failed_, "groups in flight do not add up",
        head_.sequence, durable_.sequence);
  CHECK(in_memory() || live_bytes() <= size_, "more live than there is", live_bytes(), size_);
}

Result<const uint8_t*> JournalScan::bytes_at(FilePos pos, uint64_t bytes) {
  if (pos >= window_at_ && pos + bytes <= window_at_ + window_bytes_) {
    const uint8_t* inside = window_.data() + (pos - window_at_);
    return inside;
  }
  uint64_t want = std::min(std::max(round_up(bytes, CommitJournal::kBlock), kReadAhead), size_ - pos);
  const uint8_t* none = nullptr;
  if (want < bytes) return none;
  if (window_.size() < want) window_ = Buffer::allocate(want, CommitJournal::kBlock);
  window_bytes_ = 0;
  TRY_ASSIGN(window_bytes_, disk_.read_now(file_, pos, window_.mutable_bytes().first(want)));
  window_at_ = pos;
  const uint8_t* data = window_.data();
  return window_bytes_ < bytes ? none : data;
}

Result<std::optional<GroupHeader>> JournalScan::header_at(FilePos pos) {
  const std::optional<GroupHeader> none;
  if (pos < CommitJournal::kBlock || pos + CommitJournal::kBlock > size_) return none;
  TRY_ASSIGN(const uint8_t* p, bytes_at(pos, CommitJournal::kBlock));
  const auto header = p ? GroupHeader::decode(p) : none;
  return header && header->content_bytes <= size_ - pos - CommitJournal::kHeaderSize ? header : none;
}

Result<bool> JournalScan::is_whole(FilePos pos, const GroupHeader& header) {
  const uint64_t bytes = CommitJournal::kHeaderSize + header.content_bytes;
  TRY_ASSIGN(const uint8_t* p, bytes_at(pos, round_up(bytes, CommitJournal::kBlock)));
  group_ = {p, p ? bytes : 0};
  return p != nullptr && group_checksum(group_) == header.checksum;
}

Result<bool> JournalScan::load_group(FilePos pos) {
  TRY_ASSIGN(const auto header, header_at(pos));
  if (!header || header->sequence != mark_.sequence) return false;
  const bool follows = header->previous_checksum == mark_.previous_checksum && header->first_entry == mark_.entry;
  if (!follows && !mutations().ignore_group_chain) return false;
  TRY_ASSIGN(const bool whole, is_whole(pos, *header));
  if (!whole) return false;
  const uint64_t bytes = round_up(group_.size(), CommitJournal::kBlock);
  mark_ = {mark_.sequence + 1, header->first_entry + header->entries, pos + bytes, header->checksum};
  ++groups_;
  bytes_ += bytes;
  return true;
}

Result<bool> JournalScan::begins_with(uint64_t incarnation) {
  TRY_ASSIGN(const auto first, header_at(CommitJournal::kBlock));
  if (!first || first->incarnation != incarnation) return false;
  return is_whole(CommitJournal::kBlock, *first);
}

Result<bool> JournalScan::lacks_groups(uint64_t incarnation) {
  const uint64_t block = CommitJournal::kBlock;
  const uint64_t ring = size_ - block;
  bool lacks = false;
  for (uint64_t passed = 0, limit = kGapMax; passed < std::min(ring, limit); passed += block) {
    const FilePos pos = block + (mark_.position - block + passed) % ring;
    TRY_ASSIGN(const uint8_t* p, bytes_at(pos, block));
    if (p == nullptr) continue;
    // Two signs, because either may be damaged.
    const GroupHeader found = GroupHeader::read(p);
    const bool later = found.incarnation == incarnation && found.sequence >= mark_.sequence;
    if (!later && found.previous_checksum != mark_.previous_checksum) continue;
    remains_.push_back(pos);
    limit = passed + kGapMax;
    TRY_ASSIGN(const auto header, header_at(pos));
    if (lacks || !later || !header || header->durable_sequence <= mark_.sequence) continue;
    TRY_ASSIGN(lacks, is_whole(pos, *header));
  }
  return lacks;
}

Result<ConstBytes> JournalScan::read_remains(FilePos pos) {
  TRY_ASSIGN(const auto header, header_at(pos));
  TRY_ASSIGN(const bool whole, header ? is_whole(pos, *header) : Result<bool>(false));
  if (whole) return group_;
  const uint64_t claimed = header ? CommitJournal::kHeaderSize + header->content_bytes : 0;
  const uint64_t bytes = std::min(size_ - pos, std::max(claimed, 4 * kReadAhead));
  TRY_ASSIGN(const uint8_t* p, bytes_at(pos, bytes));
  if (p == nullptr) return Error(ErrorCode::io_error, "journal", "it has become shorter");
  return ConstBytes(p, bytes);
}

Status JournalScan::run(JournalMark mark, const OnEntry& on_entry) {
  mark_ = mark;
  while (true) {
    // A group follows its predecessor directly, or is at the start of the ring if it did not fit there.
    TRY_ASSIGN(bool found, load_group(mark_.position));
    if (!found && mark_.position != CommitJournal::kBlock) {
      TRY_ASSIGN(found, load_group(CommitJournal::kBlock));
    }
    if (!found) return {};
    TRY(for_each_entry(group_, on_entry));
  }
}

}  // namespace weir::log
