#include "base/io/file_work.h"

#include <utility>

#include "base/util/check.h"

namespace weir::io {

void FileWork::run(const std::string& name, Work work, Done done) {
  const auto [line, is_new] = lines_.try_emplace(name);
  line->second.push_back({std::move(work), std::move(done)});
  if (is_new) begin(line);
}

void FileWork::when_idle(std::function<void()> done) {
  CHECK(!idle_, "two callers wait for the end of the work on files");
  if (lines_.empty()) return done();
  idle_ = std::move(done);
}

void FileWork::begin(Lines::iterator line) {
  const auto result = std::make_shared<Status>();
  disk_.run([result, work = std::move(line->second.front().work)](FileSystem& fs) { *result = work(fs); },
            lifetime_.guard([this, line, result] { ended(line, *result); }));
}

void FileWork::ended(Lines::iterator line, const Status& result) {
  const Lifetime::Watch alive = lifetime_.watch();
  if (const Done done = std::move(line->second.front().done)) done(result);
  if (!alive) return;
  line->second.pop_front();
  if (!line->second.empty()) return begin(line);
  lines_.erase(line);
  if (lines_.empty() && idle_) std::exchange(idle_, nullptr)();
}

}  // namespace weir::io
