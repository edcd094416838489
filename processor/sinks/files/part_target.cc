#include "processor/sinks/files/part_target.h"

#include <sys/utsname.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <xxhash.h>

#include "base/cluster/node_clock.h"
#include "base/util/check.h"
#include "base/util/clock.h"
#include "base/util/contain.h"
#include "base/util/rng.h"
#include "processor/sinks/files/part_writer.h"

namespace weir::processor {
namespace {

constexpr size_t kS3Workers = 8;
constexpr size_t kNamedFilesMax = 10;  // in an error
// The outputs of a node have equal shares of its memory for part files, within these limits.
constexpr size_t kNodePartMemory = 256 << 20, kPartMemoryMin = 4 << 20, kPartMemoryMax = 64 << 20;
std::atomic<size_t> part_targets = 0;

std::string name_of_this_machine() {
  utsname names{};
  ::uname(&names);
  return names.nodename;
}

/// Where a host with this folder keeps its copy of a draft. That follows from the file's name, so that others can find
/// it.
std::string path_of_copy(const std::string& folder, const PartDraft& draft) {
  const std::string file = draft.name.substr(draft.partition().size());
  const size_t start = file.find('-') + 1;
  return folder + "." + file.substr(start, file.rfind('.') - start);
}

/// Publishes the drafts that a durable checkpoint names as closed, and no others.
///
/// A deposed host may continue for any time, so hosts share no draft: a new one copies the open drafts of its
/// checkpoint. It lists what others have left before its first checkpoint, and removes that afterwards. Since it could
/// store that checkpoint, the list has nothing of a newer host, and no later host needs any of it.
class PartTarget final : public Target {
 public:
  PartTarget(std::unique_ptr<objects::DraftStore> store, PartWriter::Setup setup, const Table& table, TargetJob job,
             std::function<WallMillis()> clock)
      : store_(std::move(store)),
        setup_(std::move(setup)),
        path_(table.outside->option("path")),
        levels_(table.partition_columns.size()),
        job_(std::move(job)),
        clock_(std::move(clock)) {
    ++part_targets;
  }
  ~PartTarget() override {
    --part_targets;
    if (!writer_) return;
    (void)contain("file", [this] {
      batches_.stop_with({});
      batches_.discard(writer_->unnoted());
      if (!has_noted_) store_->tidy(setup_.folder);
      return Status();
    });
  }

  Result<LastRows> take_over(const TargetWriter& host) override {
    if (!writer_) TRY(begin(host));
    if (earlier_) TRY(recover(*earlier_));
    earlier_.reset();
    return LastRows();
  }

  size_t rows_max() const override { return 1; }
  /// Whatever may have to be repeated comes before the first row.
  Status write(std::span<const OutputRow> packs) override {
    CHECK(writer_ && !earlier_, "rows follow those of the recovered drafts", path_);
    TRY(writer_->relieve(std::clamp(kNodePartMemory / part_targets, kPartMemoryMin, kPartMemoryMax), clock_()));
    for (const OutputRow& pack : packs) TRY(writer_->add(pack.value, clock_()));
    return {};
  }

  Result<PreparedOutput> prepare(const SinkBarrier& barrier) override {
    CHECK(writer_ && !earlier_, "a note never replaces one whose drafts are not recovered", path_);
    TRY_ASSIGN(PartNote note, writer_->prepare(barrier, clock_()));
    const auto is_closed = [](const PartDraft& draft) { return draft.state != PartDraft::State::open; };
    std::ranges::copy_if(note.drafts, std::back_inserter(ready_), is_closed);
    for (const PartDraft& draft : ready_) {
      ++figures_.open;
      figures_.pending_rows += draft.rows;
    }
    if (!ready_.empty()) last_file_ = ready_.back().name;
    note.folder = setup_.folder;
    note.machine = name_of_this_machine();
    note.last_file = last_file_;
    has_noted_ |= !note.drafts.empty();
    closes_ = barrier.closes;
    PreparedOutput out{.note = {note.encode(), !note.drafts.empty()}, .due_ms = writer_->due_ms()};
    committed_ = std::exchange(note.committed, {});
    if (std::erase_if(note.drafts, is_closed) > 0 || !committed_.empty())
      out.once_published = {note.encode(), !note.drafts.empty()};
    return out;
  }

