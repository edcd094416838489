#include "log/segment/file_step.h"

#include <utility>

#include "base/util/check.h"

namespace weir::log {

Status FileStep::take(io::FileSystem& fs) const {
  if (work) TRY(work(fs));
  if (then) then();
  return {};
}

void FileStep::begin(io::FileWork& threads, const std::string& dir, io::FileWork::Done done) && {
  CHECK(work != nullptr, "a step without work", dir);
  threads.run(dir, std::move(work), [then = std::move(then), done = std::move(done)](const Status& result) {
    if (result && then) then();
    if (done) done(result);
  });
}

FileStep both(FileStep first, FileStep second) {
  if (!first) return second;
  if (!second) return first;
  return {[a = std::move(first.work), b = std::move(second.work)](io::FileSystem& fs) -> Status {
            TRY(a(fs));
            return b(fs);
          },
          [a = std::move(first.then), b = std::move(second.then)] {
            if (a) a();
            if (b) b();
          }};
}

Status sync_file(io::FileSystem& fs, const std::string& path) {
  TRY_ASSIGN(const io::FileId file, fs.open(path, io::OpenMode::read_write));
  const Status synced = fs.sync_now(file);
  fs.close(file);
  return synced ? Status() : Error(ErrorCode::io_error, "segment sync", synced.error().detail);
}

}  // namespace weir::log
