#include "processor/aggregates/functions.h"
#include "processor/aggregates/kernel.h"

namespace weir::processor {

namespace {

void update(const AggregateContext&, const AggregateInput& in) {
  auto count = [](uint64_t* s, size_t) { ++s[0]; };
  if (in.argument)
    in.each_value(count);
  else
    in.each_row(count);
}

void merge(const AggregateContext&, uint64_t* into, const uint64_t* from) { into[0] += from[0]; }

void take_back(const AggregateContext&, uint64_t* into, const uint64_t* from) { into[0] -= from[0]; }

void finish(const AggregateContext&, const uint64_t* s, Vector& out, size_t row) {
  set_integer(out, row, static_cast<int64_t>(s[0]));
}

void save(const AggregateContext&, const uint64_t* s, StateWriter& out) { out.count(s[0]); }
void load(const AggregateContext&, uint64_t* s, StateReader& in) { s[0] = in.count(0); }

Status bind(const AggregateArguments& args, AggregateCall& out) {
  out.kernel = &kCountKernel, out.type = kBigint;
  if (!args.values.empty()) out.argument = args.values[0];
  return {};
}

Status bind_late(const AggregateArguments& args, AggregateCall& out) {
  out.counts_late = true;
  return bind(args, out);
}

}  // namespace

constexpr AggregateKernel kCountKernel{
    .words = 1, .update = update, .merge = merge, .finish = finish, .save = save, .load = load, .take_back = take_back};
const AggregateFunction kCountAggregate{.name = "COUNT",
                                        .bind = bind,
                                        .usage = "COUNT(*), COUNT([DISTINCT] x)",
                                        .text = "Number of rows, or of values that are not null"};
const AggregateFunction kCountLateAggregate{.name = "COUNT_LATE",
                                            .arguments_min = 0,
                                            .arguments_max = 0,
                                            .bind = bind_late,
                                            .usage = "COUNT_LATE()",
                                            .text =
                                                "Number of rows that count in this window because [their own had "
                                                "closed](../use/sql.md#counting-late-records). Not in Flink"};

}  // namespace weir::processor
