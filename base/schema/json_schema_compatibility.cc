#include <algorithm>
#include <bit>
#include <tuple>

#include "base/schema/json_schema.h"
#include "base/schema/json_schema_choices.h"
#include "base/text/json_text.h"
#include "base/text/shortened.h"

namespace weir::schema::json_schema {

namespace {

/// Whether the reader takes every value that the writer allows. As in Confluent's registry, a default makes up for a
/// required property, and oneOf counts as anyOf.
class NodeComparison {
 public:
  std::vector<std::string> run(const Node& reader, const Node& writer) {
    const Obstacles found = compare(&reader, &writer, 0);
    if (!effort_.failure().empty()) return {"The schemas cannot be compared: " + effort_.failure() + "."};
    std::vector<std::string> out;
    out.reserve(found.size());
    for (const Obstacle& o : found) {
      std::string what = o.what;
      if (const size_t gap = what.find('%'); gap != std::string::npos)
        what.replace(gap, 1, o.types ? types_text(o.types) : json_text(shortened(std::string(o.name), 100)));
      out.push_back("At " + json_text(o.reader->place) + ", the reader " + what + ".");
    }
    return out;
  }

 private:
  struct Obstacle {
    const Node* reader;
    const char* what;  // % stands for one of the next
    std::string_view name{};
    Types types = 0;
  };
  using Obstacles = std::vector<Obstacle>;
  using Question = std::tuple<const Node*, const Node*, Types>;

  static constexpr size_t kReportedMax = 10, kUnindexedChoicesMax = 8;
  static constexpr const char* kStricter = "is stricter than the writer in %";
  static constexpr const char*
      kIncomparable = "changes %, and such a change cannot be compared; undo it, or use the compatibility level NONE";

  static void add(Obstacles& to, const Obstacles& more) {
    for (size_t i = 0; i < more.size() && to.size() < kReportedMax; ++i) to.push_back(more[i]);
  }
  static bool is_choice(const Node& node) { return node.form == Node::Form::any || node.form == Node::Form::one; }

  /// Null stands for any value. Only the writer's values of these `types` count.
  Obstacles compare(const Node* reader, const Node* writer, int depth, Types types = kAnyType) {
    if (!reader || !effort_.spend(10, depth)) return {};
    // A question that comes up inside itself has no obstacles. If that proves wrong, so may what followed from it.
    const auto [answer, is_new] = answers_.try_emplace({reader, writer, types});
    if (!is_new) return answer->second;
    const size_t sure = passed_.size();
    answer->second = combinations(*reader, writer ? *writer : anything_, depth + 1, types);
    if (answer->second.empty())
      passed_.push_back(answer->first);
    else
      for (; passed_.size() > sure; passed_.pop_back()) answers_.erase(passed_.back());
    return answer->second;
  }

  Obstacles combinations(const Node& reader, const Node& writer, int depth, Types types) {
    Obstacles out;
    if ((types &= writer.meant_types) == 0) return out;
    if (is_choice(writer) || writer.parts.size() == 1) {
      for (const Node* part : writer.parts)
        if (out.size() < kReportedMax) add(out, compare(&reader, part, depth, types));
      return out;
    }
    if (reader.form == Node::Form::all) {
      for (const Node* part : reader.parts) add(out, compare(part, &writer, depth, types));
      return out;
    }
    // Long lists mostly keep their order, so the search begins at the part that has fitted last.
    const size_t first = writer.parts.empty() ? 0 : last_choice_[&writer];
    for (size_t i = first; i < first + writer.parts.size() && effort_.failure().empty(); ++i) {
      const Node* part = writer.parts[i % writer.parts.size()];
      Obstacles found = compare(&reader, part, depth, types);
      if (found.empty()) {
        last_choice_[&writer] = i;
        return {};
      }
      if (out.empty() || (part->place == reader.place && part->form == reader.form)) out = std::move(found);
    }
    if (is_choice(reader)) return choices(reader, writer, depth, types);
    return writer.parts.empty() ? keywords(reader, writer, depth, types) : out;
  }

