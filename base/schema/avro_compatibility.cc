// Avro 1.12, "Schema Resolution". Like Java's SchemaCompatibility, this ignores logical types. It is stricter where
// that passes schemas on which readers fail: in defaults, in the choice of a union's branch, and in aliases.
#include <algorithm>
#include <set>

#include "base/schema/avro.h"
#include "base/schema/avro_defaults.h"
#include "base/util/long_step.h"

namespace weir::schema {
namespace {

class AvroComparison {
 public:
  std::vector<std::string> obstacles(const AvroType& reader, const AvroType& writer) {
    std::vector<std::string> out;
    for (const size_t i : compare(reader, writer, {})) out.push_back(sentences_[i]);
    if (!fatal_.empty()) return {fatal_};
    return out;
  }

 private:
  using Kind = AvroType::Kind;
  using Found = std::vector<size_t>;  // in sentences_
  static constexpr size_t kFoundMax = 20, kStepsMax = 2'000'000, kStepsOfPair = 10;

  struct Place {
    const AvroType* record = nullptr;
    const AvroType::Field* field = nullptr;
    int depth = 0;

    std::string text() const { return field ? "The field `" + field->name + "` of " + record->name : "The value"; }
    Place inside() const { return {record, field, depth + 1}; }
  };

  static std::string described(const AvroType& type) {
    return type.is_named() ? std::string(avro_kind_name(type.kind)) + ' ' + type.name : type.name;
  }

  static void merge(Found& all, const Found& more) {
    for (const size_t i : more)
      if (all.size() < kFoundMax && std::find(all.begin(), all.end(), i) == all.end()) all.push_back(i);
  }

  Found obstacle(std::string sentence) {
    steps_ += sentence.size() / 4;
    sentences_.push_back(std::move(sentence));
    return {sentences_.size() - 1};
  }

  bool may_continue(const Place& at) {
    stop_if_overdue();
    if (++steps_ > kStepsMax || at.depth > 4 * kDepthMax) fatal_ = "The schemas are too intricate to compare.";
    return fatal_.empty();
  }

  /// Compares only the kinds and names of the types.
  bool matches(const AvroType& reader, const AvroType& writer) {
    auto is_text = [](const AvroType& t) { return t.kind == Kind::bytes || t.kind == Kind::string; };
    steps_ += 1 + reader.aliases.size() + (reader.name.size() + writer.name.size()) / 64;
    if (reader.kind != writer.kind)
      return (writer.kind >= Kind::int_ && writer.kind < reader.kind && reader.kind <= Kind::double_) ||
             (is_text(reader) && is_text(writer));
    return reader.short_name() == writer.short_name() || has_full_name(reader, writer.name);
  }

  static bool has_full_name(const AvroType& type, const std::string& name) {
    return type.name == name || std::ranges::find(type.aliases, name) != type.aliases.end();
  }

  /// The positions of the branches that may match the writer, so that a long union is not searched for each type.
  std::set<size_t> branches_for(const AvroType& reader, const AvroType& writer) {
    const auto key_of = [](const AvroType& t) { return t.is_named() ? t.short_name() : std::string_view(); };
    const auto [known, is_new] = branches_.try_emplace(&reader);
    std::multimap<std::string_view, size_t>& by_name = known->second;
    for (size_t i = 0; is_new && i < reader.branches.size(); ++i) {
      steps_ += 1 + reader.branches[i]->aliases.size();
      by_name.emplace(key_of(*reader.branches[i]), i);
      for (const std::string& alias : reader.branches[i]->aliases) by_name.emplace(alias, i);
    }
    std::set<size_t> out;
    for (const std::string_view name : {key_of(writer), std::string_view(writer.name)})
      for (auto [at, end] = by_name.equal_range(name); at != end; ++at) out.insert(at->second);
    return out;
  }

  /// Whether two unions have the same branches in the same order, apart from namespaces.
  bool mirrors(const AvroType& reader, const AvroType& writer) {
    return std::ranges::equal(reader.branches, writer.branches, [this](const AvroType* read, const AvroType* written) {
      steps_ += 1 + read->symbols.size();
      return read->kind == written->kind && read->short_name() == written->short_name() &&
             read->symbols == written->symbols;
    });
  }

  Found needs_alias(const AvroType& reader, const AvroType& writer, const std::string& purpose) {
    return obstacle("The reader's " + described(reader) + " needs the alias " + writer.name + ", or Java does not " +
                    purpose + ".");
  }

