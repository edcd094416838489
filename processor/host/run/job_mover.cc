#include "processor/host/run/job_mover.h"

#include "base/text/base64.h"

namespace weir::processor::host {
namespace {

constexpr Duration kTellMoveAgain = std::chrono::seconds(3);

}  // namespace

void JobMover::end_home(HomeId home) {
  std::erase_if(tasks_, [home](const auto& task) { return task.first.first == home; });
}

void JobMover::look() {
  const auto& placements = shared_.table.placements();
  std::erase_if(tasks_, [&](const auto& task) {
    const auto now = placements.find(task.second.job_id);
    return now == placements.end() || now->second != task.second.placement;
  });
  for (const auto& [id, placement] : placements) {
    if (!placement.from || scheduler_.runs(id)) continue;
    if (Task* task = due_task(id, placement, *placement.from)) task->result ? tell(*task) : leave(*task);
    if (Task* task = due_task(id, placement, placement.home)) {
      const JobMove* left = shared_.table.move(id, JobMove::kLeft);
      if (task->result)
        tell(*task);
      else if (left)
        arrive(*task, *left);
    }
  }
}

JobMover::Task* JobMover::due_task(const std::string& job_id, const JobPlacement& placement, HomeId home) {
  JobStore* store = homes_.find(home);
  if (!store) return nullptr;
  Task& task = tasks_[{home, job_id}];
  task.job_id = job_id;
  task.placement = placement;
  task.store = store;
  return task.due <= shared_.node.runtime.now() ? &task : nullptr;
}

/// Once a write has been committed, no other leader of the home can run the job, so its state is final.
void JobMover::leave(Task& task) {
  task.due = MonoTime::max();
  task.store->settle(task.lifetime.guard([this, &task](const Status& settled) {
    if (!settled) return retry(task);
    JobMove left{
        .number = task.placement.number, .stage = JobMove::kLeft, .writer = task.store->writer_text(task.job_id)};
    if (const auto checkpoint = task.store->last_checkpoint(task.job_id)) {
      append_base64(left.checkpoint, as_string(*checkpoint));
      left.has_parts = task.store->missing_parts(task.job_id, *checkpoint).empty();
      left.journal_parts = task.store->journal_parts(task.job_id);
    }
    task.result = std::move(left);
    tell(task);
  }));
}

void JobMover::arrive(Task& task, const JobMove& left) {
  std::string bytes;
  if (!decode_base64(left.checkpoint, bytes)) return;
  task.due = MonoTime::max();
  const Buffer checkpoint = Buffer::copy_of(as_bytes(bytes));
  const auto missing = [&task, checkpoint, has_parts = left.has_parts, journal = left.journal_parts] {
    return has_parts ? task.store->missing_parts(task.job_id, checkpoint, journal) : std::vector<uint64_t>();
  };
  copy_parts(task, missing(), [this, &task, checkpoint, missing, writer = left.writer] {
    task.store->adopt(task.job_id, checkpoint, writer,
                      task.lifetime.guard([this, &task, missing](const Status& adopted) {
                        // Parts that no checkpoint named yet may have been forgotten meanwhile.
                        if (!adopted || !missing().empty()) return retry(task);
                        task.result = JobMove{.number = task.placement.number, .stage = JobMove::kArrived};
                        tell(task);
                      }));
  });
}

void JobMover::copy_parts(Task& task, std::vector<uint64_t> parts, const std::function<void()>& then) {
  if (parts.empty()) return then();
  const uint64_t part = parts.back();
  parts.pop_back();
  const std::function<void(Status)> written = task.lifetime.guard(
      [this, &task, parts = std::move(parts), then](const Status& status) {
        status ? copy_parts(task, parts, then) : retry(task);
      });
  shared_.foreign.read(*task.placement.from, JobCheckpoints::key_of({task.job_id, part}),
                       task.lifetime.guard([this, &task, part, written](const Result<Buffer>& bytes) {
                         bytes ? task.store->write_part(task.job_id, part, *bytes, written) : retry(task);
                       }));
}

void JobMover::tell(Task& task) {
  task.due = MonoTime::max();
  shared_.main_log.request(record_of(task.job_id, *task.result), task.lifetime.guard([this, &task](const Status&) {
    task.due = shared_.node.runtime.now() + kTellMoveAgain;
  }));
}

}  // namespace weir::processor::host