  Status publish() override {
    // While a checkpoint names drafts, their folder tells the next host that it sees the same disk.
    if (closes_ && ready_.empty()) store_->tidy(setup_.folder);
    batches_.discard(std::exchange(left_, {}));  // first, for the reason that discard_rivals() gives
    TRY(batches_.publish(ready_));
    for (const PartDraft& draft : ready_)
      if (draft.state == PartDraft::State::missing)
        return Error(ErrorCode::invalid_producer_epoch, "file", "the draft of " + draft.name + " was removed");
    TRY(batches_.touch(committed_, setup_.options.success_file));
    committed_.clear();
    figures_.open = figures_.pending_rows = 0;
    for (PartDraft& draft : std::exchange(ready_, {})) {
      ++figures_.published;
      figures_.published_bytes += draft.bytes;
      if (draft.durable_bytes > 0) left_.push_back(std::move(draft));
    }
    batches_.discard(std::exchange(left_, {}));
    return {};
  }

  std::optional<FileFigures> file_figures() const override {
    FileFigures out = figures_;
    if (writer_) writer_->add_to(out);
    if (!earlier_) return out;
    for (const PartDraft& draft : earlier_->drafts) {
      ++out.open;
      out.pending_rows += draft.rows;
    }
    return out;
  }

  std::string warning() const override {
    const std::string untimed = writer_ ? writer_->warning() : "";
    return warning_ + (warning_.empty() || untimed.empty() ? "" : " ") + untimed;
  }

  void check_invariants() const override {
    CHECK(!copy_ || earlier_, "only a recovery copies a draft", path_);
    for (const PartDraft& draft : ready_)
      CHECK(draft.state >= PartDraft::State::sealed, "only closed and durable drafts are published", draft.name);
    if (writer_) writer_->check_invariants();
  }

 private:
  Status begin(const TargetWriter& host) {
    TRY_ASSIGN(earlier_, PartNote::decode(host.note));
    // A job that was restored into another cluster keeps its id, and the original may still run.
    const std::string output = job_.cluster_id + "/" + host.output;
    tag_ = fmt::format("{:012x}", XXH3_64bits(output.data(), output.size()) >> 16);
    const std::string run = fmt::format("{}-{:012x}", tag_, system_random_seed() >> 16);
    setup_.folder = draft_folder(kDraftFolderStart + run);
    setup_.name_start = kPartFileStart + run + "-";
    batches_.stop_with(stop_ = host.stop);
    writer_.emplace(setup_, *store_, batches_);
    for (const auto& [partition, since_ms] : earlier_->waiting) writer_->adopt(partition, since_ms);
    return {};
  }

  /// Removes the drafts from the note as it deals with them.
  Status recover(PartNote& note) {
    using enum PartDraft::State;
    const bool own = note.folder.starts_with(kDraftFolderStart + tag_);
    if (own) TRY(discard_rivals(note));
    TRY(batches_.publish(note.drafts));
    other_folders_.reset();
    TRY_ASSIGN(const auto found, store_->open(setup_.folder, kDraftFolderStart + tag_, kPartFileStart + tag_));
    left_.clear();
    for (const objects::Draft& draft : found) left_.push_back({draft});
    std::erase_if(note.drafts, [](const PartDraft& draft) { return draft.state == published; });
    for (size_t left = note.drafts.size(); left > 0; --left, copy_.reset()) {
      const PartDraft& draft = note.drafts.back();
      Status taken = draft.state == open ? copy(draft, note, own) : Status(ErrorCode::not_found);
      if (taken.code() == ErrorCode::not_found) taken = do_without(draft, note, own);
      if (taken.code() == ErrorCode::not_found) {
        std::rotate(note.drafts.begin(), note.drafts.end() - 1, note.drafts.end());
      } else {
        if (!taken) return taken.error();
        note.drafts.pop_back();
      }
    }
    if (!note.drafts.empty()) return Error(ErrorCode::connection_failed, "file", what_is_missing(note, own));
    TRY(batches_.touch(note.committed, setup_.options.success_file));
    last_file_ = note.last_file;
    if (last_file_.empty() || note.machine == name_of_this_machine()) return {};
    TRY_ASSIGN(const bool shared, store_->shares(note.folder));
    TRY_ASSIGN(const bool seen, store_->exists(0, last_file_));
    if (!shared && !seen && warning_.empty())
      warning_ = fmt::format(
          "the job's last file is not in {} on this machine. Unless it was moved, the earlier files are on "
          "{}: use a shared folder or S3.",
          path_, note.machine);
    return {};
  }

