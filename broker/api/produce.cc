#include <algorithm>
#include <utility>

#include "base/service/flink_clients.h"
#include "base/util/flatten.h"
#include "base/wire/record_batch.h"
#include "broker/api/produce_checks.h"
#include "broker/api/screen.h"
#include "broker/context/faults.h"
#include "broker/context/topic_creator.h"
#include "broker/coordinators/txn/txn_participant.h"
#include "log/validator.h"
#include "replication/controller/topics.h"
#include "replication/partition/copy.h"

namespace weir::broker {
namespace {

using Response = wire::ProduceResponse;

/// The least time that a request waits for its turn. A client's timeout is meant for the replicas, and may be 0.
constexpr Duration kTurnWaitMin = 10s;
/// With acks=0, nobody would learn of a timeout.
constexpr Duration kNoTimeout = std::chrono::hours(24);

struct Pending {
  ApiRequest request;
  Response response;
  size_t open = 1;
  Reply<Response> reply;
  MonoTime began;
  int16_t acks;
  Duration timeout;
  std::shared_ptr<ProduceChecks> checks{};
  std::optional<ProduceGate::Pass> pass{};
  bool timed_out = false;
};

/// One partition of a request.
struct Target {
  size_t topic, partition;  // its place in the response
  std::optional<RefusedBatches::Batch> batch;
};

/// KIP-951: a NOT_LEADER_OR_FOLLOWER error names the new leader.
void name_leader(Pending& p, Response::PartitionProduceResponse& out, const replication::PartitionImage* image) {
  if (p.request.version() < 10 || !image || image->leader == kNoBroker) return;
  out.current_leader.leader_id = image->leader;
  out.current_leader.leader_epoch = image->leader_epoch;
  auto endpoint = endpoint_for(p.request, image->leader);
  auto& nodes = p.response.node_endpoints;
  bool there = std::any_of(nodes.begin(), nodes.end(), [&](const auto& n) { return n.node_id == image->leader; });
  if (endpoint && !there)
    nodes.push_back({image->leader, endpoint->host, endpoint->port, p.request.image().broker(image->leader)->rack});
}

void finish(const std::shared_ptr<Pending>& p) {
  if (--p->open > 0) return;
  Services& node = p->request.node;
  node.produce_latency.record(node.runtime.now() - p->began, node.runtime.now());
  if (p->timed_out) node.produce_gate.note_timeout();
  p->reply(std::move(p->response));
}

/// KIP-110: zstd needs version 7, since an older client could not read the records back. The log rejects anything that
/// is not a record batch.
bool zstd_too_early(const Buffer& records, int16_t version) {
  constexpr size_t kMagicAt = 16, kCodecAt = 22;
  if (version >= 7 || records.size() <= kCodecAt) return false;
  return records.data()[kMagicAt] == 2 && (records.data()[kCodecAt] & 7) == 4;
}

/// As in Kafka's ProduceRequest.validateRecords, a request holds one batch per partition.
bool several_batches(const Buffer& records) {
  wire::BatchIterator batches(records);
  return batches.next() && batches.next();
}

/// The batch of an idempotent producer; nullopt for any other.
std::optional<RefusedBatches::Batch> idempotent_batch(const Result<wire::RecordBatchView>& batch) {
  if (!batch || !batch->is_idempotent()) return std::nullopt;
  return RefusedBatches::Batch{batch->producer_id(), batch->producer_epoch(), batch->base_sequence()};
}

Response::PartitionProduceResponse& result_of(Pending& p, const Target& target) {
  return p.response.responses[target.topic].partition_responses[target.partition];
}

/// By the topic's name or id, whichever the request has.
TopicPartition as_named(Pending& p, const Target& target) {
  const auto& topic = p.response.responses[target.topic];
  return {p.request.version() >= 13 ? topic.topic_id.to_string() : topic.name, result_of(p, target).index};
}

void note_refusal(Pending& p, const Target& target, ErrorCode code) {
  if (!target.batch || !error_is_retriable(code)) return;
  if (const TopicPartition named = as_named(p, target); named.topic.size() <= replication::kTopicNameMax)
    p.request.node.producer_ids.refused_batches.refused(named, *target.batch);
}

/// Fails a partition to which nothing was appended.
void refuse(Pending& p, const Target& target, ErrorCode code, std::string message = {}) {
  auto& out = result_of(p, target);
  out.error_code = wire_code(code);
  out.base_offset = -1;
  if (!message.empty()) out.error_message = std::move(message);
  note_refusal(p, target, code);
}

/// The records stay in the log, so they count until they are written all the same.
void outlast_timeout(const std::shared_ptr<Pending>& p, const Uuid& topic_id, PartitionId index) {
  p->timed_out = true;
  if (replication::Partition* partition = p->request.node.replicas.find(topic_id, index))
    partition->when_written(p->acks, [p] {});
}

void append(const std::shared_ptr<Pending>& p, const Target& target, replication::Partition& partition,
            Buffer records) {
  using Origin = log::PartitionLog::Origin;
  const auto checked = p->checks ? p->checks->take(target.topic, target.partition, partition.log().config())
                                 : std::nullopt;
  ++p->open;
  partition.produce(checked.value_or(records), p->acks, p->timeout, checked ? Origin::checked : Origin::client,
                    [p, t = target.topic, i = target.partition,
                     topic_id = partition.topic_id()](Result<replication::ProduceOutcome> outcome) {
                      auto& out = p->response.responses[t].partition_responses[i];
                      if (outcome) {
                        out.base_offset = outcome->base_offset;
                        out.log_append_time_ms = outcome->log_append_time;
                        out.log_start_offset = outcome->log_start_offset;
                      } else {
                        out.error_code = wire_code(outcome.code());
                        out.base_offset = -1;
                        if (outcome.error().where[0] || !outcome.error().detail.empty())
                          out.error_message = outcome.error().message();
                        if (outcome.code() == ErrorCode::request_timed_out) outlast_timeout(p, topic_id, out.index);
                        const auto* topic_now = p->request.image().topic(topic_id);
                        if (topic_now && outcome.code() == ErrorCode::not_leader_or_follower)
                          name_leader(*p, out, topic_now->partition(out.index));
                      }
                      finish(p);
                    });
  if (p->acks == 1 && partition.outruns_followers()) partition.when_written(-1, [p] {});  // see lane_of()
  // An error that is set by now means that nothing was appended.
  auto& out = result_of(*p, target);
  const auto code = static_cast<ErrorCode>(out.error_code);
  note_refusal(*p, target, code);
  // With it, a producer tells records that were deleted from records that were lost.
  if (code != ErrorCode::none) out.log_start_offset = partition.log_start_offset();
  if (code != ErrorCode::invalid_record && code != ErrorCode::invalid_timestamp) return;
  for (const auto& [index, error] :
       log::invalid_records(records, partition.log().config(), p->request.node.runtime.wall_now()))
    out.record_errors.push_back({index, error.message()});
}

/// Appends once the coordinator has confirmed that the partition is in the producer's transaction.
void append_in_transaction(const std::shared_ptr<Pending>& p, const Target& target, const TopicPartition& tp,
                           const std::string& transactional_id, Buffer records) {
  const int16_t version = p->request.version();
  const TxnParticipant::Writer writer{transactional_id, {target.batch->producer, target.batch->epoch}, version >= 12};
  ++p->open;
  p->request.node.txn_participant.admit(tp, writer, [=, records = std::move(records)](ErrorCode code) mutable {
    replication::Partition* partition = p->request.node.replicas.find(tp);
    if (code == ErrorCode::coordinator_not_available)  // the error that all clients retry
      refuse(*p, target, ErrorCode::not_enough_replicas,
             "the coordinator of the transaction cannot confirm it right now");
    else if (code == ErrorCode::transaction_abortable)
      refuse(*p, target, version >= 11 ? code : ErrorCode::invalid_txn_state,
             "the partition was not added to the transaction");
    else if (code != ErrorCode::none)
      refuse(*p, target, code);
    else if (writer.adds_partition && target.batch->sequence != 0 && !partition->log().producer(writer.producer.id))
      refuse(*p, target, ErrorCode::out_of_order_sequence_number, "a transaction begins with sequence 0");
    else
      append(p, target, *partition, std::move(records));
    if (code == ErrorCode::not_leader_or_follower)
      name_leader(*p, result_of(*p, target), p->request.image().partition(tp));
    finish(p);
  });
}

bool is_fenced_flink(const ApiRequest& request) {
  const auto& id = request.header.client_id;
  return id && service::is_of_handover(*id) && !(request.node.flink_may_write && request.node.flink_may_write(*id));
}

void produce_one(const std::shared_ptr<Pending>& p, const wire::ProduceRequest& body,
                 const wire::ProduceRequest::TopicProduceData& topic,
                 const wire::ProduceRequest::PartitionProduceData& data, size_t t, size_t i) {
  Services& node = p->request.node;
  bool by_id = p->request.version() >= 13;
  Buffer records = data.records ? flatten(*data.records) : Buffer();
  const auto first = wire::RecordBatchView::parse(records);
  const Target target{t, i, idempotent_batch(first)};
  auto fail = [&](ErrorCode code, std::string message = {}) { refuse(*p, target, code, std::move(message)); };
  const bool transactional = first && first->is_transactional();
  // As in KafkaApis.handleProduceRequest.
  if (transactional && !body.transactional_id)
    return fail(ErrorCode::transactional_id_authorization_failed, "transactional records without a transactional id");
  const auto* known = produced_topic(p->request, topic);
  if (!known) return fail(by_id ? ErrorCode::unknown_topic_id : ErrorCode::unknown_topic_or_partition);
  if (body.acks < -1 || body.acks > 1) return fail(ErrorCode::invalid_required_acks);
  if (is_closed_topic(known->name))
    return fail(ErrorCode::invalid_topic_exception, "clients may not write to internal topics");
  if (transactional && is_own_topic(known->name))
    return fail(ErrorCode::invalid_topic_exception, "Weir's own topics take no transactions");
  const auto* image = known->partition(data.index);
  if (!image) return fail(ErrorCode::unknown_topic_or_partition);
  replication::Partition* partition = node.replicas.find(known->id, data.index);
  if (!partition || !partition->leads()) {
    fail(ErrorCode::not_leader_or_follower);
    return name_leader(*p, result_of(*p, target), image);
  }
  if (const std::string& mark = partition->copy_mark(); !mark.empty())  // before the partition joins a transaction
    return fail(ErrorCode::policy_violation, replication::refusal_of_copy(known->name, mark).detail);
  if (is_fenced_flink(p->request))  // with the error that all clients retry
    return fail(ErrorCode::not_enough_replicas, "Weir has not handed its job over to this Flink job");
  if (records.empty()) return fail(ErrorCode::invalid_record, "the request holds no records");
  if (several_batches(records))
    return fail(ErrorCode::invalid_record, "the request holds more than one record batch for the partition");
  if (zstd_too_early(records, p->request.version()))
    return fail(ErrorCode::unsupported_compression_type, "zstd needs Produce 7 or later");
  RefusedBatches& refused = node.producer_ids.refused_batches;
  if (target.batch && refused.size() > 0 && !refused.admits(as_named(*p, target), *target.batch))
    return fail(ErrorCode::not_enough_replicas, "an earlier batch of the producer was refused; send both again");
  if (transactional && target.batch)  // the log rejects one without a producer id
    append_in_transaction(p, target, partition->tp(), *body.transactional_id, std::move(records));
  else
    append(p, target, *partition, std::move(records));
}

void produce_all(const std::shared_ptr<Pending>& p, const wire::ProduceRequest& body) {
  for (size_t t = 0; t < body.topic_data.size(); ++t) {
    const auto& topic = body.topic_data[t];
    for (size_t i = 0; i < topic.partition_data.size(); ++i) produce_one(p, body, topic, topic.partition_data[i], t, i);
  }
  finish(p);
}

/// The nodes whose writes the request's bytes wait for. A producer that does not wait for the replicas may run ahead of
/// a slow one, but its load alone must not put a sound one out of the ISR.
Admission::Lane lane_of(const ApiRequest& request, const wire::ProduceRequest& body) {
  ProduceGate& gate = request.node.produce_gate;
  Admission::Lane lane = gate.lane_of(request.node.node_id());
  if (faults().one_lane) return lane;
  for (const auto& topic : body.topic_data) {
    const auto* known = produced_topic(request, topic);
    for (const auto& data : topic.partition_data) {
      const auto* partition = known ? known->partition(data.index) : nullptr;
      if (!partition || partition->leader != request.node.node_id()) continue;
      if (body.acks != -1) {
        const replication::Partition* led = request.node.replicas.find(known->id, data.index);
        if (led == nullptr || !led->outruns_followers()) continue;
      }
      for (const BrokerId node : partition->isr) lane |= gate.lane_of(node);
    }
  }
  return lane;
}

void begin_produce(const std::shared_ptr<Pending>& p, wire::ProduceRequest body, ProduceGate::Pass pass) {
  p->pass.emplace(std::move(pass));
  p->checks = ProduceChecks::plan(p->request, body);
  RequestWork& work = p->request.node.request_work;
  if (!p->checks && !work.busy_with(*p->request.connection)) return produce_all(p, body);
  std::function<void()> check;
  if (p->checks) check = [checks = p->checks] { checks->run(); };
  work.run(*p->request.connection, std::move(check), [p, body = std::move(body)] { produce_all(p, body); });
}

void refuse_for_lack_of_turn(const std::shared_ptr<Pending>& p, const wire::ProduceRequest& body) {
  for (size_t t = 0; t < body.topic_data.size(); ++t) {
    for (size_t i = 0; i < body.topic_data[t].partition_data.size(); ++i) {
      const auto& records = body.topic_data[t].partition_data[i].records;
      const Buffer batch = records ? flatten(*records) : Buffer();
      refuse(*p, {t, i, idempotent_batch(wire::RecordBatchView::parse(batch))}, ErrorCode::request_timed_out,
             "the node gets more than it can write, and this request has not had its turn; see `weir health`");
    }
  }
  p->timed_out = true;
  finish(p);
}

/// Until its turn, the rest of what the producer sends stays in its socket.
ProduceGate::Waiter wait_for_turn(const std::shared_ptr<Pending>& p, wire::ProduceRequest request) {
  const auto body = std::make_shared<wire::ProduceRequest>(std::move(request));
  p->request.connection->pause();
  return {.sender = &p->request.connection->session.produced,
          .deadline = p->began + std::max(p->timeout, kTurnWaitMin),
          .lane = [p, body] { return lane_of(p->request, *body); },
          .go =
              [p, body](std::optional<ProduceGate::Pass> pass) {
                p->request.connection->resume();
                pass ? begin_produce(p, std::move(*body), std::move(*pass)) : refuse_for_lack_of_turn(p, *body);
              }};
}

bool has_transactional_batch(const wire::ProduceRequest& body) {
  for (const auto& topic : body.topic_data) {
    for (const auto& data : topic.partition_data) {
      const Buffer records = data.records ? flatten(*data.records) : Buffer();
      if (const auto first = wire::RecordBatchView::parse(records); first && first->is_transactional()) return true;
    }
  }
  return false;
}

/// The producer sends these batches again, and no later one may overtake them.
void note_unknown_topic(Services& node, const wire::ProduceRequest::TopicProduceData& topic) {
  for (const auto& data : topic.partition_data) {
    const Buffer records = data.records ? flatten(*data.records) : Buffer();
    if (const auto batch = idempotent_batch(wire::RecordBatchView::parse(records)))
      node.producer_ids.refused_batches.refused({topic.topic_id.to_string(), data.index}, *batch);
  }
}

}  // namespace

WEIR_GUARD(Produce) {
  const auto& id = body.transactional_id;
  if (id && !access.rights.may(access.operation, auth::ResourceType::transactional_id, *id) &&
      has_transactional_batch(body)) {
    (void)access.rights.require(access.operation, auth::ResourceType::transactional_id, *id);  // records the denial
    Response refused;
    screen::fail_topics(refused.responses, body.topic_data, ErrorCode::transactional_id_authorization_failed);
    return screen::respond(reply, std::move(refused));
  }
  const bool by_id = access.request.version() >= 13;
  for (const auto& topic : body.topic_data)
    if (by_id && produced_topic(access.request, topic) == nullptr) note_unknown_topic(access.request.node, topic);
  screen::take_out_topics(access, access.operation, body.topic_data, reply, &Response::responses, screen::Place::last,
                          by_id);
  return true;
}

WEIR_API(Produce, produce) {
  // A request with acks=0 gets no response, but it is open until its records are written.
  const bool silent = body.acks == 0;
  auto p = std::make_shared<Pending>(Pending{.request = request,
                                             .response = {},
                                             .reply = std::move(reply),
                                             .began = request.node.runtime.now(),
                                             .acks = silent ? int16_t{1} : body.acks,
                                             .timeout = silent ? kNoTimeout : std::max(0, body.timeout_ms) * 1ms});
  // Allocate all slots first: the callbacks below refer to them by index.
  p->response.responses.reserve(body.topic_data.size());
  for (const auto& topic : body.topic_data) {
    auto& out = p->response.responses.emplace_back();
    out.partition_responses.reserve(topic.partition_data.size());
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    for (const auto& data : topic.partition_data) out.partition_responses.emplace_back().index = data.index;
  }
  // The services of another node share one connection, and limit what they append like those of this node.
  const size_t bytes = request.from_peer || faults().admit_everything ? 0 : record_bytes(body);
  auto pass = request.node.produce_gate.enter(lane_of(request, body), bytes, request.connection->session.produced,
                                              [&] { return wait_for_turn(p, std::move(body)); });
  if (pass) begin_produce(p, std::move(body), std::move(*pass));
}

}  // namespace weir::broker
