#include "broker/context/name_pattern.h"

#include <re2/re2.h>

#include <fmt/format.h>

namespace weir::broker {
namespace {

Error invalid_pattern(const RE2& pattern) {
  auto shortened = [](const std::string& text) {
    constexpr size_t kShownBytes = 200;
    return text.size() <= kShownBytes ? text : text.substr(0, kShownBytes) + "...";
  };
  return {ErrorCode::invalid_regular_expression, "pattern",
          fmt::format("`{}` is not a valid regular expression: {}.", shortened(pattern.pattern()),
                      shortened(pattern.error()))};
}

Status check_pattern_length(const std::string& text) {
  if (text.size() <= NamePattern::kBytesMax) return {};
  return Error(ErrorCode::invalid_regular_expression, "pattern",
               fmt::format("The regular expression has {} bytes, but at most {} are allowed. Shorten it, or list the "
                           "names instead.",
                           text.size(), NamePattern::kBytesMax));
}

}  // namespace

Status NamePattern::parse(const std::string& text) {
  constexpr size_t kReadBytesMax = 512;
  if (text.size() > kReadBytesMax) return check_pattern_length(text);
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(16 << 10);  // ends the compilation early; the syntax is checked before it
  const RE2 pattern(text, options);
  return pattern.ok() || pattern.error_code() == RE2::ErrorPatternTooLarge ? Status() : invalid_pattern(pattern);
}

/// Belongs to the background thread during a turn, and to the event loop in between.
struct NameSearch::Search {
  std::string text;
  Names names;
  std::unique_ptr<const RE2> pattern{};
  size_t next = 0;
  std::vector<size_t> matches{};

  void advance() {
    // Instructions times bytes. Each takes up to some nanoseconds, and usually far less.
    constexpr size_t kStepsPerTurn = 10'000'000;
    if (!pattern) pattern = std::make_unique<const RE2>(text, RE2::Quiet);
    for (size_t steps = 0; pattern->ok() && next < names->size() && steps < kStepsPerTurn; ++next) {
      const std::string& name = (*names)[next];
      steps += static_cast<size_t>(pattern->ProgramSize()) * (name.size() + 1);
      if (RE2::FullMatch(name, *pattern)) matches.push_back(next);
    }
  }
};

void NameSearch::find(std::string pattern, Names names, Done done, std::function<bool()> abandoned) {
  if (const Status fits = check_pattern_length(pattern); !fits) return done(fits.error());
  if (work_.pending() >= kSearchesMax)
    return done(Error(ErrorCode::coordinator_load_in_progress, "pattern",
                      "Too many regular expressions are being evaluated. Try again."));
  take_turn(std::make_shared<Search>(Search{std::move(pattern), std::move(names)}), std::move(done),
            std::move(abandoned));
}

void NameSearch::take_turn(const std::shared_ptr<Search>& search, Done done, std::function<bool()> abandoned) {
  work_.run([search] { search->advance(); },
            [this, search, done = std::move(done), abandoned = std::move(abandoned)]() mutable {
              if (!search->pattern->ok()) return done(invalid_pattern(*search->pattern));
              if (search->next == search->names->size()) return done(std::move(search->matches));
              if (abandoned && abandoned()) return done(ErrorCode::cancelled);
              take_turn(search, std::move(done), std::move(abandoned));
            });
}

}  // namespace weir::broker
