#include "base/schema/protobuf_indexes.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "base/schema/registry_client.h"
#include "base/text/base64.h"
#include "base/text/json_text.h"

namespace weir::schema::protobuf {
namespace {

using testing::HasSubstr;

constexpr const char* kCartOfRelease = R"(syntax = "proto3";

message Cart {
  map<string, string> labels = 1;

  message Added {
    string item = 1;
  }
  message Removed {
    string reason = 1;
  }
}
)";

SchemaPtr parsed(const std::string& text) {
  const Result<SchemaPtr> schema = parse(Kind::protobuf, text);
  if (!schema) throw std::runtime_error(schema.error().detail + "\n" + text);
  return *schema;
}

std::string path_bytes(const std::vector<int>& path) {
  std::string out(1, static_cast<char>(2 * path.size()));
  for (const int index : path) out += static_cast<char>(2 * index);
  return out;
}

/// The name of the message, or the error.
std::string message_at(const Schema& schema, const std::vector<int>& path) {
  const std::string bytes = path_bytes(path);
  std::string_view payload = bytes;
  const Result<const Message*> message = indexes_of(schema)->take(payload);
  return message ? std::string((*message)->name()) : message.error().detail;
}

/// What a client finds that counts all messages of the descriptor.
std::string message_in_descriptor(const Schema& schema, const std::vector<int>& path) {
  std::string bytes;
  decode_base64(schema.formatted("serialized"), bytes);
  pb::FileDescriptorProto file;
  EXPECT_TRUE(file.ParseFromString(bytes));
  const pb::DescriptorProto* message = &file.message_type(path[0]);
  for (size_t i = 1; i < path.size(); ++i) message = &message->nested_type(path[i]);
  return message->name();
}

/// Messages and maps in a random order, in both spellings of maps.
struct RandomNesting {
  struct Place {
    std::string name;
    std::vector<int> with_entries, without_entries;
  };
  struct Texts {
    std::string written_out, with_maps;
  };

  explicit RandomNesting(unsigned seed) : random(seed) {
    const Texts body = message({"M", {0}, {0}});
    texts = {"syntax = 'proto3';" + body.written_out, "syntax = 'proto3';" + body.with_maps};
  }

  Texts message(const Place& place) {
    places.push_back(place);
    Texts out{"message " + place.name + " {", "message " + place.name + " {"};
    const int parts = place.with_entries.size() < 3 ? static_cast<int>(random() % 5) : 0;
    for (int i = 0, messages = 0; i < parts; ++i) {
      if (random() % 2 == 0) {
        out.written_out += fmt::format(
            "repeated F{0}Entry f{0} = {1}; message F{0}Entry {{ option map_entry = true; string key = 1; M value = 2; "
            "}}",
            i, 9 - i);
        out.with_maps += fmt::format("map<string, M> f{} = {};", i, 9 - i);
        continue;
      }
      Place inner = place;
      inner.name += std::to_string(i);
      inner.with_entries.push_back(i);
      inner.without_entries.push_back(messages++);
      const Texts nested = message(inner);
      out.written_out += nested.written_out;
      out.with_maps += nested.with_maps;
    }
    return {out.written_out + "}", out.with_maps + "}"};
  }

  std::mt19937 random;
  std::vector<Place> places;
  Texts texts;
};

SchemaPtr as_stored(const std::string& sent, const Arrival& arrival) {
  const std::string text = texts_to_store(*parsed(sent), arrival).front();
  EXPECT_EQ(texts_to_store(*parsed(text), {.imported = true}).front(), text);
  EXPECT_FALSE(is_unclear(*parsed(text)));
  return parsed(text);
}

TEST(ProtobufIndexes, CountTheDeclarationsAsTheyWereSent) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    const RandomNesting model(seed);
    SCOPED_TRACE(model.texts.with_maps);
    const std::string descriptor = parsed(model.texts.written_out)->formatted("serialized");
    const Arrival by_setting{.normalized = true}, by_client{.normalized = true, .client_normalizes = true};
    for (const SchemaPtr& schema :
         {as_stored(model.texts.written_out, {}), as_stored(model.texts.written_out, by_setting),
          as_stored(descriptor, {}), as_stored(descriptor, by_client)}) {
      for (const auto& place : model.places) {
        EXPECT_EQ(message_at(*schema, place.with_entries), place.name);
        EXPECT_EQ(message_in_descriptor(*schema, place.with_entries), place.name);
        if (place.name != "M") {
          EXPECT_EQ(*schema->from_json("{}", place.name), path_bytes(place.with_entries));
        }
      }
    }
    for (const SchemaPtr& schema : {as_stored(model.texts.with_maps, {}), as_stored(model.texts.with_maps, by_setting),
                                    as_stored(model.texts.written_out, by_client)}) {
      for (const auto& place : model.places) {
        EXPECT_EQ(message_at(*schema, place.without_entries), place.name);
        if (indexes_of(*schema)->certain()) {
          EXPECT_EQ(message_in_descriptor(*schema, place.without_entries), place.name);
        }
        if (place.name != "M") {
          EXPECT_EQ(*schema->from_json("{}", place.name), path_bytes(place.without_entries));
        }
      }
    }
  }
}

