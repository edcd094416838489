#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/util/result.h"

namespace weir {

/// The names without duplicates, in order: repeating a name a thousand times must not enlarge the response.
inline std::vector<std::string> distinct(const std::vector<std::string>& names) {
  std::set<std::string_view> seen;
  std::vector<std::string> out;
  for (const std::string& name : names)
    if (seen.insert(name).second) out.push_back(name);
  return out;
}

/// A response whose parts arrive one by one. Whoever fills in a part later holds a part(), and the response is sent
/// when the last one is done and seal() has been called. Parts refer to their place by index, since vectors may still
/// grow.
template <class Response>
class Gather {
 public:
  explicit Gather(std::function<void(Response)> reply) : shared_(std::make_shared<Shared>(std::move(reply))) {}

  Response* operator->() const { return &shared_->response; }
  Response& operator*() const { return shared_->response; }
  /// Announces a part. The caller calls done() on the result once.
  Gather part() const { return ++shared_->open, *this; }
  void done() const {
    if (--shared_->open == 0) shared_->reply(std::move(shared_->response));
  }
  /// No further parts will be announced.
  void seal() const { done(); }

 private:
  struct Shared {
    explicit Shared(std::function<void(Response)> r) : reply(std::move(r)) {}
    std::function<void(Response)> reply;
    Response response{};
    size_t open = 1;
  };
  std::shared_ptr<Shared> shared_;
};

/// Announces a part, whose error becomes that of the whole.
inline std::function<void(Status)> status_part(const Gather<Status>& all) {
  return [part = all.part()](const Status& status) {
    if (!status) *part = status;
    part.done();
  };
}

/// Makes `n` requests; `done` gets all results in order, or the first error as soon as there is one. ask(i, answered)
/// must call `answered` once.
template <class T, class Ask>
void gather(size_t n, const Ask& ask, std::function<void(Result<std::vector<T>>)> done) {
  const auto once = std::make_shared<decltype(done)>(std::move(done));
  const auto finish = [once](Result<std::vector<T>> all) {
    if (*once) std::exchange(*once, nullptr)(std::move(all));
  };
  const Gather<std::vector<T>> all(finish);
  all->resize(n);
  for (size_t i = 0; i < n; ++i) {
    ask(i, [part = all.part(), finish, i](Result<T> answer) {
      if (!answer) return finish(answer.error());
      (*part)[i] = std::move(*answer);
      part.done();
    });
  }
  all.seal();
}

}  // namespace weir
