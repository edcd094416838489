#pragma once
#include "processor/aggregates/function.h"

/// One function in each file of this folder, or a few that share their state.
namespace weir::processor {

extern const AggregateFunction kCountAggregate, kCountLateAggregate, kSumAggregate, kAvgAggregate, kMinAggregate,
    kMaxAggregate, kPercentileAggregate, kApproxPercentileAggregate, kApproxCountDistinctAggregate, kVarPopAggregate,
    kVarSampAggregate, kStddevPopAggregate, kStddevSampAggregate, kFirstValueAggregate, kLastValueAggregate,
    kListAggAggregate, kJsonArrayAggAggregate, kJsonObjectAggAggregate, kArrayAggAggregate, kCollectAggregate,
    kRowNumberAggregate, kRankAggregate, kDenseRankAggregate, kLagAggregate;

}  // namespace weir::processor
