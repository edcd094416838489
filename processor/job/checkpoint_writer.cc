#include "processor/job/checkpoint_writer.h"

#include "processor/state/checkpoint_version.h"
#include "processor/state/spilled_parts.h"

namespace weir::processor {

Status CheckpointWriter::restore(ConstBytes bytes, PartSource& parts, const CompiledJob* writer) {
  StateReader in(bytes);
  const uint8_t version = in.u8();
  if (version < 1 || version > kCheckpointVersion) return unknown_checkpoint_version(version);
  if (version == kCheckpointVersion) stored_parts_.load(in);
  if (!writer || run_.options.replacements > 0) {
    TRY_ASSIGN(run_.forks, Forks::of(stored_parts_));
  }
  if (writer) stored_parts_ = {};  // each script stores parts of its own
  const Error bad(ErrorCode::malformed, "checkpoint", "its contents do not fit the job");
  if (!inputs_.load(in, version) || !outputs_.load(in, version, writer)) return bad;
  const std::string_view core = in.string();
  if (!in.ok() || !in.at_end()) return Error(ErrorCode::malformed, "checkpoint", "cut short");
  if (!inputs_.copies().restore(parts)) return bad;
  TRY(run_.core->restore(as_bytes(core), &parts, writer));
  if (stored_parts_.journal) TRY(outputs_.journal().restore(*stored_parts_.journal));
  return inputs_.fit_core() ? Status() : bad;
}

void CheckpointWriter::take_regularly() {
  if (run_.running() && !timer_.armed()) run_.runtime.arm_in(timer_, run_.options.checkpoint_interval);
}

void CheckpointWriter::take() {
  if (run_.ended() || run_.state() == JobState::starting || busy() || run_.core->busy()) return;
  if (!run_.unsaved && !savepoint_waits() && !run_.core->finished() && !closes_next_ && !outputs_.commits().is_due())
    return;
  // A checkpoint cannot tell which of these rows were produced again, so it waits until all were.
  if (!outputs_.awaits_unordered_rows(inputs_.has_read_again())) take_snapshot();
  closes_next_ = false;
}

void CheckpointWriter::take_snapshot() {
  run_.core->undo_stale_rows();
  outputs_.emit(run_.runtime.now());
  NewParts parts(stored_parts_, next_part_);
  SpilledParts spilled(run_.options.state_dir);
  if (!run_.options.state_dir.empty())
    parts.keep_elsewhere = [&spilled](ConstBytes part) { return memory_is_tight() ? spilled.keep(part) : nullptr; };
  inputs_.copies().save(*run_.core, parts);
  const Buffer core = run_.core->checkpoint(&parts);
  if (const auto& disk = run_.options.core.disk) {
    for (const DiskState::File& f : disk->freeze())
      parts.take_file(f.name, f.bytes, f.never_changes,
                      [disk, f](uint64_t at, size_t bytes) { return disk->read_frozen(f.name, at, bytes); });
    if (!disk->status()) return run_.fail(disk->status().error());
  }
  StateWriter out;
  parts.list.journal = outputs_.journal().cut();
  run_.forks.add_to(parts.list);
  note_replacements(parts.list, run_.options.replacements);
  inputs_.save(out);
  outputs_.save(out);
  out.string(as_string(core.bytes()));
  snapshot_ = Snapshot{Buffer::copy_of(out.bytes()), std::move(parts.list), std::move(parts.missing),
                       outputs_.emitted(),           run_.runtime.now(),    run_.core->finished()};
  run_.unsaved = false;
  savepoints_ = std::exchange(next_savepoints_, {});
  snapshot_->closes = std::exchange(closes_next_, false);
  outputs_.commits().prepare(snapshot_->closes || !savepoints_.empty(), snapshot_->last, [this] { on_notes(); });
}

void CheckpointWriter::on_notes() {
  NewParts notes({}, next_part_);
  for (const auto& [output, note] : outputs_.commits().notes()) {
    const Buffer all = Buffer::copy_of(as_bytes(note.bytes));
    if (!all.empty())
      notes.take_file(note_file(output, note.has_drafts), all.size(), false,
                      [all](uint64_t at, size_t bytes) { return all.slice(at, bytes); });
  }
  std::erase_if(snapshot_->parts.files, [](const PartList::File& f) { return output_of_note(f.name).has_value(); });
  std::ranges::move(notes.list.files, std::back_inserter(snapshot_->parts.files));
  std::ranges::move(notes.missing, std::back_inserter(snapshot_->missing));
  snapshot_->prepared = true;
  write_if_covered();
}

void CheckpointWriter::write_if_covered() {
  if (!snapshot_ || !snapshot_->prepared || !outputs_.acknowledged(snapshot_->rows)) return;
  snapshot_->prepared = false;
  writing_ = true;
  write_from(0);
}

/// Writes the parts one by one, then the checkpoint, which makes them count.
void CheckpointWriter::write_from(size_t part) {
  part_began_ = run_.runtime.now();
  if (part == snapshot_->missing.size()) {
    StateWriter list;
    list.u8(kCheckpointVersion);
    snapshot_->parts.save(list);
    Buffer whole = Buffer::allocate(list.bytes().size() + snapshot_->bytes.size());
    std::ranges::copy(snapshot_->bytes.bytes(), std::ranges::copy(list.bytes(), whole.data()).out);
    snapshot_->bytes_written += static_cast<int64_t>(whole.size());
    return run_.ask([this, whole](auto done) { store_.write(run_.id, whole, std::move(done)); },
                    [this](const Status& written) { on_written(written); });
  }
  const Result<Buffer> bytes = std::exchange(snapshot_->missing[part].read, nullptr)();
  if (!bytes) return on_written(bytes.error());
  snapshot_->bytes_written += static_cast<int64_t>(bytes->size());
  run_.ask([=, this](auto done) { store_.write_part(run_.id, snapshot_->missing[part].id, *bytes, std::move(done)); },
           [=, this](const Status& written) { written ? write_from(part + 1) : on_written(written); });
}

void CheckpointWriter::on_written(const Status& written) {
  writing_ = false;
  if (!written) return run_.fail({written.code(), "job", "cannot write the checkpoint: " + written.error().message()});
  snapshot_->missing.clear();
  // Written again without the published files, the checkpoint does not depend on what becomes of them.
  outputs_.commits().publish([this](bool changed) { changed ? on_notes() : on_published(); });
}

void CheckpointWriter::on_published() {
  ++count_;
  last_ms_ = run_.runtime.wall_now();
  last_bytes_ = snapshot_->bytes_written;
  last_duration_ = run_.runtime.now() - snapshot_->taken;
  stored_parts_ = std::move(snapshot_->parts);
  const bool last = snapshot_->last;
  snapshot_.reset();
  run_.core->commit();
  for (auto& done : std::exchange(savepoints_, {})) done({});
  run_.on_checkpoint(last);
}

void CheckpointWriter::savepoint(std::function<void(Status)> done) {
  if (run_.state() == JobState::finished) return done({});
  const bool paused = run_.state() == JobState::paused && !run_.ended();
  if (!paused && !run_.running())
    return done(Error(ErrorCode::invalid_argument, "job", "it is " + std::string(name_of(run_.state()))));
  if (paused && outputs_.awaits_unordered_rows(inputs_.has_read_again()))
    return done(Error(ErrorCode::invalid_argument, "job",
                      "it was paused while it read again what it had read before a failure; resume it for a moment"));
  next_savepoints_.push_back(std::move(done));
  take();
}

void CheckpointWriter::abandon(const Error& why) {
  for (auto* waiting : {&savepoints_, &next_savepoints_})
    for (auto& done : std::exchange(*waiting, {})) done(why);
}

void CheckpointWriter::add_to(JobInfo& info) const {
  info.last_checkpoint_ms = last_ms_;
  info.last_checkpoint_bytes = last_bytes_;
  info.last_checkpoint_duration = last_duration_;
  info.checkpoints = count_;
  if (writing_) info.checkpoint_stalled = run_.runtime.now() - part_began_;
}

}  // namespace weir::processor
