#include "processor/sinks/files/part_batches.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/io/worker_pool.h"
#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/util/contain.h"

namespace weir::processor {

Status PartBatches::for_each(size_t count, const std::function<Status(size_t, size_t)>& work) const {
  std::vector<Status> results(std::clamp<size_t>(count, 1, store_.workers()));
  std::atomic<size_t> next = 0;
  const auto serve = [&](size_t worker) {
    for (size_t index = next++; index < count; index = next++) {
      results[worker] = stop_.stop_requested() ? Status(ErrorCode::cancelled)
                                               : contain("file", [&] { return work(worker, index); });
      if (!results[worker]) next = count;
    }
  };
  io::ThreadPool(results.size() - 1).run(results.size(), serve);
  // A retriable error must not hide a final one, which the next attempt might not meet again.
  for (const Status& result : results)
    if (!result && !error_is_retriable(result.code())) return result;
  for (const Status& result : results) TRY(result);
  return {};
}

Status PartBatches::sync(std::vector<PartDraft*> drafts) {
  using enum PartDraft::State;
  std::erase_if(
      drafts, [](const PartDraft* d) { return d->state == open ? d->durable_bytes == d->bytes : d->state != closed; });
  Status synced = for_each(drafts.size(), [&](size_t worker, size_t i) -> Status {
    PartDraft& draft = *drafts[i];
    TRY(store_.sync(worker, draft));
    if (draft.state == open)
      draft.durable_bytes = draft.bytes;
    else
      draft.state = sealed;
    return {};
  });
  for (const PartDraft* draft : drafts)
    if (draft->state == sealed) store_.release(*draft);
  return synced;
}

Status PartBatches::publish(std::vector<PartDraft>& drafts) {
  using enum PartDraft::State;
  return for_each(drafts.size(), [&](size_t worker, size_t i) -> Status {
    PartDraft& draft = drafts[i];
    if (draft.state == open || draft.state == published) return {};
    Result<bool> there = std::exchange(draft.state, publishing) == sealed ? Result<bool>(false)
                                                                          : store_.exists(worker, draft.name);
    if (!there) return there.error();
    if (const Status shown = *there ? Status() : store_.publish(worker, draft); shown) {
      draft.state = published;
    } else {
      if (error_is_retriable(shown.code())) return shown;
      TRY(there = store_.exists(worker, draft.name));  // another host may have been quicker
      if (!*there && shown.code() != ErrorCode::not_found) return shown;
      draft.state = *there ? published : missing;
    }
    return {};
  });
}

Status PartBatches::touch(const std::vector<std::string>& partitions, const std::string& name) {
  if (name.empty()) return {};
  return for_each(partitions.size(),
                  [&](size_t worker, size_t i) { return store_.touch(worker, partitions[i] + name); });
}

void PartBatches::discard(const std::vector<PartDraft>& drafts) {
  const Status removed = for_each(drafts.size(), [&](size_t worker, size_t i) {
    const Status one = store_.discard(worker, drafts[i]);
    return one.code() == ErrorCode::not_found ? Status() : one;
  });
  if (!removed && !stop_.stop_requested())
    WEIR_WARN("a job leaves hidden drafts behind until its next start: {}", printable(removed.error().message()));
}

}  // namespace weir::processor
