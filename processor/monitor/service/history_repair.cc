#include "processor/monitor/service/history_repair.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/contain.h"
#include "base/util/gather.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kNoteTimeout = std::chrono::seconds(10), kPartTimeout = std::chrono::minutes(1);
constexpr Duration kRepairPause = std::chrono::seconds(1);
/// A node that has the history may yet join, or be upgraded.
constexpr Duration kPauseAfterLoss = std::chrono::minutes(1);

Duration growing_pause(unsigned times, unsigned doublings_max) {
  return kRepairPause * (1 << std::min(times, doublings_max));
}

}  // namespace

HistoryRepair::HistoryRepair(service::Node& node, Monitor& monitor, FencedBrokers brokers)
    : node_(node),
      monitor_(monitor),
      brokers_(std::move(brokers)),
      reading_(monitor.on_read([this](const RecordsRead&) { on_read(); })) {}

void HistoryRepair::stop() {
  lifetime_.end();
  reading_.reset();
  node_.runtime.disarm(timer_);
}

void HistoryRepair::on_read() {
  if (busy_ || !pending()) return;
  busy_ = true;
  pause(kRepairPause / 10, "It asks the other nodes for it.");
}

void HistoryRepair::add_findings(service::Findings& out) const {
  if (pending()) out.found.push_back({"history_missing", std::to_string(node_.node_id()), state_});
}

void HistoryRepair::attempt() {
  busy_ = !monitor_.gaps().empty();
  if (!busy_) return;
  const auto then = lifetime_.guard([this, loaded = monitor_.caught_up()](const SeriesNote& own, bool knows_files) {
    if (!knows_files) return pause(kRepairPause, "Its own files may have it, but cannot be loaded.");
    own_ = own;
    ask_others(loaded);
  });
  monitor_.runtime().post([then, series = monitor_.kept(), &loop = node_.runtime, now = node_.runtime.wall_now()] {
    loop.post(std::bind_front(then, series->note(now), series->knows_files()));
  });
}

/// `loaded`: all gaps are known. A copy may begin earlier, which saves reading the topics.
void HistoryRepair::ask_others(bool loaded) {
  const Gather<std::vector<Answer>> all(
      lifetime_.guard([this, loaded](std::vector<Answer> answers) { choose(std::move(answers), loaded); }));
  const std::map<BrokerId, bool> brokers = brokers_();
  for (const auto& [id, fenced] : brokers) {
    if (id == node_.node_id() || monitor_.directory().empty() || !brokers.contains(node_.node_id())) continue;
    all->push_back({id});
    if (fenced) continue;
    node_.call(id, HistoryRoutes::note_request(), kNoteTimeout,
               [part = all.part(), i = all->size() - 1](const Result<service::Reply>& reply) {
                 Answer& answer = (*part)[i];
                 if (reply && reply->status == 200)
                   if (auto note = SeriesNote::parse(reply->body)) answer.note = std::move(*note);
                 answer.given = answer.note || (reply && reply->status == 404);
                 part.done();
               });
  }
  all.seal();
}

void HistoryRepair::choose(std::vector<Answer> answers, bool loaded) {
  const auto silent = std::ranges::find(answers, false, &Answer::given);
  const BrokerId awaited = silent == answers.end() ? kNoBroker : silent->node;
  std::erase_if(answers,
                [&](const Answer& a) { return !a.note || !own_.gains_from(*a.note, node_.runtime.wall_now()); });
  if (!answers.empty()) {
    std::ranges::stable_sort(answers, {},
                             [](const Answer& a) { return std::pair(a.note->gaps.size(), a.note->oldest_ms); });
    sender_ = answers[failures_ % answers.size()].node;
    lost_.clear();
    return ask_sender(HistoryRoutes::offer_request(node_.node_id()), std::bind_front(&HistoryRepair::begin_copy, this));
  }
  if (awaited != kNoBroker && !own_.gaps.empty()) {
    const char* advice = brokers_()[awaited] ? "Start that node, or remove it if it is gone for good."
                                             : "That node cannot offer its series yet; see its log.";
    return pause(kRepairPause, fmt::format("It waits for node {}, which may have it. {}", awaited, advice));
  }
  if (!loaded) return pause(kRepairPause, "It is still reading the topics.");
  // Without new records, the monitor's copy of the gaps keeps those that have become too old.
  const auto is_settled = [&](const SeriesNote::Gap& gap) {
    return gap.until_ms < node_.runtime.wall_now() - own_.retention_ms || std::ranges::count(own_.gaps, gap) > 0;
  };
  if (!std::ranges::all_of(monitor_.gaps(), is_settled)) return pause(kRepairPause, state_);
  lost_ = monitor_.gaps();
  if (!monitor_.directory().empty())
    monitor_.runtime().post(std::bind_front(&IncomingSeries::discard, monitor_.directory()));
  busy_ = false;
  pause(kPauseAfterLoss, state_);
}

