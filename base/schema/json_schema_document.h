#pragma once
#include <map>
#include <memory>
#include <string>

#include "base/schema/json_tree.h"

namespace weir::schema::json_schema {

/// The JSON of a schema, and what its `$ref`s point to. An address is only a name: nothing is ever fetched.
class Document {
 public:
  using Imported = std::map<std::string, std::shared_ptr<const Document>>;
  struct Referent {
    const Document* document = nullptr;
    const JsonTree* json = nullptr;  // null: there is none
  };

  Document(JsonTree tree, Imported imports);
  Document(const Document&) = delete;

  const JsonTree& tree() const { return tree_; }
  /// Whether its draft is 2019-09 or later. Without `$schema` it is 7, as in Confluent's registry.
  bool is_modern() const { return modern_; }
  /// `reference` is a string in tree().
  Referent resolve(const JsonTree& reference) const;

 private:
  void index(const JsonTree& json, const std::string* base, bool holds_names);

  const JsonTree tree_;
  const Imported imports_;
  const bool modern_;
  const char* const id_keyword_;
  std::map<std::string, Referent> by_address_;
  std::map<std::pair<const JsonTree*, std::string>, const JsonTree*> anchors_;  // only looked up, like the next
  std::map<const JsonTree*, const std::string*> bases_;                         // Holds each reference's base address.
};

}  // namespace weir::schema::json_schema
