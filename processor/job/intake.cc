#include "processor/job/intake.h"

#include <algorithm>
#include <map>

#include "base/io/worker_pool.h"
#include "base/util/check.h"
#include "base/wire/record_batch.h"
#include "processor/job/pipeline.h"
#include "processor/source.h"

namespace weir::processor {

namespace {

constexpr size_t kSlotsPerWorker = 3;  // pieces that are read ahead
constexpr size_t kBatchesAhead = 8;    // batches of rows of a piece that are read ahead
constexpr size_t kStepBytes = 2 << 20;

size_t bytes_of(const Piece& piece) {
  size_t bytes = piece.stored ? piece.stored->size() : piece.scanned.size();
  for (const wire::RecordBatchView& batch : piece.batches) bytes += batch.size_in_bytes();
  return bytes;
}

/// Lets the partitions take turns. The watermark waits for the slowest one, and state piles up until it moves.
std::vector<Piece> in_turns(std::vector<Piece> pieces) {
  std::map<std::pair<int, PartitionId>, size_t> turns;
  std::vector<std::pair<size_t, size_t>> order;  // turn, piece
  for (size_t i = 0; i < pieces.size(); ++i) order.emplace_back(turns[{pieces[i].input, pieces[i].partition}]++, i);
  std::sort(order.begin(), order.end());
  std::vector<Piece> out;
  for (const auto& [turn, i] : order) out.push_back(std::move(pieces[i]));
  return out;
}

}  // namespace

/// Pieces on their way through the workers.
class Intake::Round final : public PipelineSteps {
 public:
  Round(Intake& intake, const std::vector<Piece>& pieces, size_t batches_ahead, const std::function<bool()>& on_step)
      : intake_(intake), pieces_(pieces), batches_ahead_(batches_ahead), on_step_(on_step) {}
  void read(size_t piece, size_t slot) override {
    if (pieces_[piece].grouped) return intake_.groups(slot, pieces_[piece].input).read(pieces_[piece].scanned);
    if (!pieces_[piece].scanned.empty())
      return intake_.scanned(slot, pieces_[piece].input).read(pieces_[piece].scanned);
    // The worker that reads the batches decodes them: they are in its cache.
    if (pieces_[piece].stored) intake_.load(pieces_[piece], intake_.loaded_[slot]);
    PieceReader& reader = intake_.reader(slot, pieces_[piece].input);
    reader.begin(at(piece, slot));
    reader.read(batches_ahead_);
  }
  bool take(size_t piece, size_t slot) override {
    if (!take_rows(piece, slot)) return false;
    step_bytes_ += bytes_of(pieces_[piece]);
    if (step_bytes_ < kStepBytes || piece + 1 == pieces_.size()) return true;
    step_bytes_ = 0;
    return on_step_();
  }

 private:
  bool take_rows(size_t piece, size_t slot) {
    const int input = pieces_[piece].input;
    if (pieces_[piece].grouped)
      return intake_.lane_.take(pieces_[piece], intake_.groups(slot, input),
                                intake_.scans_[static_cast<size_t>(input)]->to_windows.back());
    if (!pieces_[piece].scanned.empty())
      return intake_.lane_.take(pieces_[piece], intake_.scanned(slot, input),
                                intake_.scans_[static_cast<size_t>(input)]->filter);
    PieceReader& reader = intake_.reader(slot, input);
    while (intake_.lane_.take(at(piece, slot), reader)) {
      if (!reader.more()) return true;
      reader.read(1);
    }
    return false;
  }
  const Piece& at(size_t piece, size_t slot) const {
    return pieces_[piece].stored ? intake_.loaded_[slot].piece : pieces_[piece];
  }