  /// A reader chooses a branch by its name alone, and prefers the full name. Libraries differ in which of several
  /// equally good branches they take, so all of those must fit.
  Found compare_branches(const AvroType& reader, const AvroType& writer, const Place& at, bool mirrored) {
    std::vector<const AvroType*> exact, similar;
    for (const size_t i : branches_for(reader, writer))
      if (const AvroType* branch = reader.branches[i]; matches(*branch, writer))
        (has_full_name(*branch, writer.name) ? exact : similar).push_back(branch);
    if (exact.empty() && similar.empty())
      return obstacle(at.text() + " may be written as " + described(writer) + ", which the reader's union lacks.");
    Found found;
    if (exact.empty() && !mirrored && (writer.kind == Kind::enum_ || writer.kind == Kind::fixed))
      found = needs_alias(*similar[0], writer, "find it in a union");
    for (const AvroType* branch : exact.empty() ? similar : exact) merge(found, compare(*branch, writer, at));
    return found;
  }

  /// `mirrored`: the writer is a branch of a union that the reader's mirrors.
  Found compare(const AvroType& reader, const AvroType& writer, const Place& at, bool mirrored = false) {
    Found found;
    if (!may_continue(at)) return found;
    if (writer.kind == Kind::union_) {
      const bool alike = mirrors(reader, writer);
      for (const AvroType* branch : writer.branches) merge(found, compare(reader, *branch, at, alike));
      return found;
    }
    if (reader.kind == Kind::union_) return compare_branches(reader, writer, at, mirrored);
    if (!matches(reader, writer))
      return obstacle(at.text() + " may be written as " + described(writer) + ", which cannot be read as " +
                      described(reader) + (reader.kind == writer.kind ? " without an alias." : "."));
    if (reader.element) return compare(*reader.element, *writer.element, at.inside());
    if (!reader.is_named()) return found;
    // A pair that contains itself is compatible unless something else in it is not.
    const auto [pair, is_new] = pairs_.try_emplace({&reader, &writer});
    if (is_new) pair->second = compare_definitions(reader, writer, at.depth);
    return pair->second;
  }

  Found compare_definitions(const AvroType& reader, const AvroType& writer, int depth) {
    steps_ += kStepsOfPair + writer.symbols.size();
    if (reader.size != writer.size)
      return obstacle("The " + described(reader) + " is written with " + std::to_string(writer.size) +
                      " bytes and read with " + std::to_string(reader.size) + ".");
    Found found;
    if (reader.declaration->string_at("default").empty()) {
      for (const std::string& symbol : writer.symbols)
        if (found.size() < kFoundMax && !reader.position(symbol))
          merge(found,
                obstacle("The reader's " + described(reader) + " lacks the symbol " + symbol + " and has no default."));
    }
    std::map<size_t, std::vector<Place>> takers;  // by the position of the writer's field
    for (const AvroType::Field& field : reader.fields) {
      const Place at{&reader, &field, depth + 1};
      if (!may_continue(at)) break;
      std::optional<size_t> written = writer.position(field.name);
      steps_ += field.aliases.size();
      for (const std::string& alias : field.aliases) {
        if (!writer.position(alias)) continue;
        if (written) fatal_ = at.text() + " matches several of the writer's fields through its aliases.";
        written = writer.position(alias);
        if (!has_full_name(reader, writer.name))
          merge(found, needs_alias(reader, writer, "use the alias of its field `" + field.name + "`"));
      }
      if (written) takers[*written].push_back(at);
      merge(found, written ? compare(*field.type, *writer.fields[*written].type, at)
                           : require_default(at, "the writer's schema lacks it"));
    }
    // A value fills only one field, and libraries differ in which.
    for (const auto& [written, places] : takers) {
      if (places.size() == 1) continue;
      for (const Place& at : places)
        merge(found, require_default(at, "an alias lets another field take the writer's value"));
    }
    return found;
  }

  Found require_default(const Place& at, const std::string& because) {
    if (defaults_.fits(*at.field)) return {};
    if (!at.field->default_value) return obstacle(at.text() + " has no default, and " + because + ".");
    const char* what = at.field->type->kind == Kind::union_ ? "the first branch of its union" : "its type";
    return obstacle(at.text() + " has a default that does not fit " + what + ", and " + because + ".");
  }

  std::map<std::pair<const AvroType*, const AvroType*>, Found> pairs_;  // only looked up, like the next
  std::map<const AvroType*, std::multimap<std::string_view, size_t>> branches_;
  std::vector<std::string> sentences_;
  AvroDefaults defaults_{AvroDefaults::Rule::value};
  std::string fatal_;  // an obstacle that ends the comparison
  size_t steps_ = 0;
};

}  // namespace

std::vector<std::string> AvroSchema::obstacles_to_reading(const Schema& writer) const {
  return AvroComparison().obstacles(root(), avro_root(writer));
}

}  // namespace weir::schema
