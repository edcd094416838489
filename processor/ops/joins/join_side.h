#pragma once
#include <string_view>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/batch_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// One input of a join: reads the keys of its rows, and the columns that are kept until they can be joined.
class JoinSide {
 public:
  JoinSide(KeptColumns kept, const std::vector<ExprPtr>& keys, bool outer)
      : keys_(keys), kept_(std::move(kept)), outer_(outer), codec_(kept_.types) {}

  void prepare(const RowBatch& rows, EvalContext& context) {
    keys_.eval(rows, context);
    kept_columns_ = kept_.of(rows);
  }
  /// Of row `i` of the batch. A null in the key equals nothing, so the row is only needed if this side is outer.
  bool has_null(size_t i) const { return keys_.has_null(i); }
  const std::string& key(size_t i) { return keys_.encode(i); }
  const std::vector<const Vector*>& kept() const { return kept_columns_; }

  bool outer() const { return outer_; }                  // rows without a match are given, too
  const GroupKeyCodec& codec() const { return codec_; }  // of the kept columns

 private:
  RowKeys keys_;
  KeptColumns kept_;
  bool outer_;
  GroupKeyCodec codec_;
  std::vector<const Vector*> kept_columns_;  // of the current batch
};

/// The side `port` of a WindowJoinNode or IntervalJoinNode.
template <class Join>
JoinSide make_side(const PlanNode& node, const Join& join, int port) {
  return JoinSide(KeptColumns::of_input(node, join.left_columns, port), join.keys[port], is_outer(join.kind, port));
}

/// Puts the rows of both sides together.
class JoinOutput {
 public:
  JoinOutput(const PlanNode& node, const JoinSide& left, const JoinSide& right)
      : codecs_{left.codec(), right.codec()}, out_(node.types, node.needed) {}
  /// Adds a row with the kept columns of both sides, as their codecs wrote them; one may be null. True if the batch is
  /// full and has to be taken.
  bool add(uint64_t key_hash, const std::string_view* left, const std::string_view* right, int64_t time_ms);
  bool empty() const { return out_.size() == 0; }
  size_t size() const { return out_.size(); }
  RowBatch take() { return out_.take(); }

 private:
  GroupKeyCodec codecs_[2];
  BatchBuilder out_;
};

}  // namespace weir::processor