  Intake& intake_;
  const std::vector<Piece>& pieces_;
  const size_t batches_ahead_;
  const std::function<bool()>& on_step_;
  size_t step_bytes_ = 0;
};

Intake::Intake(const CompiledJob& job, const JobCoreOptions& options, OperatorGraph& graph,
               RowLane::Partitions& partitions, SideRecords& side, const std::vector<std::optional<ScanPlan>>& scans)
    : job_(job),
      options_(options),
      partitions_(partitions),
      side_(side),
      scans_(scans),
      lane_(graph, partitions, side, job.zone.get(), options.keep_late) {}

Intake::~Intake() = default;

PieceReader& Intake::reader(size_t slot, int input) {
  auto& reader = readers_[slot][static_cast<size_t>(input)];
  if (!reader) {
    const auto on_errors = side_.takes(input, SideRecords::Kind::unreadable) ? PieceReader::OnError::set_aside
                           : options_.ignore_errors                          ? PieceReader::OnError::skip
                                                                             : PieceReader::OnError::fail;
    reader = std::make_unique<PieceReader>(input, job_.inputs[static_cast<size_t>(input)], job_.zone.get(),
                                           options_.skip, on_errors);
  }
  return *reader;
}

ScannedBatch& Intake::scanned(size_t slot, int input) {
  auto& batch = scanned_[slot][static_cast<size_t>(input)];
  if (!batch) batch = std::make_unique<ScannedBatch>(*scans_[static_cast<size_t>(input)]);
  return *batch;
}

ScannedGroups& Intake::groups(size_t slot, int input) {
  auto& groups = groups_[slot][static_cast<size_t>(input)];
  if (!groups) groups = std::make_unique<ScannedGroups>(job_, *scans_[static_cast<size_t>(input)]);
  return *groups;
}

void Intake::load(const Piece& piece, Loaded& into) const {
  const size_t size = piece.stored->size();
  if (into.bytes.size() < size) into.bytes = Buffer::allocate(size);
  into.piece = piece;
  if (Status read = piece.stored->read(into.bytes.mutable_bytes().first(size)); !read) {
    into.piece.damage = "records cannot be read from their file: " + read.error().message();
    return;
  }
  into.piece.buffer_end = into.bytes.data() + into.bytes.size();
  wire::BatchIterator batches(into.bytes.bytes().first(size));
  while (auto batch = batches.next()) {
    piece.stored->newest_timestamp = std::max(piece.stored->newest_timestamp, batch->max_timestamp());
    if (batch->end_offset() > piece.from) into.piece.batches.push_back(*batch);
  }
}

/// Cuts what was fetched into pieces of about kBatchRows records. They do not depend on the number of workers, so the
/// operators get the same batches of rows from any.
std::vector<Piece> Intake::cut(const std::vector<FetchedBatches>& fetched) const {
  std::vector<Piece> pieces;
  std::map<std::pair<int, PartitionId>, Offset> next;
  for (const FetchedBatches& f : fetched) {
    const auto& partitions = partitions_[static_cast<size_t>(f.input)];
    CHECK(f.partition >= 0 && static_cast<size_t>(f.partition) < partitions.size(), "unknown partition", f.partition);
    const PartitionProgress& progress = partitions[static_cast<size_t>(f.partition)];
    if (progress.status == PartitionStatus::ended) continue;
    Offset& from = next.try_emplace({f.input, f.partition}, progress.next_offset).first->second;
    const Piece begin{f.input, f.partition,   from, progress.end_offset, {}, f.bytes.data() + f.bytes.size(),
                      {},      f.shared.get()};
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
      if (!pieces.back().batches.empty() && records + batch->records_count() > static_cast<int64_t>(kBatchRows)) {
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

std::optional<RowLane::Failure> Intake::take(const std::vector<FetchedBatches>& fetched, bool share,
                                             const std::function<bool()>& on_step) {
  const std::vector<Piece> pieces = in_turns(cut(fetched));
  const size_t workers = share ? static_cast<size_t>(options_.workers) : 1;
  const size_t slots = share ? workers * kSlotsPerWorker : 1;
  while (readers_.size() < slots) readers_.emplace_back(job_.inputs.size());
  while (scanned_.size() < slots) scanned_.emplace_back(job_.inputs.size());
  while (groups_.size() < slots) groups_.emplace_back(job_.inputs.size());
  if (loaded_.size() < slots) loaded_.resize(slots);
  lane_.failure.reset();
  Round round(*this, pieces, share ? kBatchesAhead : 1, on_step);
  Pipeline pipeline(round, pieces.size(), slots);
  if (share && options_.pool)
    options_.pool->run(workers, [&](size_t thread) { thread == 0 ? pipeline.take_all() : pipeline.read_ahead(); });
  else
    pipeline.take_all();
  return lane_.failure;
}

}  // namespace weir::processor
