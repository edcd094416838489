#include "processor/monitor/promql/operations.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <unordered_map>

namespace weir::processor::promql {

namespace {

struct Outcome {
  double value;
  bool holds;  // of a comparison
};

Outcome apply(Operator op, double a, double b) {
  switch (op) {
    case Operator::add:
      return {a + b, true};
    case Operator::subtract:
      return {a - b, true};
    case Operator::multiply:
      return {a * b, true};
    case Operator::divide:
      return {a / b, true};
    case Operator::modulo:
      return {std::fmod(a, b), true};
    case Operator::power:
      return {std::pow(a, b), true};
    case Operator::atan2:
      return {std::atan2(a, b), true};
    case Operator::equal:
      return {a, a == b};
    case Operator::not_equal:
      return {a, a != b};
    case Operator::greater:
      return {a, a > b};
    case Operator::less:
      return {a, a < b};
    case Operator::greater_equal:
      return {a, a >= b};
    case Operator::less_equal:
      return {a, a <= b};
    default:
      return {a, true};  // set operations do not come here
  }
}

/// The value of `a op b`: kAbsent for a comparison that does not hold, unless `bool` makes it 0 or 1.
double value_of(const Operation& o, double a, double b) {
  Outcome outcome = apply(o.op, a, b);
  if (o.returns_bool) return outcome.holds ? 1 : 0;
  return outcome.holds ? outcome.value : kAbsent;
}

/// Comparisons filter, so they keep the metric's name.
bool drops_name(const Operation& o) { return o.returns_bool || !is_comparison(o.op); }

Result<Rows> with_scalar(const Operation& o, Rows vector, const std::vector<double>& scalar, bool scalar_is_left) {
  for (Row& row : vector) {
    if (drops_name(o)) remove_name(row.labels);
    for (size_t i = 0; i < row.values.size(); ++i) {
      double& v = row.values[i];
      if (is_absent(v)) continue;
      double result = scalar_is_left ? value_of(o, scalar[i], v) : value_of(o, v, scalar[i]);
      // A comparison that holds gives the value of the series, wherever it stands.
      bool filters = is_comparison(o.op) && !o.returns_bool && !is_absent(result);
      if (!filters) v = result;
    }
  }
  TRY(merge_equal(vector));
  return vector;
}

/// The labels by which series of the two sides find each other.
Labels matched_labels(const Matching& m, Labels labels) {
  if (m.on) {
    keep_labels(labels, m.labels);
  } else {
    remove_labels(labels, m.labels);
    remove_name(labels);
  }
  return labels;
}

/// Numbers the sets of matched labels that occur.
class MatchGroups {
 public:
  explicit MatchGroups(const Matching& m) : matching_(m) {}

  std::vector<size_t> of(const Rows& rows) {
    std::vector<size_t> groups;
    for (const Row& row : rows) groups.push_back(of(matched_labels(matching_, row.labels)));
    return groups;
  }
  size_t count() const { return labels_.size(); }
  const Labels& labels(size_t group) const { return labels_[group]; }

 private:
  size_t of(Labels labels) {
    uint64_t hash = hash_labels(labels);
    auto [from, to] = places_.equal_range(hash);
    for (auto place = from; place != to; ++place)
      if (labels_[place->second] == labels) return place->second;
    places_.emplace(hash, labels_.size());
    labels_.push_back(std::move(labels));
    return labels_.size() - 1;
  }

  const Matching& matching_;
  std::vector<Labels> labels_;
  std::unordered_multimap<uint64_t, size_t> places_;
};

/// Which groups have a value at which step.
class Presence {
 public:
  Presence(size_t groups, size_t steps) : steps_(steps), present_(groups * steps) {}
  void add(size_t group, const Row& row) {
    for (size_t i = 0; i < steps_; ++i)
      if (!is_absent(row.values[i])) present_[group * steps_ + i] = true;
  }
  bool at(size_t group, size_t step) const { return present_[group * steps_ + step]; }

 private:
  size_t steps_;
  std::vector<bool> present_;
};

Result<Rows> set_operation(const Operation& o, Rows left, Rows right, const Steps& steps) {
  MatchGroups groups(o.matching);
  std::vector<size_t> of_left = groups.of(left), of_right = groups.of(right);
  // `or` keeps the left side and adds what it lacks; the others choose from the left side.
  bool is_or = o.op == Operator::or_;
  Rows &chosen = is_or ? right : left, &deciding = is_or ? left : right;
  std::vector<size_t>&of_chosen = is_or ? of_right : of_left, &of_deciding = is_or ? of_left : of_right;
  Presence presence(groups.count(), steps.count);
  for (size_t r = 0; r < deciding.size(); ++r) presence.add(of_deciding[r], deciding[r]);
  for (size_t r = 0; r < chosen.size(); ++r)
    for (size_t i = 0; i < steps.count; ++i)
      if (presence.at(of_chosen[r], i) != (o.op == Operator::and_)) chosen[r].values[i] = kAbsent;
  if (is_or) left.insert(left.end(), std::make_move_iterator(right.begin()), std::make_move_iterator(right.end()));
  TRY(merge_equal(left));
  return left;
}

/// An arithmetic operation or comparison of two vectors. Each series of the `many` side meets at most one of the `one`
/// side at a step; without group_left or group_right, the reverse holds, too.
class Pairing {
 public:
  Pairing(const Operation& o, const Rows& left, const Rows& right, const Steps& steps)
      : o_(o),
        swapped_(o.matching.group == Matching::Group::right),
        many_(swapped_ ? right : left),
        one_(swapped_ ? left : right),
        steps_(steps),
        groups_(o.matching),
        of_many_(groups_.of(many_)),
        of_one_(groups_.of(one_)) {}

