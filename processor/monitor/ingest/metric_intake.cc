#include "processor/monitor/ingest/metric_intake.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <unordered_map>

#include <fmt/format.h>

#include "base/service/memory_credit.h"
#include "base/text/diag.h"
#include "base/text/json_text.h"

namespace weir::processor::monitor {

/// A request after its one visit to the monitor thread.
struct DecodedPush {
  PushFormat format;
  Status status{};
  PushedMetrics metrics{};
  MetricWriter::Batches batches{};
  MetricIntake::Counts refused{};
  std::string advice{};  // for the log
};

namespace {

constexpr Duration kLoadingPoll = std::chrono::milliseconds(20), kRefusalWarning = std::chrono::minutes(10);

/// Refuses what the store would not keep. Returns the records to write, in order of time.
std::vector<uint32_t> admit(DecodedPush& push, const SampleStore::Judge& judge, RecentDeltas& deltas) {
  const Metrics& records = push.metrics.records();
  std::vector<uint32_t> order(records.size()), out;
  std::iota(order.begin(), order.end(), 0U);
  std::ranges::stable_sort(order, {}, [&](uint32_t i) { return records[i].sample.time_ms; });
  std::unordered_map<uint64_t, uint32_t> newest;  // the last record of a series that counts, by its hash
  for (const uint32_t i : order) {
    const MetricRecord& r = records[i];
    SampleVerdict verdict = judge(r);
    const uint64_t hash = hash_labels(r.labels);
    const auto before = newest.find(hash);
    const bool twice = before != newest.end() && records[before->second].sample.time_ms == r.sample.time_ms &&
                       records[before->second].labels == r.labels;
    const bool other_origin = twice && records[before->second].origin != r.origin;
    if (push.advice.empty() && !r.ignored_field.empty()) push.advice = ignored_field_warning(r);
    const auto refuse = [&](uint32_t record, const std::string& why) {
      // The client is told only the first reason, and that text is long.
      push.metrics.refuse(record, push.metrics.why().empty() ? why + ". The first is " + labels_text(r.labels) : "");
    };
    constexpr const char* kTwice = "a series has two values for one time; give each source labels of its own";
    if (r.delta_since_ms) {
      if (twice || !deltas.claim(r)) {
        refuse(i, "a series has two deltas for one millisecond; send their sum, or give each source labels of its own");
        continue;
      }
      if (verdict.present) verdict.outcome = SampleOutcome::added;  // the store tells a repetition from a conflict
      if (verdict.late && !verdict.present) {
        ++push.refused[static_cast<size_t>(SampleOutcome::too_old)];
        refuse(i, "a delta comes after a later one of its series; send them in order, from one sender per `instance`");
        continue;
      }
    } else if (push.format == PushFormat::records) {
      // Jobs count records, so each goes to the topic. The store tells afterwards which of them it has left out.
      if (verdict.outcome != SampleOutcome::too_new) verdict.outcome = SampleOutcome::added;
      if (other_origin)
        refuse(
            before->second,
            "records of one time differ in a field that is not a string, and so not a label; put it into \"labels\"");
    } else if (const auto present = twice ? records[before->second].sample.value : verdict.present;
               present && !other_origin && is_same_value(*present, r.sample.value)) {
      newest[hash] = i;
      continue;
    } else if (twice && verdict.outcome == SampleOutcome::added) {
      refuse(before->second, kTwice);  // the later one counts
    }
    if (verdict.outcome == SampleOutcome::added) {
      out.push_back(newest[hash] = i);
    } else {
      ++push.refused[static_cast<size_t>(verdict.outcome)];
      refuse(i, why_left_out(verdict.outcome));
    }
  }
  return out;
}

Error unavailable(const char* why) { return Error(ErrorCode::broker_not_available, "metrics", why); }

}  // namespace

struct MetricIntake::Push : std::enable_shared_from_this<Push> {
  Push(MetricIntake& intake, service::Request r, PushFormat format, service::Respond reply)
      : credit(r.credit),
        request(std::move(r)),
        respond(std::move(reply)),
        decoded{format},
        history_deadline(intake.node_.runtime.now() + kStoreWait),
        timer([this, &intake] { intake.on_timer(shared_from_this()); }) {}

