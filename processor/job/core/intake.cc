#include "processor/job/core/intake.h"

#include <algorithm>
#include <map>
#include <span>

#include "base/io/worker_pool.h"
#include "base/util/check.h"
#include "base/util/memory_account.h"
#include "base/wire/record_batch.h"
#include "processor/job/core/pipeline.h"
#include "processor/source.h"

namespace weir::processor {

namespace {

constexpr size_t kSlotsPerWorker = 3;     // tasks that are read ahead
constexpr size_t kBatchesAhead = 8;       // batches of rows of a piece that are read ahead
constexpr size_t kWorkerBytes = 4 << 20;  // about what the slots of a worker take
constexpr size_t kStepBytes = 2 << 20;
constexpr size_t kGroupedBytes = 1 << 20;  // in one task: more would keep other workers waiting at the end of a round
constexpr int64_t kGroupBytesMax = 12;     // per row; with more state, merging costs as much as the rows
constexpr int64_t kSmallStateBytes = 96 << 10;   // such groups are merged quickly, however few rows they have
constexpr int kBackoffRounds = 63;               // without grouping, after the groups were too large
constexpr int64_t kTaskStateBytesMax = 4 << 20;  // compressed records may make far more groups than their size suggests

size_t bytes_of(const Piece& piece) {
  size_t bytes = piece.stored ? piece.stored->size() : piece.scanned.size();
  for (const wire::RecordBatchView& batch : piece.batches) bytes += batch.size_in_bytes();
  return bytes;
}

}  // namespace

/// What one worker reads at a time: a piece, or consecutive pieces of a partition whose rows it groups.
struct Intake::Task {
  std::span<const Piece> pieces;
  bool group_here = false;
  size_t bytes = 0;
};

/// Holds a task from when a worker has read it until the operators have taken it.
class Intake::Slot {
 public:
  explicit Slot(Intake& intake) : intake_(intake), inputs_(intake.job_.inputs.size()) {}

  /// On any thread.
  void read(const Task& task, size_t batches_ahead) {
    const Piece& piece = task.pieces[0];
    Input& in = input(piece);
    if (task.group_here)
      summary_ = group(task);
    else if (piece.grouped)
      get_or_create(in.groups, intake_.job_, plan(piece)).read(piece.scanned);
    else if (!piece.scanned.empty())
      get_or_create(in.scanned, plan(piece)).read(piece.scanned);
    else
      begin(piece).read(batches_ahead);
  }

  /// On the operators' thread. False after a failure.
  bool take(const Task& task) {
    const Piece& piece = task.pieces[0];
    if (task.group_here) return take_groups(task);
    if (piece.grouped) return intake_.lane_.take(piece, *input(piece).groups, plan(piece).to_windows.back());
    if (!piece.scanned.empty()) return intake_.lane_.take(piece, *input(piece).scanned, plan(piece).filter);
    return take_rows(piece);
  }

 private:
  /// Each is made when it is first needed.
  struct Input {
    std::optional<PieceReader> reader;
    std::optional<ScannedBatch> scanned;
    std::optional<ScannedGroups> groups;
    std::optional<ScannedGroupsWriter> grouper;
  };
  template <class T, class... Arguments>
  static T& get_or_create(std::optional<T>& it, const Arguments&... arguments) {
    return it ? *it : it.emplace(arguments...);
  }
  Input& input(const Piece& piece) { return inputs_[static_cast<size_t>(piece.input)]; }
  const ScanPlan& plan(const Piece& piece) const { return *intake_.scans_[static_cast<size_t>(piece.input)]; }
  const Piece& loaded(const Piece& piece) const { return piece.stored ? loaded_ : piece; }

  PieceReader& begin(const Piece& piece) {
    using OnError = PieceReader::OnError;
    const auto on_error = intake_.side_.takes(piece.input, SideRecords::Kind::unreadable) ? OnError::set_aside
                          : intake_.options_.ignore_errors                                ? OnError::skip
                                                                                          : OnError::fail;
    PieceReader& reader = get_or_create(input(piece).reader, piece.input,
                                        intake_.job_.inputs[static_cast<size_t>(piece.input)], intake_.job_.zone.get(),
                                        intake_.options_.skip, on_error);
    if (piece.stored) load(piece);  // the worker that reads the batches decodes them: they are in its cache
    reader.begin(loaded(piece), first_line_before(piece));
    return reader;
  }

