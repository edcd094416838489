#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "base/io/disk.h"
#include "base/util/lifetime.h"

namespace weir::io {

/// Makes blocking calls on file threads, and continues on the event loop, which so never waits for the disk.
///
/// Work is ordered by a name, usually that of its directory: it begins only when `done` of all earlier work with that
/// name has returned. Work with different names runs at the same time.
class FileWork {
 public:
  /// It must own all that it uses, since it may outlive its caller.
  using Work = std::function<Status(FileSystem&)>;
  using Done = std::function<void(const Status&)>;

  /// Destroying it drops the work that has not begun, and no further `done` is called.
  explicit FileWork(Disk& disk) : disk_(disk) {}

  /// `done` follows in a later turn, and may destroy this object. Without one, errors are ignored.
  void run(const std::string& name, Work work, Done done = nullptr);
  /// The same for work that returns a Result<T>.
  template <class T, class Get>
  void get(const std::string& name, Get work, std::function<void(Result<T>)> done) {
    const auto value = std::make_shared<T>();
    run(
        name,
        [value, work = std::move(work)](FileSystem& fs) -> Status {
          TRY_ASSIGN(*value, work(fs));
          return {};
        },
        [value, done = std::move(done)](const Status& got) { got ? done(std::move(*value)) : done(got.error()); });
  }
  /// Calls `done` once there is no work, perhaps at once.
  void when_idle(std::function<void()> done);

 private:
  struct Call {
    Work work;
    Done done;
  };
  using Lines = std::map<std::string, std::list<Call>>;  // the first call of each is under way
  void begin(Lines::iterator line);
  void ended(Lines::iterator line, const Status& result);

  Disk& disk_;
  Lines lines_;
  std::function<void()> idle_;
  Lifetime lifetime_;
};

}  // namespace weir::io