TEST(ProtobufIndexes, ATextOfTheFormerReleaseGivesTheRightMessageOrNone) {
  int refused = 0;
  for (unsigned seed = 0; seed < 40; ++seed) {
    const RandomNesting model(seed);
    const std::string text = texts_to_store(*parsed(model.texts.written_out), {.normalized = seed % 2 == 0}).back();
    SCOPED_TRACE(text);
    const SchemaPtr schema = parsed(text);
    EXPECT_EQ(texts_to_store(*schema, {.imported = true}).front(), text);
    for (const auto& place : model.places) {
      for (const std::vector<int>& path : {place.with_entries, place.without_entries}) {
        const std::string named = message_at(*schema, path);
        refused += named != place.name ? 1 : 0;
        if (named != place.name) {
          EXPECT_THAT(named, HasSubstr("release 0.3.0 stored its schema"));
        }
      }
      if (const auto bytes = schema->from_json("{}", place.name)) {
        std::string_view payload = *bytes;
        EXPECT_EQ((*indexes_of(*schema)->take(payload))->name(), place.name);
      }
    }
  }
  EXPECT_GT(refused, 0);
}

TEST(ProtobufIndexes, OnlyAnIndexWithTwoMeaningsIsRefused) {
  const SchemaPtr cart = parsed(kCartOfRelease);
  EXPECT_EQ(message_at(*cart, {0, 0}), "Added");
  EXPECT_THAT(message_at(*cart, {0, 1}), HasSubstr("holds Cart.Added or Cart.Removed"));
  EXPECT_EQ(message_at(*cart, {0, 2}), "Removed");
  EXPECT_THAT(message_at(*cart, {0, 3}), HasSubstr("names no message"));
  EXPECT_THAT(message_at(*parsed(cart->text(false)), {0, 2}), HasSubstr("names no message"));
}

TEST(ProtobufIndexes, AnEntryTypeOfNoMapKeepsItsPlace) {
  const std::string lone = "message E { option map_entry = true; }";
  const SchemaPtr schema = parsed(lone + "message M {" + lone + "message A {} }");
  EXPECT_EQ(message_at(*schema, {1, 1}), "A");
}

TEST(ProtobufIndexes, AnEntryTypeMayHaveTheNameThatJavaGivesIt) {
  const SchemaPtr schema = parsed(
      "syntax = 'proto3'; message M { repeated .M.tagsEntry tags = 1; message tagsEntry { option map_entry = true; "
      "string key = 1; bool value = 2; } }");
  EXPECT_THAT(schema->text(false), HasSubstr("map<string, bool> tags = 1;"));
}

/// A registry that has the cart as schema 1. `to_context` is its reply to a request that names a context.
Transport registry_with_cart(const RegistryReply& to_context) {
  return [&to_context](const RegistryRequest& request) {
    if (request.path == "/config") return RegistryReply{403, R"({"error_code":40301,"message":"denied"})"};
    if (request.query.starts_with("subject=:.")) return to_context;
    return RegistryReply{200, R"({"schemaType":"PROTOBUF","schema":)" + json_text(kCartOfRelease) + "}"};
  };
}

TEST(ProtobufIndexes, OnlyTheTextsOfAnotherProductCountAsTheyDeclare) {
  const auto second_message = [](const RegistryReply& to_context) {
    return message_at(**RegistryClient(registry_with_cart(to_context)).by_id(1), {0, 1});
  };
  EXPECT_EQ(second_message({404, R"({"error_code":40403,"message":"Schema 1 not found"})"}), "Removed");
  EXPECT_EQ(second_message({403, R"({"error_code":40301,"message":"denied"})"}), "Removed");
  EXPECT_EQ(second_message({200, R"({"schema":"x"})"}), "Removed");
  const RegistryReply of_release{
      422,
      R"({"error_code":42208,"message":"Weir's schema registry does not support contexts; see docs/use/schemas.md"})"};
  EXPECT_THAT(second_message(of_release), HasSubstr("holds Cart.Added or Cart.Removed"));
}

TEST(ProtobufIndexes, AnOutageDoesNotDecideHowATextCounts) {
  RegistryReply to_context{503, ""};
  RegistryClient client(registry_with_cart(to_context));
  EXPECT_EQ(client.by_id(1).code(), ErrorCode::connection_failed);
  to_context.status = 404;
  EXPECT_EQ(message_at(**client.by_id(1), {0, 1}), "Removed");
}

}  // namespace
}  // namespace weir::schema::protobuf