  /// No worker reads ahead in a job that joins lines, so the partition has come up to the piece.
  std::string_view first_line_before(const Piece& piece) const {
    const auto index = static_cast<size_t>(piece.input);
    if (!intake_.job_.inputs[index].table.joins_lines()) return {};
    return intake_.partitions_[index][static_cast<size_t>(piece.partition)].first_line;
  }

  void load(const Piece& piece) {
    const size_t size = piece.stored->size();
    if (bytes_.size() < size) bytes_ = Buffer::allocate(size);
    loaded_ = piece;
    if (Status read = piece.stored->read(bytes_.mutable_bytes().first(size)); !read) {
      loaded_.damage = "records cannot be read from their file: " + read.error().message();
      return;
    }
    loaded_.buffer_end = bytes_.data() + bytes_.size();
    wire::BatchIterator batches(bytes_.bytes().first(size));
    while (auto batch = batches.next()) {
      piece.stored->newest_timestamp = std::max(piece.stored->newest_timestamp, batch->max_timestamp());
      if (batch->end_offset() > piece.from) loaded_.batches.push_back(*batch);
    }
  }

  /// Returns a piece that stands for the whole task; nothing if a record or its file is bad, or the groups are too
  /// large.
  std::optional<Piece> group(const Task& task) {
    Piece all{task.pieces[0].input, task.pieces[0].partition};
    ScannedGroupsWriter& grouper = get_or_create(input(all).grouper, intake_.job_, plan(all));
    grouper.groups().clear();  // a failure may have ended the last round before they were taken
    for (const Piece& piece : task.pieces) {
      PieceReader& reader = begin(piece);
      do {
        reader.read(1);
        if (reader.size() > 0 && !grouper.add(reader.rows(0))) return std::nullopt;
        if (grouper.groups().windows().stats().state_bytes > kTaskStateBytesMax) return std::nullopt;
      } while (reader.more());
      if (reader.failure() || !loaded(piece).damage.empty()) return std::nullopt;
      all.scanned_to = std::max(all.scanned_to, reader.reached());
    }
    return all;
  }

  bool take_groups(const Task& task) {
    const Piece& first = task.pieces[0];
    ScannedGroups& groups = input(first).grouper->groups();
    const int64_t bytes = groups.windows().stats().state_bytes;
    // Only rows tell which record is bad, and keys beyond the memory budget are refused in the order of their rows.
    const bool merges = summary_ && (intake_.options_.disk ||
                                     intake_.graph_.stats().state_bytes + bytes <= intake_.options_.state_bytes_max);
    if (!merges || bytes > std::max(kSmallStateBytes, groups.rows_read() * kGroupBytesMax))
      intake_.backoff_rounds_[static_cast<size_t>(first.input)] = kBackoffRounds;
    if (merges) intake_.rows_grouped_ += groups.rows_read();
    const bool taken = merges ? intake_.lane_.take(*summary_, groups, plan(first).to_windows.back())
                              : take_as_rows(task);
    groups.clear();
    return taken;
  }

  bool take_as_rows(const Task& task) {
    for (const Piece& piece : task.pieces) {
      begin(piece).read(1);
      if (!take_rows(piece)) return false;
    }
    return true;
  }

  bool take_rows(const Piece& piece) {
    for (PieceReader& reader = *input(piece).reader; intake_.lane_.take(loaded(piece), reader); reader.read(1))
      if (!reader.more()) return true;
    return false;
  }

