#include "tools/services/mirror/tasks/source_producers.h"

#include <algorithm>

#include "base/wire/messages/list_transactions.h"
#include "tools/admin/manage/survey.h"

namespace weir::mirror {

ProducerId highest_transactional_producer(client::Client& source) {
  ProducerId highest = kNoProducerId;
  manage::Survey survey(source);
  const auto nodes = survey.nodes();
  if (!nodes) return highest;
  for (const BrokerId node : *nodes) {
    const auto listed = survey.ask<wire::ListTransactionsRequest, wire::ListTransactionsResponse>(node, {});
    if (!listed) continue;  // Kafka has this request since 3.0
    for (const auto& txn : listed->transaction_states) highest = std::max(highest, txn.producer_id);
  }
  return highest;
}

}  // namespace weir::mirror
