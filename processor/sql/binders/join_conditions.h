#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "processor/sql/binders/relation.h"

namespace weir::processor {

/// The same expression with the column numbers from `from` on moved.
ExprPtr shifted(const ExprPtr& e, int by, int from = 0);
/// The value if the condition holds, otherwise NULL.
ExprPtr null_unless(const ExprPtr& condition, const ExprPtr& value);
/// 0 or 1 if the expression reads only columns of the left or the right input, otherwise -1.
int side_of(const Expr& e, int left_columns);
/// The columns of both sides, first those on the left, as they come out of a join. Numbers those of the sides alike.
Relation side_by_side(Relation& left, Relation& right, std::vector<Type>& types, const Catalog& catalog);
/// The same without what a join on windows or times looks for.
Relation without_roles(Relation r);
/// Applies the conditions of WHERE that concern one side alone before the join, so that it keeps fewer rows.
void push_down(const ast::Expr& where, Relation& side, const Relation& other);

/// The columns that USING or NATURAL JOIN compares, by their index in `left` and in `right`.
using CommonColumns = std::vector<std::pair<size_t, size_t>>;
/// Errors: a side lacks a column of USING or has it twice, or the two cannot be compared.
Result<CommonColumns> common_columns(const ast::Join& join, const Relation& left, const Relation& right);
/// `a = b`, for values that can be compared.
ExprPtr equality(ExprPtr a, ExprPtr b, Dialect dialect);
/// Puts one column for each pair of common ones before all columns of a join, of which `left_size` are those on the
/// left. The two that it stands for are only found with the names of their tables.
void merge_common_columns(ast::JoinKind kind, const CommonColumns& common, size_t left_size, Relation& joined);

/// Finds in the conditions of a join what its operator can use.
class JoinConditions {
 public:
  /// `both` has the columns of the left input, then those of the right one, whose node gives `left_columns`.
  /// `zoned`: the session's time zone is not UTC, so that a cast between TIMESTAMP and TIMESTAMP_LTZ moves a time.
  JoinConditions(const Relation& both, size_t left_columns, bool zoned = false);

  std::vector<ExprPtr> keys[2];
  WindowColumns window[2];
  ExprPtr time[2];
  std::optional<int64_t> lower_ms, upper_ms;  // of left time - right time

  /// Takes the parts that it can use, and returns the rest; null if nothing is left.
  ExprPtr take(const ExprPtr& condition);
  bool same_window() const { return starts_ && ends_; }
  /// Whether the conditions bound the distance between the event times on both sides.
  bool close_in_time() const { return lower_ms && upper_ms; }
  /// An operator compares either windows or times. Makes keys of the windows' ends if it compares times; otherwise
  /// returns the conditions on times, which have to be tested besides. Null if there are none.
  ExprPtr give_up_unused();

 private:
  /// An event time plus a constant.
  struct Moment {
    int side = -1;
    ExprPtr column;
    int64_t plus_ms = 0;
  };
  Relation::Role role_of(const Expr& e) const;
  bool take_equality(const Expr& condition);
  Moment moment_of(const ExprPtr& e) const;
  bool take_times(const ExprPtr& condition);

  std::map<int, Relation::Role> roles_;  // by column of the join
  int left_columns_;
  bool zoned_;
  Dialect dialect_;
  bool starts_ = false, ends_ = false;
  ExprPtr on_times_;  // all that take_times() has taken
};

}  // namespace weir::processor