  /// Earlier hosts may have begun uploads under the name of a draft that the note has. Once a file has that name, the
  /// store leaves all its uploads alone.
  Status discard_rivals(const PartNote& note) {
    std::map<std::string, std::string> uploads;
    for (const PartDraft& draft : note.drafts)
      if (!draft.upload_id.empty()) uploads[draft.name] = draft.upload_id;
    if (uploads.empty()) return {};
    TRY_ASSIGN(const auto found, store_->open(setup_.folder, kDraftFolderStart + tag_, kPartFileStart + tag_));
    std::vector<PartDraft> rivals;
    for (const objects::Draft& draft : found)
      if (uploads.contains(draft.name) && uploads[draft.name] != draft.upload_id) rivals.push_back({draft});
    batches_.discard(rivals);
    return {};
  }

  /// A job's own draft keeps the name of its file, because a backup may know it by that name. The draft of another job
  /// is published as it is, under a name that this other job does not use.
  Status copy(const PartDraft& from, const PartNote& note, bool own) {
    if (!copy_) copy_ = writer_->new_draft(from.partition(), from.opened_ms);
    PartDraft& to = *copy_;
    to.rows = from.rows;
    TRY_ASSIGN(const bool is_published, store_->exists(0, from.name));
    if (own && !is_published && to.bytes == 0) {
      to.name = from.name;
      to.path = path_of_copy(setup_.folder, from);
    }
    if (!own) {
      to.name = from.name;
      to.name.insert(std::min(to.name.rfind('.'), to.name.size()), "-" + std::to_string(from.bytes));
      to.state = PartDraft::State::closed;
      TRY_ASSIGN(const bool is_copied, store_->exists(0, to.name));
      if (is_published || is_copied) return {};
    }
    Status read = read_into(to, from);
    if (!own && read.code() == ErrorCode::not_found) read = read_later_copy(to, from, note);
    if (!read) return read;
    writer_->adopt(std::move(to), clock_());
    return {};
  }

  /// A later copy may have grown, so only `from.bytes` count.
  Status read_into(PartDraft& to, const PartDraft& from) {
    while (to.bytes < from.bytes) {
      if (stop_.stop_requested()) return ErrorCode::cancelled;
      TRY_ASSIGN(std::string bytes, store_->read(from, to.bytes));
      if (bytes.empty()) return ErrorCode::not_found;
      bytes.resize(std::min(bytes.size(), static_cast<size_t>(from.bytes - to.bytes)));
      TRY(store_->append(to, bytes));
      to.bytes += std::ssize(bytes);
    }
    return {};
  }

  /// After the backup or savepoint, a later host of the other job may have taken the draft into its own folder.
  Status read_later_copy(PartDraft& to, const PartDraft& from, const PartNote& note) {
    if (!other_folders_) {
      const std::string start = note.folder.substr(0, note.folder.rfind('-'));
      TRY_ASSIGN(const auto found, store_->open(setup_.folder, start, kPartFileStart + tag_));
      other_folders_.emplace();
      for (const objects::Draft& draft : found)
        if (!draft.path.empty()) other_folders_->insert(draft_folder(draft.path.substr(0, draft.path.find('/'))));
    }
    PartDraft later = from;
    for (const std::string& folder : *other_folders_) {
      later.path = path_of_copy(folder, from);
      if (Status read = read_into(to, later); read.code() != ErrorCode::not_found) return read;
    }
    return ErrorCode::not_found;
  }

  /// A `*` of DuckDB matches hidden names, so drafts lie at another depth than part files.
  std::string draft_folder(const std::string& top) const { return top + (levels_ == 1 ? "/.drafts/" : "/"); }

