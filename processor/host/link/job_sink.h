#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "base/util/lifetime.h"
#include "processor/host/link/job_bridge.h"
#include "processor/plan/plan.h"
#include "processor/sinks/target_thread.h"
#include "processor/table/refused_rows.h"

namespace weir::processor::host {

/// A job's Sink: its topics through a BridgeSink, and its tables outside the cluster, each with a thread of its own.
/// Lives on the worker's thread.
///
/// Rows that an outside system refuses go to the first partition of a topic, with the headers of any other row. The
/// runner knows that partition as the one of their output, so it keeps a position there, and a new host finds them
/// again. They are written before later rows, so a row counts as dealt with if either place has a later one.
class JobSink final : public processor::Sink {
 public:
  JobSink(BridgeEnds ends, const processor::CompiledJob& job, const processor::FileAccess& access,
          const TargetJob& rules);
  ~JobSink() override { close(); }
  void open(const std::string& topic, Opened done) override;
  void take_over(const std::string& job_id, std::vector<Output> outputs, TakenOver done) override;
  void append(const std::string& topic, PartitionId partition, const std::string& job_header,
              std::span<const processor::OutputRow> rows, Appended done) override;
  void prepare(const std::string& topic, const SinkBarrier& barrier, const Prepared& done) override;
  void publish(const std::string& topic, const std::function<void(Status)>& done) override;
  std::optional<FileFigures> file_figures(const std::string& topic) const override;
  std::optional<service::JobWait> wait() const override;
  std::vector<service::JobWarning> warnings() const override;
  int64_t refused_rows(const std::string& topic) const override;
  std::vector<std::string> printed_rows() const override { return {printed_.begin(), printed_.end()}; }
  void close() override;

 private:
  struct Claim;
  struct Outside {
    std::string table;
    bool updating = false;  // its rows replace each other
    bool prints = false;
    bool packs = false;       // its target takes packs of rows (formats/part_row.h)
    std::string note;         // of the checkpoint
    std::string error_topic;  // for refused rows; empty: there is none
    std::string job_header;   // of this output
    Offset error_end = 0;     // all refused rows so far lie below
    std::unique_ptr<processor::TargetThread> thread;
  };
  processor::TargetThread::SetAside set_aside(Outside& from, const processor::RefusedRows& refused);
  std::function<void(Status)> from_target(const Outside& out, std::function<void(Status)> done);
  void remember_printed(std::span<const processor::OutputRow> rows);
  void take_over_targets(const std::shared_ptr<Claim>& claim);

  io::Runtime& worker_;
  BridgeSink topics_;
  const bool from_savepoint_;
  std::map<std::string, Outside> targets_;  // by the "topic" of their tables
  std::deque<std::string> printed_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
