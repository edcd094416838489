#pragma once

/// The settings for the dead letters of share groups (KIP-1191) that code needs by name.
namespace weir::config {

/// This key is a topic's setting; the others are a group's.
inline constexpr const char* kTakesLettersKey = "errors.deadletterqueue.group.enable";
inline constexpr const char* kLetterTopicKey = "errors.deadletterqueue.topic.name";
inline constexpr const char* kLetterCopyKey = "errors.deadletterqueue.copy.record.enable";
/// Names the user who last set the topic or the copy, as service::owner_field() writes it. It is absent if that user
/// had all rights.
inline constexpr const char* kLetterOwnerKey = "weir.deadletterqueue.owner";

}  // namespace weir::config