  /// Neither the draft nor its file is there. Errors: not_found if the job has to wait for one of them.
  Status do_without(const PartDraft& draft, const PartNote& note, bool own) {
    TRY_ASSIGN(const bool shared, store_->shares(note.folder));
    if (own && shared && draft.state != PartDraft::State::open) {
      warning_ = fmt::format("files such as {} are not in {}. Unless they were moved, {} rows are missing.", draft.name,
                             path_, missing_rows_ += draft.rows);
    } else if (job_.skip_lost) {
      figures_.lost_rows += draft.rows;
      warning_ = fmt::format("unpublished rows were given up, because {} in {} lacked their drafts.", note.folder,
                             path_);
    } else {
      return ErrorCode::not_found;
    }
    return {};
  }

  std::string what_is_missing(const PartNote& note, bool own) const {
    if (own)
      return fmt::format(
          "rows that the job wrote on {} are in drafts that this node does not find: {} in {}. Move the job back, or "
          "share or copy that folder; `weir job resume --skip-lost` gives these rows up",
          note.machine, note.folder, path_);
    int64_t rows = 0;
    std::vector<std::string> files;
    for (const PartDraft& draft : note.drafts) {
      rows += draft.rows;
      if (files.size() < kNamedFilesMax)
        files.push_back(fmt::format("the first {} bytes of {}", draft.bytes, draft.name));
    }
    if (files.size() < note.drafts.size()) files.push_back(fmt::format("{} more", note.drafts.size() - files.size()));
    return fmt::format(
        "{} rows from before the backup or savepoint are missing in {}. Put their files back, whole or cut to these "
        "sizes, or copy the folder {} from {}; `weir job resume --skip-lost` gives these rows up. They are {}",
        rows, path_, note.folder, note.machine, fmt::join(files, ", "));
  }

  const std::unique_ptr<objects::DraftStore> store_;
  PartWriter::Setup setup_;
  const std::string path_;
  const size_t levels_;  // Partitions are this many folders deep.
  const TargetJob job_;
  const std::function<WallMillis()> clock_;
  PartBatches batches_{*store_};
  std::stop_token stop_;
  std::string tag_, last_file_;
  std::optional<PartWriter> writer_;
  std::optional<PartNote> earlier_;                     // until it is recovered
  std::optional<PartDraft> copy_;                       // This is a copy of the earlier note's last draft.
  std::optional<std::set<std::string>> other_folders_;  // where the job of the earlier note has drafts
  std::vector<PartDraft> left_;                         // to be removed
  // What the last barrier has left for publish():
  std::vector<PartDraft> ready_;
  std::vector<std::string> committed_;
  bool closes_ = false;
  bool has_noted_ = false;  // a checkpoint may name drafts of this host
  FileFigures figures_;
  std::string warning_;  // The recovery has left this warning.
  int64_t missing_rows_ = 0;
};

}  // namespace

MadeTarget make_part_target_on(std::unique_ptr<objects::DraftStore> store, const Table& table, const TargetJob& job,
                               std::function<WallMillis()> clock) {
  const std::string& format = table.outside->option("format");
  const std::vector<RecordField> fields = table.file_fields();
  PartWriter::Setup setup{{}, nullptr, "." + format, fields.size()};
  TRY_ASSIGN(setup.options, file_options(table));
  if (format == "parquet") {
    TRY_ASSIGN(const ParquetOptions options, parquet_options(table.outside->options, fields));
    setup.schema = make_parquet_schema(fields, options);
  }
  return std::unique_ptr<Target>(
      std::make_unique<PartTarget>(std::move(store), std::move(setup), table, job, std::move(clock)));
}

MadeTarget make_part_target(const Table& table, const FileAccess& access, const TargetJob& job) {
  TRY(target_setup(table, access, job));
  const std::string &path = table.outside->option("path"), url = s3_url(path);
  // A success file cannot be taken back.
  const auto clock = [] { return NodeClock::of_process().without_lead(wall_clock_ms()); };
  if (url.empty())
    return make_part_target_on(objects::make_folder_store(local_path(path), access.confinement()), table, job, clock);
  TRY(access.check_s3(url));
  TRY_ASSIGN(auto store,
             objects::open_store(url, {.retries = false, .workers = kS3Workers, .spool_dir = job.spool_dir}));
  return make_part_target_on(std::move(store), table, job, clock);
}

}  // namespace weir::processor