  Result<Rows> run(const CountRow& count_row) {
    std::vector<std::vector<size_t>> ones(groups_.count());
    for (size_t r = 0; r < one_.size(); ++r) ones[of_one_[r]].push_back(r);
    Presence any_many(1, steps_.count);
    for (const Row& row : many_) any_many.add(0, row);
    for (const std::vector<size_t>& same : ones) TRY(check_one_side(same, any_many));

    // Two pairs may not give the same series at a step, even if a comparison holds for only one of them.
    const bool grouped = o_.matching.group != Matching::Group::none;
    std::vector<size_t> many_count(groups_.count());
    for (size_t group : of_many_) ++many_count[group];
    std::map<std::pair<size_t, Labels>, std::vector<bool>> paired;
    Rows results;
    for (size_t m = 0; m < many_.size(); ++m) {
      const size_t group = of_many_[m];
      for (size_t r : ones[group]) {
        Row row = combine(many_[m], one_[r]);
        const bool kept = !std::all_of(row.values.begin(), row.values.end(), is_absent);
        // Series that follow one another make a row meet several of the other side.
        TRY(count_row(kept ? memory_bytes(row.labels) : 0, kept && r != ones[group][0] ? steps_.count : 0));
        // For other operators, merge_equal() finds those that are grouped.
        const bool may_repeat = many_count[group] > 1 && (!grouped || !drops_name(o_));
        std::vector<bool>* at = nullptr;
        for (size_t i = 0; may_repeat && i < steps_.count; ++i) {
          if (is_absent(many_[m].values[i]) || is_absent(one_[r].values[i])) continue;
          if (!at) at = &paired.try_emplace({group, grouped ? row.labels : Labels()}, steps_.count).first->second;
          if ((*at)[i]) return several(many_, "group_left", group);
          (*at)[i] = true;
        }
        if (kept) results.push_back(std::move(row));
      }
    }
    TRY(merge_equal(results));
    return results;
  }

 private:
  /// Errors if two of the rows have a value at the same step. At steps without any series on the other side, nothing
  /// is compared.
  Status check_one_side(const std::vector<size_t>& rows, const Presence& any_many) const {
    if (rows.size() < 2) return {};
    for (size_t i = 0; i < steps_.count; ++i) {
      auto present = [&](const Row& row) { return !is_absent(row.values[i]); };
      auto count = std::count_if(rows.begin(), rows.end(), [&](size_t r) { return present(one_[r]); });
      if (count > 1 && any_many.at(0, i))
        return several(one_, swapped_ ? "group_left" : "group_right", of_one_[rows[0]]);
    }
    return {};
  }

  Error several(const Rows& side, const char* remedy, size_t group) const {
    bool left = (&side == &many_) != swapped_;
    return Error(ErrorCode::invalid_request, "promql",
                 "several series on the " + std::string(left ? "left" : "right") + " side of `" +
                     std::string(operator_text(o_.op)) + "` match " + labels_text(groups_.labels(group)) +
                     "; aggregate them, match on more labels" +
                     (o_.matching.group == Matching::Group::none ? std::string(", or allow it with ") + remedy : ""));
  }

  Row combine(const Row& many, const Row& one) const {
    Row row{many.labels, std::vector<double>(steps_.count, kAbsent)};
    const Matching& m = o_.matching;
    if (drops_name(o_)) remove_name(row.labels);
    if (m.group == Matching::Group::none) {
      if (m.on)
        keep_labels(row.labels, m.labels);
      else
        remove_labels(row.labels, m.labels);
    }
    for (const std::string& label : m.include) set_label(row.labels, label, label_value(one.labels, label));
    if (o_.returns_bool) remove_name(row.labels);
    for (size_t i = 0; i < steps_.count; ++i) {
      double a = many.values[i], b = one.values[i];
      if (!is_absent(a) && !is_absent(b)) row.values[i] = swapped_ ? value_of(o_, b, a) : value_of(o_, a, b);
    }
    return row;
  }

  const Operation& o_;
  bool swapped_;
  const Rows &many_, &one_;
  const Steps& steps_;
  MatchGroups groups_;
  std::vector<size_t> of_many_, of_one_;
};

}  // namespace

Result<Rows> operate(const Operation& o, Rows left, Rows right, const Steps& steps, const CountRow& count_row) {
  bool left_scalar = o.left->type == Type::scalar, right_scalar = o.right->type == Type::scalar;
  if (left_scalar && right_scalar) {
    for (size_t i = 0; i < steps.count; ++i) left[0].values[i] = value_of(o, left[0].values[i], right[0].values[i]);
    return left;
  }
  if (right_scalar) return with_scalar(o, std::move(left), right[0].values, false);
  if (left_scalar) return with_scalar(o, std::move(right), left[0].values, true);
  if (is_set_operation(o.op)) return set_operation(o, std::move(left), std::move(right), steps);
  return Pairing(o, left, right, steps).run(count_row);
}

}  // namespace weir::processor::promql
