#include "tools/services/mirror/tasks/work.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "tools/services/mirror/state/reports.h"
#include "tools/services/mirror/state/source.h"

namespace weir::mirror {

Work::Work(service::Node& node, Leader leader, std::string mirror, client::ClientOptions local)
    : loop_(node.loop_link),
      leader_(std::move(leader)),
      mirror_(std::move(mirror)),
      state_log_id_(node.topic(kMirrorsTopic).value_or(service::Topic()).id) {
  local.stop = local.connection.abandon = &stop_;
  local_ = client::Client(std::move(local));
}

void Work::run(std::function<Status(Work&)> body, const StateStore::Done& done) {
  all_ = leader_.store.snapshot();
  auto work = [this, keep = shared_from_this(), body = std::move(body)] {
    state_ = all_.contains(mirror_) ? *all_[mirror_] : State();
    return body(*this);
  };
  task_.start(std::move(work), [loop = loop_, term = leader_.term, done](const Status& result) {
    loop->post([term, done, result] {
      if (term) done(result);
    });
  });
}

void Work::signal(const std::function<void()>& change) {
  const std::lock_guard lock(mutex_);
  change();
  changed_.notify_all();
}

void Work::cancel() {
  signal([this] { stop_ = true; });
}

Status Work::pause(int64_t ms) {
  std::unique_lock lock(mutex_);
  return changed_.wait_for(lock, std::chrono::milliseconds(ms), [this] { return stopped(); })
             ? Status(ErrorCode::cancelled)
             : Status();
}

void Work::progress(std::string step, int64_t done, int64_t total) {
  const std::lock_guard lock(mutex_);
  progress_ = {"", std::move(step), done, total};
}

void Work::show_progress(TaskView& view) {
  const std::lock_guard lock(mutex_);
  view.step = progress_.step;
  view.done = progress_.done;
  view.total = progress_.total;
}

Status Work::on_loop(const std::function<void(const StateStore::Done&)>& step) {
  const auto result = std::make_shared<std::optional<Status>>();
  const auto done = [self = shared_from_this(), result](const Status& status) {
    self->signal([&] { *result = status; });
  };
  if (!loop_->post([this, step, done] { leader_.term && !stopped() ? step(done) : done(ErrorCode::cancelled); }))
    return ErrorCode::cancelled;
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return result->has_value() || stopped(); });
  return result->value_or(Status(ErrorCode::cancelled));
}

Status Work::aim_at(const Definition& definition) {
  if (aimed_at_ == definition) return {};
  const client::ClientOptions& own = local_.options();
  client::ClientOptions options{.bootstrap = {},
                                .connection = {own.connection.connect_timeout_ms, own.connection.request_timeout_ms,
                                               own.connection.client_id, &stop_},
                                .retry_ms = own.retry_ms,
                                .stop = &stop_};
  TRY_ASSIGN(options.bootstrap, bootstrap_of(definition));
  TRY_ASSIGN(options.connection.security, source_security(definition.secrets));
  TRY_ASSIGN(const schema::Transport registry, source_registry_of(definition.secrets));
  const auto until_stopped = [this, registry](const schema::RegistryRequest& request) {
    return stopped() ? ErrorCode::cancelled : registry(request);
  };
  registry_ = registry ? until_stopped : registry;
  source_ = client::Client(std::move(options));
  aimed_at_ = definition;
  return {};
}

Status Work::define(const Definition& definition) {
  TRY(on_loop([this, records = records_of(definition)](const auto& done) {
    if (!leader_.store.find(mirror_) && leader_.store.snapshot().size() >= kMirrorsMax)
      return done(Error::complete(ErrorCode::limit_reached, "mirror",
                                  fmt::format("a cluster has at most {} mirrors; stop one first", kMirrorsMax)));
    leader_.store.write(mirror_, records, done);
  }));
  state_.definition = definition;
  return {};
}

Status Work::remove() {
  return on_loop([this](const auto& done) {
    const State* stored = leader_.store.find(mirror_);
    leader_.store.write(mirror_, removal_of(stored ? *stored : State{{mirror_}}), done);
  });
}

Status Work::save(const Change& change) {
  TRY(on_loop([this, change](const auto& done) { leader_.store.save(mirror_, change, done); }));
  change.apply_to(state_);
  return {};
}

Status Work::refresh() {
  const auto latest = std::make_shared<StateStore::Snapshot>();
  TRY(on_loop([this, latest](const auto& done) {
    *latest = leader_.store.snapshot();
    done({});
  }));
  if (latest->contains(mirror_)) state_.notes = latest->at(mirror_)->notes;
  return {};
}

std::map<TopicPartition, CopyReport> Work::reports() {
  const auto of_nodes = std::make_shared<std::vector<std::string>>();
  const Status asked = on_loop([this, of_nodes](const auto& done) {
    leader_.ask_nodes([of_nodes, done](std::vector<std::string> all) {
      *of_nodes = std::move(all);
      done({});
    });
  });
  if (!asked) return {};
  const auto all = reports_on(state_, *of_nodes);
  return {all.begin(), all.end()};
}

bool Work::of_another_mirror(const std::string& topic) const {
  return std::ranges::any_of(
      all_, [&](const auto& other) { return other.first != mirror_ && other.second->topics.contains(topic); });
}

}  // namespace weir::mirror
