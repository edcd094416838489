#include "processor/host/link/job_sink.h"

#include "base/text/characters.h"
#include "base/util/gather.h"
#include "processor/formats/rows/part_row.h"
#include "processor/plan/journaled_steps.h"
#include "processor/plan/output_shape.h"
#include "processor/sinks/connectors/point_role.h"
#include "processor/sinks/files/part_target.h"
#include "processor/sql/options/settings.h"
#include "processor/table/file_options.h"

namespace weir::processor::host {

using processor::WrittenRows;

namespace {

Error error_of_outside_table(const std::string& table, const Error& error) {
  const std::string where = error.where, system = where == "job" || where.empty() ? "" : where + ": ";
  return {error.code, "job",
          "cannot write to table `" + table + "`: " + (error.detail.empty() ? error.message() : system + error.detail)};
}

std::vector<OutputRow> packs_of_rows(std::span<const OutputRow> rows) {
  constexpr size_t kPackBytes = 64 << 10;
  std::vector<OutputRow> packs;
  while (!rows.empty()) {
    size_t count = 0, bytes = 0;
    while (count < rows.size() && bytes < kPackBytes) bytes += sizeof(uint32_t) + rows[count++].value.size();
    std::string& pack = packs.emplace_back().value;
    pack.reserve(bytes);
    for (const OutputRow& row : rows.first(count)) pack_row(pack, row.value);
    rows = rows.subspan(count);
  }
  return packs;
}

/// Each partition of this table is in the order of its event time, and its rows stay so in a partition of their own in
/// the output. Null if there is no such table.
const Table* input_in_order_of_time(const CompiledJob& job, const OutputPlan& output) {
  const Table& to = output.table;
  if (!output.is_insert() || to.outside || to.key_format || to.partitioner != Partitioner::by_key) return nullptr;
  const std::optional<int> input = input_of_lanes(job, output.node);
  const Table* from = input ? &job.inputs[static_cast<size_t>(*input)].table : nullptr;
  return from && from->watermark ? from : nullptr;
}

}  // namespace

JobSink::JobSink(BridgeEnds ends, const processor::CompiledJob& job, const processor::FileAccess& access,
                 const TargetJob& rules)
    : worker_(ends.worker), topics_(ends), from_savepoint_(!savepoint_of(job).empty()) {
  for (size_t output = 0; output < job.outputs.size(); ++output) {
    const processor::OutputPlan& o = job.outputs[output];
    if (const Table* input = input_in_order_of_time(job, o)) topics_.create_like(o.table.topic, input->topic);
    if (!o.table.outside) continue;
    TargetJob own_rules = rules;
    own_rules.local_windows = !shape_of(job, output).has_instants;
    const processor::RefusedRows refused = processor::refused_rows(*o.table.outside);
    Outside& out = targets_[o.table.topic];
    out.table = o.table.name;
    out.updating = o.updating;
    out.prints = o.table.has_connector("print");
    out.packs = writes_part_files(o.table);
    out.error_topic = refused.topic;
    out.thread = std::make_unique<processor::TargetThread>(
        "job " + job.name + ", table " + o.table.name,
        [table = with_keys_as_tags(job, output), access, rules = std::move(own_rules)] {
          return writes_part_files(table) ? make_part_target(table, access, rules) : make_target(table, access, rules);
        },
        set_aside(out, refused));
  }
}

void JobSink::close() {
  lifetime_.end();
  targets_.clear();
  topics_.close();
}

/// Called on the target's thread.
processor::TargetThread::SetAside JobSink::set_aside(Outside& from, const processor::RefusedRows& refused) {
  using Done = std::function<void(Status)>;
  if (refused.end_job) return nullptr;
  if (refused.topic.empty()) return [](const processor::OutputRow&, const std::string&, const Done& done) { done({}); };
  return [this, &from, table = from.table, &worker = worker_, alive = lifetime_.watch()](
             processor::OutputRow row, const std::string& why, Done done) {
    row.headers.push_back({processor::kErrorMessageHeader, why});
    row.headers.push_back({processor::kErrorTableHeader, table});
    worker.post([this, &from, alive, row = std::move(row), done = std::move(done)] {
      if (!alive) return;
      topics_.append(from.error_topic, 0, from.job_header, {&row, 1}, [&from, done](Result<Offset> end) {
        if (end) from.error_end = *end;
        done(end ? Status() : Status(end.error()));
      });
    });
  };
}

void JobSink::open(const std::string& topic, Opened done) {
  const auto target = targets_.find(topic);
  if (target == targets_.end()) return topics_.open(topic, std::move(done));
  Outside& out = target->second;
  if (!out.error_topic.empty()) {
    return topics_.open(out.error_topic, [&out, done = std::move(done)](Result<Topic> errors) {
      if (errors && !errors->ends.empty()) {
        out.error_end = errors->ends[0];
        errors->ends = {out.error_end};
      }
      done(std::move(errors));
    });
  }
  // It has one partition, whose rows have no offsets.
  worker_.post(lifetime_.guard([done = std::move(done)] { done(Topic{Uuid(), {0}}); }));
}

struct JobSink::Claim {
  std::vector<const Outside*> outside;
  std::vector<size_t> places;  // among all outputs
  std::vector<std::vector<WrittenRows>> written;
  TakenOver done;
};

void JobSink::take_over(const std::string& job_id, std::vector<Output> outputs, TakenOver done) {
  auto claim = std::make_shared<Claim>();
  claim->written.resize(outputs.size(), std::vector<WrittenRows>(1));
  claim->done = std::move(done);
  std::vector<Output> inside;
  std::vector<size_t> places;
  for (size_t o = 0; o < outputs.size(); ++o) {
    Output output = std::move(outputs[o]);
    if (const auto target = targets_.find(output.topic); target != targets_.end()) {
      target->second.job_header = output.job_header;
      target->second.note = output.note;
      claim->places.push_back(o);
      claim->outside.push_back(&target->second);
      if (target->second.error_topic.empty()) continue;
      output.topic = target->second.error_topic;
    }
    places.push_back(o);
    inside.push_back(std::move(output));
  }
  topics_.take_over(job_id, std::move(inside),
                    [this, claim, places](Result<std::vector<std::vector<WrittenRows>>> written) {
                      if (!written) return claim->done(written.error());
                      for (size_t i = 0; i < places.size(); ++i) claim->written[places[i]] = std::move((*written)[i]);
                      take_over_targets(claim);
                    });
}

void JobSink::take_over_targets(const std::shared_ptr<Claim>& claim) {
  const auto ask = [&](size_t i, auto found) {
    const Outside& out = *claim->outside[i];
    out.thread->take_over(
        {out.job_header, topics_.epoch(), out.updating, from_savepoint_ || !topics_.is_first_writer(), {}, out.note},
        [&out, &worker = worker_, alive = lifetime_.watch(), found](Result<processor::LastRows> last) {
          worker.post([&out, alive, found, last = std::move(last)] {
            if (alive) last ? found(last) : found(error_of_outside_table(out.table, last.error()));
          });
        });
  };
  gather<processor::LastRows>(claim->outside.size(), ask, [claim](const Result<std::vector<processor::LastRows>>& all) {
    if (!all) return claim->done(all.error());
    for (size_t i = 0; i < all->size(); ++i)
      for (auto [lane, sequence] : (*all)[i]) claim->written[claim->places[i]][0].add_sequence(lane, sequence);
    claim->done(std::move(claim->written));
  });
}

void JobSink::append(const std::string& topic, PartitionId partition, const std::string& job_header,
                     std::span<const processor::OutputRow> rows, Appended done) {
  const auto target = targets_.find(topic);
  if (target == targets_.end()) return topics_.append(topic, partition, job_header, rows, std::move(done));
  const Outside& out = target->second;
  if (out.prints) remember_printed(rows);
  out.thread->append(
      out.packs ? packs_of_rows(rows) : std::vector(rows.begin(), rows.end()),
      from_target(out, [&out, done = std::move(done)](const Status& s) { s ? done(out.error_end) : done(s.error()); }));
}

/// Brings an answer from the target's thread to this one.
std::function<void(Status)> JobSink::from_target(const Outside& out, std::function<void(Status)> done) {
  return [&out, &worker = worker_, alive = lifetime_.watch(), done = std::move(done)](Status s) {
    worker.post([&out, alive, done, s = std::move(s)] {
      if (alive) done(s ? s : error_of_outside_table(out.table, s.error()));
    });
  };
}

void JobSink::prepare(const std::string& topic, const SinkBarrier& barrier, const Prepared& done) {
  const Outside& out = targets_.at(topic);
  const auto prepared = std::make_shared<PreparedOutput>();
  const auto task = [prepared, barrier](Target& target) -> Status {
    TRY_ASSIGN(*prepared, target.prepare(barrier));
    return {};
  };
  out.thread->run(
      task, from_target(out, [prepared, done](const Status& s) { s ? done(std::move(*prepared)) : done(s.error()); }));
}

void JobSink::publish(const std::string& topic, const std::function<void(Status)>& done) {
  const Outside& out = targets_.at(topic);
  out.thread->run(&Target::publish, from_target(out, done));
}

std::optional<FileFigures> JobSink::file_figures(const std::string& topic) const {
  const auto target = targets_.find(topic);
  return target == targets_.end() ? std::nullopt : target->second.thread->file_figures();
}

/// They become part of the job's status, which is written every second.
void JobSink::remember_printed(std::span<const processor::OutputRow> rows) {
  constexpr size_t kRowsMax = 20;
  constexpr int64_t kCharactersMax = 400;
  for (const processor::OutputRow& row : rows.last(std::min(rows.size(), kRowsMax))) {
    const size_t end = byte_of_character(row.value, kCharactersMax);
    printed_.push_back(row.value.substr(0, end) + (end < row.value.size() ? "…" : ""));
    if (printed_.size() > kRowsMax) printed_.pop_front();
  }
}

std::optional<service::JobWait> JobSink::wait() const {
  for (const auto& [name, target] : targets_)
    if (std::string problem = target.thread->problem(); !problem.empty())
      return service::JobWait{service::WaitKind::sink, target.table, "table `" + target.table + "`: " + problem};
  return std::nullopt;
}

std::vector<service::JobWarning> JobSink::warnings() const {
  std::vector<service::JobWarning> out;
  for (const auto& [name, target] : targets_)
    if (const std::string warning = target.thread->warning(); !warning.empty())
      out.push_back({service::WarningKind::sink, target.table, "table `" + target.table + "`: " + warning});
  return out;
}

int64_t JobSink::refused_rows(const std::string& topic) const {
  const auto target = targets_.find(topic);
  return target == targets_.end() ? 0 : target->second.thread->refused_rows();
}

}  // namespace weir::processor::host