  const std::shared_ptr<service::MemoryCredit> credit;  // also for the batches
  service::Request request;
  service::Respond respond;  // null once it has been called
  DecodedPush decoded;
  const MonoTime history_deadline;
  io::Timer timer;
  std::optional<std::vector<Offset>> offsets;  // of the batches, once they are written
  // The store may read records before their offsets are known here.
  Subscription reading;
  std::map<PartitionId, Offset> read_to;
  std::set<std::pair<PartitionId, Offset>> failed;
  std::map<std::pair<PartitionId, Offset>, SampleOutcome> left_out;
};

MetricIntake::MetricIntake(service::Node& node, io::Runtime& decoder, MetricWriter& writer, SampleStore store)
    : node_(node), decoder_(decoder), writer_(writer), store_(std::move(store)) {}

void MetricIntake::add_routes(service::RouteTable& routes) {
  const auto handle = [this, alive = lifetime_.watch(), &node = node_](service::Request request,
                                                                       service::Respond respond) {
    const std::optional<PushFormat> format = push_format(request);
    if (!format) {
      return respond(service::error_reply(415, "invalid_request",
                                          "remote write is application/x-protobuf, with proto=prometheus.WriteRequest "
                                          "or proto=io.prometheus.write.v2.Request"));
    }
    if (node.safe_mode) return respond(push_error(unavailable("this node is in safe mode and takes no metrics")));
    node.runtime.post([this, alive, format, request = std::move(request), respond = std::move(respond)]() mutable {
      alive ? take(std::move(request), *format, respond) : respond(push_error(unavailable("this node is stopping")));
    });
  };
  constexpr const char *kProtobuf = "application/x-protobuf", *kJson = "application/json";
  const auto write = service::writes(auth::Operation::write, service::topic_named(writer_.topic().c_str()),
                                     auth::Quota::produce);
  const auto add = [&](const char* path, std::vector<std::string> types, auto word_error) {
    service::Route route{"POST", path, write, handle, std::move(types), true};
    route.word_error = word_error;
    routes.add(std::move(route));
  };
  add("/v1/metrics", {kJson, "application/x-ndjson", kProtobuf}, word_otlp_error);
  add("/api/v1/otlp/v1/metrics", {kJson, kProtobuf}, word_otlp_error);
  add("/api/v1/write", {kProtobuf}, word_remote_write_error);
}

void MetricIntake::stop() {
  lifetime_.end();
  scopes_.stop();
  while (!pushes_.empty()) finish(PushPtr(*pushes_.begin()), unavailable("this node is stopping"));
}

void MetricIntake::take(service::Request request, PushFormat format, const service::Respond& respond) {
  const auto push = std::make_shared<Push>(*this, std::move(request), format, respond);
  pushes_.insert(push);
  on_timer(push);
}

void MetricIntake::on_timer(const PushPtr& push) {
  if (push->offsets)
    return finish(push, unavailable("the samples are written, but this node has not read them yet; send them again"));
  if (const Status loaded = store_.loaded(); !loaded) {
    if (node_.runtime.now() < push->history_deadline) return node_.runtime.arm_in(push->timer, kLoadingPoll);
    return finish(push, loaded);
  }
  writer_.open(lifetime_.guard([this, push](const Result<size_t>& partitions) {
    partitions ? decode(push, *partitions) : finish(push, partitions.error());
  }));
}

void MetricIntake::decode(const PushPtr& push, size_t partitions) {
  const auto subject = scopes_.make("metrics push", [this, push](const Error& crash) {
    if (push->respond) finish(push, crash);
  });
  const auto on_decoded = lifetime_.guard([this, push](DecodedPush& decoded) {
    if (!push->respond) return;
    push->decoded = std::move(decoded);
    push->decoded.status ? append(push) : finish(push, push->decoded.status);
  });
  decoder_.post([on_decoded, partitions, request = std::move(push->request), format = push->decoded.format, subject,
                 judge = store_.judge, deltas = deltas_, &loop = node_.runtime, now = node_.runtime.wall_now()] {
    DecodedPush decoded{format};
    const auto work = [&]() -> Status {
      TRY_ASSIGN(decoded.metrics, decode_push(request, decoded.format, now));
      const std::vector<uint32_t> chosen = admit(decoded, judge, *deltas);
      decoded.batches = MetricWriter::encode(decoded.metrics.records(), partitions, now, &chosen);
      decoded.metrics.drop_records();
      return {};
    };
    const Status done = subject->attempt([&] { decoded.status = service::within_credit(request.credit.get(), work); });
    if (!done) decoded.status = done;
    decoded.metrics.drop_records();
    loop.post(std::bind_front(on_decoded, std::move(decoded)));
  });
}

void MetricIntake::append(const PushPtr& push) {
  for (size_t i = 0; i < refused_.size(); ++i) refused_[i] += push->decoded.refused[i];
  writer_.count_dropped(MetricWriter::Drop::pushed, push->decoded.metrics.refused(), push->decoded.metrics.why());
  if (store_.on_read) {
    push->reading = store_.on_read([this, &p = *push](const RecordsRead& read) {
      if (read.tp.topic != writer_.topic()) return;
      p.read_to[read.tp.partition] = read.next;
      for (const auto& [offset, outcome] : read.left_out) p.left_out[{read.tp.partition, offset}] = outcome;
      for (const Offset base : read.failed) p.failed.emplace(read.tp.partition, base);
      if (p.offsets) finish_if_read(p.shared_from_this());
    });
  }
  writer_.append(push->decoded.batches, lifetime_.guard([this, push](Result<std::vector<Offset>> offsets) {
    if (!push->respond) return;
    if (!offsets) return finish(push, offsets.error());
    push->offsets = std::move(*offsets);
    node_.runtime.arm_in(push->timer, kStoreWait);
    finish_if_read(push);
  }));
}

void MetricIntake::finish_if_read(const PushPtr& push) {
  const MetricWriter::Batches& batches = push->decoded.batches;
  const auto end_of = [&](size_t i) { return (*push->offsets)[i] + static_cast<Offset>(batches[i].records.size()); };
  for (size_t i = 0; i < batches.size() && store_.on_read; ++i)
    if (push->read_to[batches[i].partition] < end_of(i)) return;
  for (size_t i = 0; i < batches.size(); ++i) {
    const Offset base = (*push->offsets)[i];
    if (push->failed.contains({batches[i].partition, base}))
      return finish(push, unavailable("the samples are written, but this node failed to read them; send them again"));
    const auto end = push->left_out.lower_bound({batches[i].partition, end_of(i)});
    for (auto at = push->left_out.lower_bound({batches[i].partition, base}); at != end; ++at) {
      PushedMetrics& metrics = push->decoded.metrics;
      metrics.refuse(batches[i].records[static_cast<size_t>(at->first.second - base)],
                     metrics.why().empty() ? why_left_out(at->second) : "");
    }
  }
  finish(push, {});
}

void MetricIntake::finish(const PushPtr& push, const Status& status) {
  const DecodedPush& decoded = push->decoded;
  if (!decoded.advice.empty() && !std::exchange(advised_, true)) WEIR_WARN("metrics over HTTP: {}", decoded.advice);
  // Many senders do not show why their samples were refused.
  if (status && !decoded.metrics.why().empty() && node_.runtime.now() >= next_warning_) {
    next_warning_ = node_.runtime.now() + kRefusalWarning;
    WEIR_WARN("metrics over HTTP: {}", json_text(push_refusal(decoded.format, decoded.metrics)));
  }
  node_.runtime.disarm(push->timer);
  push->reading.reset();
  pushes_.erase(push);
  std::exchange(push->respond,
                nullptr)(status ? push_reply(decoded.format, decoded.metrics) : push_error(status.error()));
}

}  // namespace weir::processor::monitor
