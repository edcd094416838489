#include "processor/job/job_start.h"

#include "base/auth/rights.h"
#include "processor/job/first_progress.h"
#include "processor/job/savepoints/state_match.h"
#include "processor/job/savepoints/state_meaning.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/stored_script.h"

namespace weir::processor {

void JobStart::start() {
  if (uses_rocksdb(*run_.job) && !run_.options.core.disk)
    return run_.fail({ErrorCode::unsupported, "job", "'state.backend.type' = 'rocksdb' needs a node with a disk"});
  if (!outputs_.commits().has_files()) return read_checkpoint();
  // An earlier run on this node may have published the files of a checkpoint that the store has yet to show.
  run_.ask([this](auto done) { store_.list_journal(run_.id, std::move(done)); },
           [this](const Result<std::vector<uint64_t>>& settled) {
             settled ? read_checkpoint() : run_.fail(settled.error());
           });
}

void JobStart::read_checkpoint() {
  const auto read = [this](auto done) { store_.read_latest(run_.id, std::move(done)); };
  run_.ask(read, [this](Result<std::optional<Buffer>> last) {
    if (!last) return run_.fail(last.error());
    if (*last && replacements_before(**last) == run_.options.replacements)
      return begin_with({std::move(**last), run_.id});
    run_.unsaved = true;
    if (*last) return continue_replaced_script(std::move(**last));
    if (const std::string name = savepoint_of(*run_.job); !name.empty()) return read_savepoint(name);
    const Status opened = restore();
    opened ? describe_inputs() : run_.fail(opened.error());
  });
}

void JobStart::continue_replaced_script(Buffer checkpoint) {
  auto writer = compile_stored(run_.options.replaced_sql);
  if (!writer) return run_.fail(writer.error());
  if (const auto fits = describe_replacement(*writer, *run_.job); !fits) return run_.fail(fits.error());
  begin_with({std::move(checkpoint), run_.id, std::move(*writer)});
}

/// A new job that continues with the state of another one.
void JobStart::read_savepoint(const std::string& name) {
  const auto read = [this, name](auto done) { store_.read_savepoint(name, std::move(done)); };
  run_.ask(read, [this, name](Result<StoredSavepoint> found) {
    if (auth::is_denial(found.code())) return run_.fail(found.error());
    if (!found) return run_.fail({found.code(), "job", "there is no savepoint `" + name + "`"});
    auto writer = compile_stored(found->sql);
    const std::string why = writer ? state_mismatch(*writer, *run_.job) : writer.error().message();
    if (why.empty()) return begin_with({std::move(found->bytes), std::move(found->job_id), std::move(*writer)});
    run_.fail({ErrorCode::invalid_argument, "job", "the script cannot start from savepoint `" + name + "`: " + why});
  });
}

void JobStart::begin_with(Stored stored) {
  stored_ = std::make_unique<Stored>(std::move(stored));
  StateReader in(stored_->bytes);
  if (in.u8() == kCheckpointVersion) stored_->list.load(in);
  read_parts();
}

/// Reads the parts of the checkpoint one by one, then restores it.
void JobStart::read_parts() {
  Stored& s = *stored_;
  while (s.files < s.list.files.size() && s.file_parts == s.list.files[s.files].parts.size())
    ++s.files, s.file_parts = 0;
  const bool of_state = s.parts.size() < s.list.state.size();
  if (!of_state && s.files == s.list.files.size()) {
    if (const Status restored = restore(); !restored) return run_.fail(restored.error());
    // Take over the outputs first: earlier hosts cannot have read more than the inputs hold after that.
    return outputs_.open([this] { describe_inputs(); });
  }
  const uint64_t id = (of_state ? s.list.state[s.parts.size()] : s.list.files[s.files].parts[s.file_parts]).id;
  const auto read = [this, id](auto done) { store_.read_part(stored_->job_id, id, std::move(done)); };
  run_.ask(read, [this](Result<Buffer> part) {
    if (part) {
      const Status taken = take_part(std::move(*part));
      return taken ? read_parts() : run_.fail(taken.error());
    }
    state_lost_ = true;
    const Error& why = part.error();
    const std::string checkpoint = stored_->writer ? "the savepoint" : "the job's last checkpoint";
    run_.fail({why.code, "job", checkpoint + " is incomplete: " + (why.detail.empty() ? why.message() : why.detail)});
  });
}

/// Parts of the state wait for the restored core, those of files go to the disk.
Status JobStart::take_part(Buffer part) {
  Stored& s = *stored_;
  if (s.parts.size() < s.list.state.size()) {
    s.part_bytes += static_cast<int64_t>(part.size());
    // The state can reuse memory of this thread as it grows, but not that of the thread which has read the part.
    s.parts.push_back(Buffer::copy_of(part));
    report_memory(s.part_bytes);
    return {};
  }
  const PartList::File& file = s.list.files[s.files];
  TRY_ASSIGN(const Buffer bytes, unpack_part(file.parts[s.file_parts++], part));
  if (const auto output = output_of_note(file.name)) {
    if (!outputs_.commits().restore(*output, bytes, s.writer ? &*s.writer : nullptr))
      leaves_drafts_ |= file.name == note_file(*output, true);
    return {};
  }
  if (!run_.options.core.disk) return Error(ErrorCode::malformed, "checkpoint", "its contents do not fit the job");
  return run_.options.core.disk->restore_file(file.name, bytes);
}

/// Opens the state on disk, and restores the checkpoint if there is one.
Status JobStart::restore() {
  if (run_.options.core.disk) TRY(run_.options.core.disk->open());
  const std::unique_ptr<Stored> s = std::move(stored_);
  if (!s) return {};
  restored_ = true;
  StoredParts parts(std::move(s->list.state), std::move(s->parts));
  return checkpoints_.restore(s->bytes, parts, s->writer ? &*s->writer : nullptr);
}

void JobStart::describe_inputs() {
  awaited_ = run_.job->inputs.size();
  for (size_t i = 0; i < run_.job->inputs.size(); ++i) describe_input(i);
}

void JobStart::describe_input(size_t i) {
  const Table& t = run_.job->inputs[i].table;
  inputs_.describe(i, !restored_, [this, i, &t](const TopicBounds& topic) {
    if (topic.partitions.empty())
      return run_.fail({ErrorCode::unknown_topic_or_partition, "job", "topic `" + t.topic + "` has no partitions"});
    if (inputs_.is_stale(i, topic)) return run_.retry([this, i] { describe_input(i); });
    if (!restored_) {
      // A pattern's first topic has appeared after the start, so all its records are new.
      const bool appeared = t.source.topics == TopicChoice::pattern && inputs_.was_missing(i);
      const auto first = first_progress(appeared ? SourceOptions{.bounded = t.source.bounded} : t.source, t.topic,
                                        topic, !appeared && run_.core->holds_backlog(static_cast<int>(i)));
      if (!first) return run_.fail(first.error());
      run_.core->set_partitions(static_cast<int>(i), *first);
      run_.core->set_watermark_ceiling(WindowWait::ceiling_at(run_.core->event_time_at(run_.runtime.lasting_now())));
      inputs_.fit_core();
    } else if (inputs_.is_recreated(i, topic.id)) {
      // New partitions of the same topic are left to JobChanges: they must not change rows that were written without.
      const bool lost_rows = !outputs_.replayed();
      if (t.source.bounded != BoundedMode::unbounded || (lost_rows && !run_.options.skip_lost))
        return inputs_.fail_recreated(i);
      if (lost_rows) outputs_.give_up_replay();
      inputs_.adopt(i, topic);
      run_.unsaved = true;
    }
    inputs_.begin(i, topic);
    if (--awaited_ == 0) restored_ ? finish() : outputs_.open([this] { finish(); });
  });
}

void JobStart::finish() { run_.unsaved ? checkpoints_.take_snapshot() : run_.on_started(); }

}  // namespace weir::processor
