#include "base/schema/json_schema_document.h"

#include <charconv>
#include <filesystem>

#include "base/text/url_text.h"

namespace weir::schema::json_schema {

namespace {

constexpr size_t kAddressBytesMax = 500;  // longer ids are ignored

/// RFC 3986 §5.2, without the fragment.
std::string absolute_address(const std::string& base, std::string_view reference) {
  std::string relative(reference.substr(0, reference.find('#')));
  if (relative.empty()) return base;
  if (relative.find(':') < relative.find('/')) return relative;
  const size_t host = base.find("://");
  const size_t path = host == std::string::npos ? 0 : std::min(base.find('/', host + 3), base.size());
  const std::filesystem::path from = path > 0 && path == base.size() ? "/" : base.substr(path);
  return base.substr(0, path) + (from.parent_path() / relative).lexically_normal().string();
}

std::string fragment_of(std::string_view reference) {
  const size_t mark = reference.find('#');
  return mark == std::string_view::npos ? "" : path_decode(reference.substr(mark + 1));
}

/// RFC 6901.
const JsonTree* follow_pointer(const JsonTree* json, const std::string& pointer) {
  for (size_t i = 0; json && i < pointer.size();) {
    std::string step;
    while (++i < pointer.size() && pointer[i] != '/')
      step += pointer[i] != '~' ? pointer[i] : pointer[++i] == '1' ? '/' : '~';
    size_t index = SIZE_MAX;
    std::from_chars(step.data(), step.data() + step.size(), index);
    json = json->is_array() && index < json->items.size() ? &json->items[index] : json->find(step);
  }
  return json;
}

}  // namespace

Document::Document(JsonTree tree, Imported imports)
    : tree_(std::move(tree)),
      imports_(std::move(imports)),
      modern_(tree_.string_at("$schema").find("/draft/20") != std::string_view::npos),
      id_keyword_(tree_.string_at("$schema").find("draft-04") != std::string_view::npos ? "id" : "$id") {
  index(tree_, &by_address_.emplace("", Referent{this, &tree_}).first->first, false);
  const auto id_of = [](const Document& d) {
    return absolute_address("", d.tree_.string_at(d.id_keyword_).substr(0, kAddressBytesMax));
  };
  for (const auto& [name, document] : imports_)
    for (const std::string& address :
         {absolute_address("", name), absolute_address(id_of(*this), name), id_of(*document)})
      by_address_.emplace(address, Referent{document.get(), &document->tree_});
}

void Document::index(const JsonTree& json, const std::string* base, bool holds_names) {
  const std::string_view id = json.string_at(id_keyword_);
  if (const std::string address = absolute_address(*base, id); !id.empty() && address.size() <= kAddressBytesMax)
    base = &by_address_.emplace(address, Referent{this, &json}).first->first;
  for (const std::string& anchor :
       {fragment_of(id), std::string(json.string_at("$anchor")), std::string(json.string_at("$dynamicAnchor"))})
    if (!anchor.empty()) anchors_.emplace(std::pair(by_address_[*base].json, anchor), &json);
  for (const JsonTree& item : json.items) {
    const std::string_view keyword = holds_names ? std::string_view() : item.name;
    if (keyword.starts_with('$')) bases_[&item] = base;
    if (!item.items.empty() && keyword != "enum" && keyword != "const" && keyword != "default" && keyword != "examples")
      index(item, base, keyword == "properties" || keyword == "definitions" || keyword == "$defs");
  }
}

Document::Referent Document::resolve(const JsonTree& reference) const {
  auto found = by_address_.find(
      absolute_address(bases_.contains(&reference) ? *bases_.at(&reference) : "", reference.text));
  if (found == by_address_.end()) found = by_address_.find(absolute_address("", reference.text));
  if (found == by_address_.end()) return {};
  const auto& [document, json] = found->second;
  const std::string fragment = fragment_of(reference.text);
  if (fragment.empty() || fragment[0] == '/') return {document, follow_pointer(json, fragment)};
  const auto anchor = document->anchors_.find({json, fragment});
  return {document, anchor == document->anchors_.end() ? nullptr : anchor->second};
}

}  // namespace weir::schema::json_schema