Status HistoryRepair::begin_copy(const std::string& response) {
  TRY_ASSIGN(SeriesOffer offer, SeriesOffer::decode(response));
  TRY_ASSIGN(const SeriesNote note, SeriesNote::parse(offer.note));
  if (!own_.gains_from(note, node_.runtime.wall_now()))
    return Error(ErrorCode::not_found, "metrics", "that node no longer has it");
  incoming_ = std::make_shared<IncomingSeries>(monitor_.directory(), std::move(offer));
  WEIR_INFO("metrics: copying their history from node {}, {} MiB", sender_, incoming_->bytes_left() >> 20);
  continue_copy([floor = node_.config.weir_free_bytes_floor](IncomingSeries& copy) { return copy.begin(floor); });
  return {};
}

void HistoryRepair::continue_copy(const std::function<IncomingSeries::Next(IncomingSeries&)>& step) {
  state_ = fmt::format("It copies it from node {}, with {} MiB to go. Replace no other disk until that is done.",
                       sender_, (incoming_->bytes_left() >> 20) + 1);
  const auto then = lifetime_.guard([this](const IncomingSeries::Next& next) {
    if (!next) return fail(next.error());
    if (next->has_value())
      return ask_sender(HistoryRoutes::part_request(**next), [this](const std::string& response) {
        continue_copy([response](IncomingSeries& copy) { return copy.take(response); });
        return Status();
      });
    WEIR_INFO("metrics: their history is copied from node {}", sender_);
    failures_ = 0;
    monitor_.load_again(true);
    // A node that cannot keep up with its topics must not copy without end.
    pause(growing_pause(2 * copies_++, 12),
          "It has just got a copy, and will ask for the rest. If this lasts, keep the records of metrics for longer.");
  });
  monitor_.runtime().post([then, step, copy = incoming_, &loop = node_.runtime] {
    loop.post(std::bind_front(then, contain("metrics", [&] { return step(*copy); })));
  });
}

void HistoryRepair::ask_sender(service::Request request, const std::function<Status(const std::string&)>& take) {
  node_.call(sender_, std::move(request), kPartTimeout,
             lifetime_.guard([this, take](const Result<service::Reply>& reply) {
               if (!reply) return fail(reply.error());
               if (reply->status != 200)
                 return fail(Error(ErrorCode::io_error, "metrics",
                                   fmt::format("status {}, {}", reply->status,
                                               reply->body.substr(0, std::min<size_t>(reply->body.find('\n'), 200)))));
               if (const Status taken = take(reply->body); !taken) fail(taken.error());
             }));
}

void HistoryRepair::fail(const Error& error) {
  const std::string why = error.detail.empty() ? error.message() : error.detail;
  WEIR_WARN("metrics: their history was not copied from node {}, which will be tried again: {}", sender_, why);
  pause(growing_pause(failures_++, 8),
        fmt::format("A copy from node {} has failed, and will be tried again: {}.", sender_, why));
}

void HistoryRepair::pause(Duration length, std::string state) {
  state_ = std::move(state);
  node_.runtime.arm_in(timer_, length);
}

}  // namespace weir::processor::monitor
