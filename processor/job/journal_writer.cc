#include "processor/job/journal_writer.h"

#include "base/wire/compress.h"
#include "processor/faults.h"
#include "processor/ops/journal.h"

namespace weir::processor {

namespace {

constexpr size_t kJournalPartBytes = 512 << 10, kJournalPlainBytes = 1 << 10, kJournalBytesMax = 32 << 20;
constexpr uint64_t kJournalPartsMax = 4096;
constexpr uint8_t kBeginsEntry = 1, kEndsEntry = 2, kIsCompressed = 4;

Buffer journal_part(ConstBytes entry, size_t at) {
  ConstBytes bytes = entry.subspan(at, std::min(kJournalPartBytes, entry.size() - at));
  uint8_t flags = (at == 0 ? kBeginsEntry : 0) | (at + bytes.size() == entry.size() ? kEndsEntry : 0);
  const Result<Buffer> packed = bytes.size() > kJournalPlainBytes ? wire::compress(wire::Compression::zstd, bytes, 1)
                                                                  : Buffer();
  if (packed && !packed->empty()) {
    bytes = packed->bytes();
    flags |= kIsCompressed;
  }
  Buffer part = Buffer::allocate(bytes.size() + 1);
  part.data()[0] = flags;
  std::ranges::copy(bytes, part.data() + 1);
  return part;
}

}  // namespace

void JournalWriter::read(const std::function<void()>& done) {
  if (!run_.core->journal()) return done();
  run_.unsaved = true;  // the store keeps only a journal that the checkpoint names
  run_.ask([this](auto listed) { store_.list_journal(run_.id, std::move(listed)); },
           [this, done](Result<std::vector<uint64_t>> ids) {
             if (!ids) return run_.fail(ids.error());
             stored_ids_ = std::move(*ids);
             read_next(done);
           });
}

void JournalWriter::read_next(const std::function<void()>& done) {
  if (stored_.size() == stored_ids_.size()) return done();
  run_.ask([this](auto read) { store_.read_part(run_.id, stored_ids_[stored_.size()], std::move(read)); },
           [this, done](Result<Buffer> part) {
             if (!part) return run_.fail(part.error());
             stored_.push_back(std::move(*part));
             read_next(done);
           });
}

Status JournalWriter::restore(uint64_t first_part) {
  const Error bad(ErrorCode::corrupt_message, "checkpoint",
                  "its journal is damaged; start the job again under another name");
  if (!run_.core->journal()) return {};  // this node has not learned the level of the cluster yet
  run_.unsaved = false;
  durable_ = begun_ = first_part;
  std::string entry;
  for (const Buffer& part : std::exchange(stored_, {})) {
    if (part.empty() || stored_ids_[durable_ - begun_] != durable_) return bad;
    ++durable_;
    const uint8_t flags = part.data()[0];
    Buffer bytes = part.slice(1);
    if (flags & kIsCompressed) {
      TRY_ASSIGN(bytes, wire::decompress(wire::Compression::zstd, bytes, kJournalPartBytes));
    }
    if (flags & kBeginsEntry) entry.clear();
    entry += as_string(bytes);
    bytes_ += bytes.size();
    if (!(flags & kEndsEntry) || faults().journal_ignored) continue;
    StateReader in(as_bytes(entry));
    run_.core->journal()->load(in);
    if (!in.ok() || !in.at_end()) return bad;
  }
  return run_.core->load_undo_notes() ? Status() : bad;
}

bool JournalWriter::sync() {
  if (unwritten_.empty()) end_entry();  // otherwise the notes gather until the store is free
  return unwritten_.empty();
}

std::optional<uint64_t> JournalWriter::cut() {
  if (!run_.core->journal()) return std::nullopt;
  end_entry();
  bytes_ = 0;
  return begun_ = end();
}

bool JournalWriter::relieve() {
  if (run_.core->journal() && run_.core->journal()->new_bytes() > kJournalPartBytes) end_entry();
  return bytes_ >= kJournalBytesMax || end() - begun_ >= kJournalPartsMax;
}

void JournalWriter::end_entry() {
  if (!run_.core->journal() || run_.core->journal()->new_bytes() == 0) return;
  StateWriter entry;
  run_.core->journal()->take_entry(entry);
  bytes_ += entry.bytes().size();
  const bool idle = unwritten_.empty();
  for (size_t at = 0; at < entry.bytes().size(); at += kJournalPartBytes)
    unwritten_.push_back(journal_part(entry.bytes(), at));
  run_.unwritten_parts = unwritten_.size();
  name_entry();
  if (idle) write_next();
}

void JournalWriter::name_entry() {
  if (run_.core->journal()->new_bytes() > 0) return;
  for (auto task = waiting_.rbegin(); task != waiting_.rend() && !task->first; ++task) task->first = end();
}

void JournalWriter::write_next() {
  run_.ask([this](auto done) { store_.write_part(run_.id, durable_, unwritten_.front(), std::move(done)); },
           [this](const Status& written) { on_written(written); });
}

void JournalWriter::on_written(const Status& written) {
  if (!written) return run_.fail({written.code(), "job", "cannot write the journal: " + written.error().message()});
  unwritten_.pop_front();
  ++durable_;
  run_.unwritten_parts = unwritten_.size();
  for (; !waiting_.empty() && waiting_.front().first == durable_; waiting_.pop_front()) waiting_.front().second();
  if (!unwritten_.empty())
    write_next();
  else if (!waiting_.empty())
    end_entry();
  run_.on_acknowledged();
}

}  // namespace weir::processor