  Intake& intake_;
  std::vector<Input> inputs_;
  Buffer bytes_;  // of a piece whose batches were in a file
  Piece loaded_;  // that piece with its batches
  std::optional<Piece> summary_;
};

/// Tasks on their way through the workers.
class Intake::Round final : public PipelineSteps {
 public:
  Round(Intake& intake, const std::vector<Task>& tasks, size_t batches_ahead, const std::function<bool()>& on_step)
      : intake_(intake), tasks_(tasks), batches_ahead_(batches_ahead), on_step_(on_step) {}
  void read(size_t task, size_t slot) override { intake_.slots_[slot]->read(tasks_[task], batches_ahead_); }
  bool take(size_t task, size_t slot) override {
    if (!intake_.take_and_count(*intake_.slots_[slot], tasks_[task])) return false;
    step_bytes_ += tasks_[task].bytes;
    if (step_bytes_ < kStepBytes || task + 1 == tasks_.size()) return true;
    step_bytes_ = 0;
    return on_step_();
  }

 private:
  Intake& intake_;
  const std::vector<Task>& tasks_;
  const size_t batches_ahead_;
  const std::function<bool()>& on_step_;
  size_t step_bytes_ = 0;
};

Intake::Intake(const CompiledJob& job, const JobCoreOptions& options, OperatorGraph& graph,
               RowLane::Partitions& partitions, SideRecords& side, const std::vector<std::optional<ScanPlan>>& scans)
    : job_(job),
      options_(options),
      graph_(graph),
      partitions_(partitions),
      side_(side),
      scans_(scans),
      lane_(graph, partitions, side, job, options.keep_late),
      backoff_rounds_(job.inputs.size()) {}

Intake::~Intake() = default;

RecordCounts Intake::counts() const {
  return {lane_.rows_in + lane_.rows_skipped, graph_.stats().late_rows, lane_.rows_dropped + lane_.rows_set_aside};
}

/// Also notes in the task's partition what is left out of it. False after a failure.
bool Intake::take_and_count(Slot& slot, const Task& task) {
  const Piece& piece = task.pieces[0];
  PartitionProgress& progress = partitions_[static_cast<size_t>(piece.input)][static_cast<size_t>(piece.partition)];
  const bool is_backlog = progress.next_offset < progress.old_records_end();
  const RecordCounts before = counts();
  const bool taken = slot.take(task);
  const RecordCounts added = counts() - before;
  if (is_backlog) {
    backlog_ += added;
  } else if (added.left_out() > 0) {
    progress.left_out += added.left_out();
    progress.left_out_at = progress.next_offset - 1;
  }
  return taken;
}

/// Cuts what was fetched into pieces of about kBatchRows records. They do not depend on the number of workers, so the
/// operators get the same batches of rows from any. A piece lies either in the partition's backlog or after it.
std::vector<Piece> Intake::cut(const std::vector<FetchedBatches>& fetched) const {
  std::vector<Piece> pieces;
  std::map<std::pair<int, PartitionId>, Offset> next;
  for (const FetchedBatches& f : fetched) {
    const auto& partitions = partitions_[static_cast<size_t>(f.input)];
    CHECK(f.partition >= 0 && static_cast<size_t>(f.partition) < partitions.size(), "unknown partition", f.partition);
    const PartitionProgress& progress = partitions[static_cast<size_t>(f.partition)];
    if (progress.status == PartitionStatus::ended) continue;
    Offset& from = next.try_emplace({f.input, f.partition}, progress.next_offset).first->second;
    Piece begin{f.input, f.partition,   from, progress.end_offset, {}, f.bytes.data() + f.bytes.size(),
                {},      f.shared.get()};
    begin.origin = progress.origin.get();
    if (f.scanned) {
      for (ConstBytes section : scanned_sections(f.bytes)) {
        pieces.push_back({f.input, f.partition});
        pieces.back().scanned = section;
        pieces.back().grouped = scanned_form(f.bytes) == ScannedForm::groups;
      }
      pieces.back().scanned_to = from = scanned_range(f.bytes).end;
      continue;
    }
    pieces.push_back(begin);
    if (f.stored) {
      pieces.back().stored = f.stored.get();  // about as much as a piece
      continue;
    }
    int64_t records = 0;
    wire::BatchIterator batches(f.bytes.bytes());
    while (auto batch = batches.next()) {
      if (batch->end_offset() <= from) continue;
      const bool ends_backlog = pieces.back().from < progress.old_records_end() && from >= progress.old_records_end();
      if (!pieces.back().batches.empty() &&
          (ends_backlog || records + batch->records_count() > static_cast<int64_t>(kBatchRows))) {
        pieces.push_back(begin);
        pieces.back().from = from;
        records = 0;
      }
      pieces.back().batches.push_back(*batch);
      records += batch->records_count();
      from = batch->end_offset();
    }
    if (!batches.status().ok()) pieces.back().damage = batches.status().error().message();
  }
  return pieces;
}

bool Intake::can_group(int input) const {
  const auto& plan = scans_[static_cast<size_t>(input)];
  return plan && !plan->to_windows.empty() && !plan->calls_user_functions && !options_.keep_late;
}

/// Lets the partitions take turns. The watermark waits for the slowest one, and state piles up until it moves.
std::vector<Piece> Intake::in_turns(std::vector<Piece> pieces) const {
  std::map<std::pair<int, PartitionId>, size_t> taken;  // a turn is a piece, or kGroupedBytes if they can be grouped
  std::vector<std::pair<size_t, size_t>> order;         // turn, piece
  for (size_t i = 0; i < pieces.size(); ++i) {
    size_t& before = taken[{pieces[i].input, pieces[i].partition}];
    order.emplace_back(before / kGroupedBytes, i);
    before += can_group(pieces[i].input) ? std::min(bytes_of(pieces[i]), kGroupedBytes) : kGroupedBytes;
  }
  std::sort(order.begin(), order.end());
  std::vector<Piece> out;
  for (const auto& [turn, i] : order) out.push_back(std::move(pieces[i]));
  return out;
}

std::vector<Intake::Task> Intake::plan_tasks(const std::vector<Piece>& pieces, bool share) const {
  std::vector<Task> tasks;
  for (const Piece& piece : pieces) {
    const bool groups = share && can_group(piece.input) && backoff_rounds_[static_cast<size_t>(piece.input)] == 0 &&
                        piece.scanned.empty();
    Task* last = tasks.empty() ? nullptr : &tasks.back();
    const size_t bytes = bytes_of(piece);
    if (groups && last && last->group_here && last->bytes + bytes <= kGroupedBytes &&
        last->pieces[0].input == piece.input && last->pieces[0].partition == piece.partition)
      *last = {{last->pieces.data(), last->pieces.size() + 1}, true, last->bytes + bytes};
    else
      tasks.push_back({{&piece, 1}, groups, bytes});
  }
  return tasks;
}

std::optional<RowLane::Failure> Intake::take(const std::vector<FetchedBatches>& fetched, bool share,
                                             const std::function<bool()>& on_step) {
  share = share && std::ranges::none_of(job_.inputs, [](const InputPlan& in) { return in.table.joins_lines(); });
  const std::vector<Piece> pieces = in_turns(cut(fetched));
  const std::vector<Task> tasks = plan_tasks(pieces, share);
  for (int& rounds : backoff_rounds_) rounds = std::max(0, rounds - 1);
  const size_t workers_max = std::clamp<size_t>(read_ahead_allowance() / kWorkerBytes, 1,
                                                static_cast<size_t>(options_.workers));
  if (slots_.size() > workers_max * kSlotsPerWorker) slots_.resize(workers_max * kSlotsPerWorker);
  const size_t workers = share ? workers_max : 1;
  const size_t slots = share ? workers * kSlotsPerWorker : 1;
  while (slots_.size() < slots) slots_.push_back(std::make_unique<Slot>(*this));
  lane_.failure.reset();
  Round round(*this, tasks, share ? kBatchesAhead : 1, on_step);
  Pipeline pipeline(round, tasks.size(), slots);
  if (share && options_.pool)
    options_.pool->run(workers, [&](size_t thread) { thread == 0 ? pipeline.take_all() : pipeline.read_ahead(); });
  else
    pipeline.take_all();
  return lane_.failure;
}

}  // namespace weir::processor