  /// Tries the choices that are most likely to fit, which saves trying all others first.
  bool likely_choice_fits(const Node& reader, const Node& writer, int depth, Types types) {
    const auto fits = [&](size_t i) {
      if (!compare(reader.parts[i % reader.parts.size()], &writer, depth, types).empty()) return false;
      last_choice_[&reader] = i;
      return true;
    };
    const size_t last = last_choice_[&reader];  // long lists mostly keep their order
    return fits(last) || fits(last + 1) || std::ranges::any_of(index_.resembling(reader, writer), fits);
  }

  Obstacles choices(const Node& reader, const Node& writer, int depth, Types types) {
    if (reader.parts.size() > kUnindexedChoicesMax && likely_choice_fits(reader, writer, depth, types)) return {};
    Obstacles out;
    int near_misses = 0;
    const size_t first = last_choice_[&reader];
    for (size_t i = first; i < first + reader.parts.size() && effort_.failure().empty(); ++i) {
      const Node* part = reader.parts[i % reader.parts.size()];
      Obstacles found = compare(part, &writer, depth, types);
      if (found.empty()) {
        last_choice_[&reader] = i;
        return Obstacles();
      }
      if (part->meant_types & types) {
        out = std::move(found);
        ++near_misses;
      }
    }
    if (const Types one = std::bit_floor(types); one != types && compare(&reader, &writer, depth, one).empty())
      return compare(&reader, &writer, depth, types - one);
    return near_misses == 1 ? out
                            : Obstacles{{&reader, "has no choice that takes all of the writer's %", writer.place}};
  }

  Obstacles keywords(const Node& reader, const Node& writer, int depth, Types types) {
    if (reader.types == 0) return {{&reader, "allows no value, but the writer does"}};
    if (types & ~reader.meant_types)
      return {{&reader, "does not take the writer's type %", {}, types & ~reader.meant_types}};
    effort_.spend((reader.values ? reader.values->size() : 0) + reader.required.size() + writer.properties.size() +
                  writer.first_items.size());
    Obstacles out;
    const auto stricter = [&](const char* keyword) { add(out, {{&reader, kStricter, keyword}}); };
    if (reader.values && (!writer.values || !std::ranges::includes(*reader.values, *writer.values))) stricter("enum");
    for (const auto& [bound, limit] : reader.bounds) {
      const auto kept = writer.bounds.find(bound);
      if ((types & bound->of) &&
          (kept == writer.bounds.end() || (number_of(*kept->second) - number_of(*limit)) * (bound->upper ? 1 : -1) > 0))
        stricter(bound->keyword);
    }
    if ((types & kString) && reader.pattern && (!writer.pattern || writer.pattern->text != reader.pattern->text))
      stricter("pattern");
    if ((types & kNumber) && reader.multiple_of &&
        (!writer.multiple_of || !is_multiple(*writer.multiple_of, *reader.multiple_of)))
      stricter("multipleOf");
    if (reader.find("not") && (!writer.find("not") || !compare(writer.find("not"), reader.find("not"), depth).empty()))
      stricter("not");
    add(out, conditions(reader, writer, depth, types));
    if (types & kObject) {
      add(out, objects(reader, writer, depth));
      if (!meets_patterns(reader, writer, depth)) {
        const bool replaced = has_other_pattern(reader, writer) && has_other_pattern(writer, reader);
        add(out, {{&reader, replaced ? kIncomparable : kStricter, "patternProperties"}});
      }
      if (!compare(reader.find("propertyNames"), writer.find("propertyNames"), depth, kString).empty())
        stricter("propertyNames");
    }
    if (!(types & kArray)) return out;
    if (const Node* wanted = reader.find("contains"), *given = writer.find("contains");
        wanted && (!given || !takes(wanted, given, depth)))
      stricter("contains");
    if (reader.unique_items && !writer.unique_items) stricter("uniqueItems");
    for (size_t i = 0; i <= std::max(reader.first_items.size(), writer.first_items.size()); ++i)
      add(out, compare(item(reader, i), item(writer, i), depth));
    return out;
  }

  bool takes(const Node* reader, const Node* writer, int depth) { return compare(reader, writer, depth).empty(); }

