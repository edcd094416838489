#include <set>

#include "base/cluster/copy_mark.h"
#include "base/util/gather.h"
#include "broker/api/handlers.h"
#include "broker/api/listing.h"
#include "broker/context/topic_creator.h"
#include "broker/coordinators/offsets/offset_requests.h"
#include "broker/coordinators/txn/txn_coordinator.h"
#include "broker/coordinators/txn/txn_participant.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

/// KIP-588: older versions of the coordinator's APIs do not have PRODUCER_FENCED.
int16_t fenced_as(int16_t error, bool understood) {
  return error == error_number(ErrorCode::producer_fenced) && !understood
             ? error_number(ErrorCode::invalid_producer_epoch)
             : error;
}

/// Translates the error of a response whose API has PRODUCER_FENCED from `since` on.
template <class Response>
Reply<Response> with_known_errors(const ApiRequest& request, int16_t since, Reply<Response> reply) {
  return [understood = request.version() >= since, reply = std::move(reply)](Response response) {
    response.error_code = fenced_as(response.error_code, understood);
    reply(std::move(response));
  };
}

}  // namespace

WEIR_API(InitProducerId, init_producer_id) {
  if ((body.producer_id == -1) != (body.producer_epoch == -1))
    return reply({.error_code = wire_code(ErrorCode::invalid_request), .producer_epoch = -1});
  if (body.transactional_id) {
    return with_topic(request, kTransactionsTopic,
                      [request, body, reply = with_known_errors(request, 4, std::move(reply))] {
                        request.node.transactions.init(body, reply);
                      });
  }
  // Without a transactional id nothing proves that the client owns the producer id and epoch in its request, so they
  // are ignored and it gets a new id.
  request.node.producer_ids.next([reply = std::move(reply)](Result<ProducerId> id) {
    wire::InitProducerIdResponse r;
    r.error_code = wire_code(id.code() == ErrorCode::request_timed_out ? ErrorCode::coordinator_not_available
                                                                       : id.code());
    r.producer_id = id ? *id : -1;
    r.producer_epoch = id ? 0 : -1;
    reply(std::move(r));
  });
}

WEIR_API(AddPartitionsToTxn, add_partitions_to_txn) {
  if (request.version() < 4) {
    const TxnCoordinator::Addition addition{body.v3_and_below_transactional_id, body.v3_and_below_producer_id,
                                            body.v3_and_below_producer_epoch, false, body.v3_and_below_topics};
    return request.node.transactions.add(
        addition, 0, [version = request.version(), reply = std::move(reply)](TxnCoordinator::Added result) {
          for (auto& topic : result.topic_results)
            for (auto& p : topic.results_by_partition)
              p.partition_error_code = fenced_as(p.partition_error_code, version >= 2);
          reply({.results_by_topic_v3_and_below = std::move(result.topic_results)});
        });
  }
  // Later versions come from the leaders of partitions. Each entry holds a copy of its transaction until it is
  // answered.
  std::set<std::string_view> ids;
  for (const auto& addition : body.transactions)
    if (!ids.insert(addition.transactional_id).second)
      return reply({.error_code = wire_code(ErrorCode::invalid_request)});
  const Gather response(std::move(reply));
  response->results_by_transaction.resize(body.transactions.size());
  for (size_t i = 0; i < body.transactions.size(); ++i) {
    request.node.transactions.add(body.transactions[i], kTxnVersion2,
                                  [i, part = response.part()](TxnCoordinator::Added result) {
                                    part->results_by_transaction[i] = std::move(result);
                                    part.done();
                                  });
  }
  response.seal();
}

WEIR_API(AddOffsetsToTxn, add_offsets_to_txn) {
  request.node.topics.ensure(kOffsetsTopic, [request, body, reply = with_known_errors(request, 2, std::move(reply))](
                                                ErrorCode) { request.node.transactions.add_offsets(body, reply); });
}

WEIR_API(EndTxn, end_txn) {
  request.node.transactions.end(body, request.version() >= 5 ? kTxnVersion2 : 0,
                                with_known_errors(request, 2, std::move(reply)));
}

WEIR_API(TxnOffsetCommit, txn_offset_commit) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    commit_offsets(request.node.groups, body, request.version(), reply);
  });
}

WEIR_API(WriteTxnMarkers, write_txn_markers) {
  request.node.txn_participant.write_markers(
      body, [request, reply = std::move(reply)](wire::WriteTxnMarkersResponse response) {
        // A copy ignores markers. A coordinator may take that for success, but an administrator has to know.
        for (auto& marker : response.markers) {
          for (auto& topic : marker.topics)
            if (request.header.client_id != replication::kPeerClientId &&
                is_inbound_copy(request.image().copy_mark(topic.name)))
              for (auto& p : topic.partitions) p.error_code = wire_code(ErrorCode::policy_violation);
        }
        reply(std::move(response));
      });
}
WEIR_API(DescribeTransactions, describe_transactions) { request.node.transactions.describe(body, std::move(reply)); }
WEIR_API(ListTransactions, list_transactions) {
  request.node.transactions.list(
      body, [connection = request.connection] { return connection->client_left(); }, std::move(reply));
}

WEIR_API(DescribeProducers, describe_producers) {
  const size_t count = body.topics.size();
  auto add = [request, topics = std::move(body.topics), seen = std::set<TopicPartition>()](
                 size_t i, wire::DescribeProducersResponse& response) mutable {
    const auto& topic = topics[i];
    auto& partitions = response.topics.emplace_back(wire::DescribeProducersResponse::TopicResponse{topic.name, {}})
                           .partitions;
    for (PartitionId index : topic.partition_indexes) {
      const TopicPartition tp{topic.name, index};
      if (!seen.insert(tp).second) continue;
      auto& out = partitions.emplace_back();
      out.partition_index = index;
      replication::Partition* partition = request.node.replicas.find(tp);  // a follower answers, too
      if (!partition) {
        out.error_code = wire_code(request.image().partition(tp) ? ErrorCode::not_leader_or_follower
                                                                 : ErrorCode::unknown_topic_or_partition);
        continue;
      }
      for (const log::ProducerInfo& p : partition->log().active_producers())
        out.active_producers.push_back({p.id, p.epoch, p.last_sequence, p.last_timestamp, p.coordinator_epoch,
                                        p.txn_first_offset.value_or(kNoOffset)});
    }
    return partitions.size();
  };
  respond_in_slices(request, count, std::move(reply), std::move(add));
}

}  // namespace weir::broker
