#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "processor/sinks/target.h"

namespace weir::processor {

/// Writes the rows of one output to a target, on a thread of its own, and tries again for as long as it takes. Rows
/// that the target has are not written twice. The thread works for the service::FaultScope that creates it, if there is
/// one.
class TargetThread {
 public:
  using Make = std::function<Result<std::unique_ptr<Target>>()>;
  /// Gets a row that the target refuses for good, with the reason. The next row is written once `done` has been called,
  /// on any thread. Its errors end the output, as those of append() do.
  using SetAside = std::function<void(OutputRow row, const std::string& why, std::function<void(Status)> done)>;
  /// Callbacks run on this thread: they have to bring the result to their own. None is called after the destructor has
  /// returned, which does not wait for the target.
  /// Without `set_aside`, a refused row is an error.
  TargetThread(std::string name, Make make, SetAside set_aside = nullptr);
  ~TargetThread();

  /// Must be done before the first append(). Errors: invalid_producer_epoch, and those that another attempt would not
  /// cure.
  void take_over(TargetWriter writer, std::function<void(Result<LastRows>)> done);
  /// Calls are answered in their order. Errors: likewise; after one, no later row is written.
  void append(std::vector<OutputRow> rows, std::function<void(Status)> done);
  /// Calls `task` between the rows before and after it, and again after retriable errors. Errors: as append().
  /// `done` also waits for Target::is_prepared(), so later appends may be answered first.
  using Task = std::function<Status(Target&)>;
  void run(Task task, std::function<void(Status)> done);
  std::optional<FileFigures> file_figures() const;
  std::string warning() const;
  /// Why rows have to wait, for people: the last error, or an answer that takes long. "" if they do not.
  std::string problem() const;
  /// How many rows were set aside.
  int64_t refused_rows() const;

 private:
  struct Core;
  std::shared_ptr<Core> core_;
};

}  // namespace weir::processor