  /// The writer meets the reader's `then` or `else` with all its values, or under the same condition.
  Obstacles conditions(const Node& reader, const Node& writer, int depth, Types types) {
    const Node *asked = reader.find("if"), *given = writer.find("if");
    Obstacles out;
    for (const char* branch : {"then", "else"}) {
      if (!asked || compare(reader.find(branch), &writer, depth, types).empty()) continue;
      if (given && (!takes(asked, given, depth) || !takes(given, asked, depth)))
        return {{&reader, kIncomparable, "if"}};
      if (!given || !takes(reader.find(branch), writer.find(branch), depth)) add(out, {{&reader, kStricter, branch}});
    }
    return out;
  }

  bool has_other_pattern(const Node& object, const Node& than) {
    return effort_.spend(object.pattern_properties.size()) &&
           std::ranges::any_of(object.pattern_properties,
                               [&](const auto& entry) { return !than.pattern_properties.contains(entry.first); });
  }

  /// A pattern that both have is compared with itself. One that only one of them has may match any unlisted name.
  bool meets_patterns(const Node& reader, const Node& writer, int depth) {
    std::vector<const Node*> unmatched{other_properties(writer)};
    for (const auto& [pattern, part] : writer.pattern_properties) {
      const Node* same = Node::find(reader.pattern_properties, pattern);
      if (!takes(same ? same : other_properties(reader), part, depth)) return false;
      if (!same) unmatched.push_back(part);
    }
    for (const auto& [pattern, part] : reader.pattern_properties) {
      if (writer.pattern_properties.contains(pattern)) continue;
      if (!effort_.spend(unmatched.size() + writer.properties.size())) return false;
      for (const Node* other : unmatched)
        if (!takes(part, other, depth)) return false;
      for (const auto& [name, listed] : writer.properties)
        if (effort_.matches(pattern, name) && !takes(part, listed, depth)) return false;
    }
    return true;
  }

  static const Node* item(const Node& array, size_t index) {
    if (index < array.first_items.size()) return array.first_items[index];
    return array.find(array.find("items") ? "items" : "unevaluatedItems");
  }
  static const Node* other_properties(const Node& object) {
    return object.find(object.find("additionalProperties") ? "additionalProperties" : "unevaluatedProperties");
  }
  const Node* property(const Node& object, std::string_view name) {
    if (const Node* listed = Node::find(object.properties, name)) return listed;
    for (const auto& [pattern, part] : object.pattern_properties)
      if (effort_.matches(pattern, name) || !effort_.failure().empty()) return part;
    return other_properties(object);
  }

  Obstacles objects(const Node& reader, const Node& writer, int depth) {
    Obstacles out;
    for (const std::string_view name : reader.required) {
      if (writer.required.contains(name)) continue;
      const Node* listed = Node::find(reader.properties, name);
      if (!listed || !listed->default_value)
        add(out, {{&reader, "requires the property %, which has no default and which the writer may leave out", name}});
      else if (surely_violates(*listed, *listed->default_value, effort_))
        add(out, {{&reader, "requires the property %, whose default does not fit it and which the writer may leave out",
                   name}});
    }
    for (const auto& [name, part] : reader.properties) {
      Obstacles found = compare(part, property(writer, name), depth);
      if (!found.empty() && !writer.properties.contains(name))
        found = {{&reader,
                  "adds the property %, for which the writer allows other values; a property can be added only after "
                  "\"additionalProperties\": false",
                  name}};
      add(out, found);
    }
    for (const auto& [name, part] : writer.properties)
      if (!reader.properties.contains(name) && !compare(property(reader, name), part, depth).empty())
        add(out, {{&reader, "neither lists the writer's property % nor takes it as an additional one", name}});
    for (const auto& [name, part] : reader.dependencies)
      add(out, compare(part, Node::find(writer.dependencies, name), depth));
    add(out, compare(other_properties(reader), other_properties(writer), depth));
    return out;
  }

  const Node anything_{};
  Effort effort_{2'000'000};
  std::map<Question, Obstacles> answers_;  // only looked up, like the next
  std::map<const Node*, size_t> last_choice_;
  ChoiceIndex index_;
  std::vector<Question> passed_;
};

}  // namespace

std::vector<std::string> obstacles_to_reading(const Node& reader, const Node& writer) {
  return NodeComparison().run(reader, writer);
}

}  // namespace weir::schema::json_schema
