#include "processor/expr/text.h"

#include <algorithm>

#include "base/text/characters.h"
#include "processor/functions/each_row.h"
#include "processor/functions/like.h"
#include "processor/functions/registry.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

/// `from` counts characters from 1. A negative `from` counts from the end, and the result is empty if it lies before
/// the start (as in Flink).
std::optional<Text> substring(Text s, int64_t from, std::optional<int64_t> most) {
  int64_t length = most.value_or(INT32_MAX);
  if (length < 0) return std::nullopt;
  int64_t n = character_count(s);
  int64_t begin = from > 0 ? from - 1 : from < 0 ? n + from : 0;
  if (begin < 0 || begin >= n) return Text{};
  int64_t end = length > n - begin ? n : begin + length;
  size_t b = byte_of_character(s, begin);
  return s.substr(b, byte_of_character(s.substr(b), end - begin));
}

Text left(Text s, int64_t n) { return s.substr(0, byte_of_character(s, n)); }
Text right(Text s, int64_t n) {
  if (n <= 0) return {};
  return s.substr(byte_of_character(s, character_count(s) - n));
}

bool begins_with_cased_letter(Text s) {
  const uint32_t character = s.empty() ? 0 : take_character(s);
  return upper_case(character) != lower_case(character);
}

/// Whether a letter between the two texts is the last of a word, and not its only one.
bool ends_word(Text before, Text after) {
  size_t last = before.size();
  while (last > 0 && is_continuation(before[--last])) {
  }
  return begins_with_cased_letter(before.substr(last)) && !begins_with_cased_letter(after);
}

template <bool kUpper>
Text change_case(Row& row, Text s) {
  std::string& out = row.buffer();
  while (!s.empty()) {
    char c = s[0];
    if (static_cast<unsigned char>(c) >= 0x80) {
      uint32_t character = take_character(s);
      if (kUpper && character == 0xDF)
        out += "SS";  // ß has no capital letter in Java
      else if (!kUpper && character == U'İ')
        out += "i\u0307";
      else if (!kUpper && character == U'Σ' && ends_word(out, s))
        out += "ς";
      else
        append_utf8(out, kUpper ? upper_case(character) : lower_case(character));
      continue;
    }
    if (kUpper && c >= 'a' && c <= 'z') c = static_cast<char>(c - 32);
    if (!kUpper && c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
    out += c;
    s.remove_prefix(1);
  }
  return row.keep(out);
}

/// A word is a run of ASCII letters and digits.
Text initcap(Row& row, Text s) {
  std::string& out = row.buffer();
  bool start = true;
  for (char c : s) {
    bool lower = c >= 'a' && c <= 'z', upper = c >= 'A' && c <= 'Z', digit = c >= '0' && c <= '9';
    if (start && lower) c = static_cast<char>(c - 32);
    if (!start && upper) c = static_cast<char>(c + 32);
    start = !lower && !upper && !digit;
    out += c;
  }
  return row.keep(out);
}

/// Removes characters of the set `what` from one or both ends.
template <bool kFront, bool kBack>
Text trim(Text s, std::optional<Text> characters) {
  Text what = characters.value_or(" ");
  auto in_set = [&](Text character) { return find_text(what, character) != Text::npos; };
  while (kFront && !s.empty()) {
    size_t n = byte_of_character(s, 1);
    if (!in_set(s.substr(0, n))) break;
    s.remove_prefix(n);
  }
  while (kBack && !s.empty()) {
    size_t n = 1;
    while (n < s.size() && is_continuation(s[s.size() - n])) ++n;
    if (!in_set(s.substr(s.size() - n))) break;
    s.remove_suffix(n);
  }
  return s;
}

Text around_characters(Row& row, Text s, Text by);

Text replace(Row& row, Text s, Text what, Text by) {
  if (what.empty()) return around_characters(row, s, by);
  std::string& out = row.buffer();
  for (size_t at = 0;;) {
    size_t hit = find_text(s, what, at);
    if (hit == Text::npos) {
      out += s.substr(at);
      return row.keep(out);
    }
    out += s.substr(at, hit - at);
    append_repeated(out, by);
    at = hit + what.size();
  }
}

void concat(FunctionCall& c) {
  std::string buffer;
  c.rows.each([&](size_t i) {
    stop_if_overdue();
    buffer.clear();
    c.out.null[i] = 0;
    for (const Vector* v : c.in) {
      if (v->null[i]) return void(c.out.null[i] = 1);
      buffer += v->strings[i];
    }
    c.out.strings[i] = c.context.arena.copy(buffer);
  });
}

void concat_with_separator(FunctionCall& c) {
  std::string buffer;
  c.rows.each([&](size_t i) {
    stop_if_overdue();
    buffer.clear();
    c.out.null[i] = c.in[0]->null[i];
    if (c.out.null[i]) return;
    bool first = true;
    for (size_t k = 1; k < c.in.size(); ++k) {
      if (c.in[k]->null[i]) continue;
      if (!first) buffer += c.in[0]->strings[i];
      buffer += c.in[k]->strings[i];
      first = false;
    }
    c.out.strings[i] = c.context.arena.copy(buffer);
  });
}

/// A longer text fails the job: a length may come from a record.
constexpr size_t kTextBytesMax = 16 << 20;
bool fits(Row& row, size_t bytes) {
  if (bytes <= kTextBytesMax) return true;
  row.fail("a text of more than 16 MB");
  return false;
}

Text repeat(Row& row, Text s, int64_t times) {
  if (times <= 0 || s.empty() || !fits(row, s.size() * static_cast<size_t>(times))) return {};
  std::string& out = row.buffer();
  for (; times > 0; --times) out += s;
  return row.keep(out);
}

/// What REPLACE makes of an empty text, which occurs before and after each character.
Text around_characters(Row& row, Text s, Text by) {
  if (!fits(row, s.size() + static_cast<size_t>(character_count(s) + 1) * by.size())) return {};
  std::string& out = row.buffer();
  for (size_t n = 0; !s.empty(); s.remove_prefix(n)) {
    n = byte_of_character(s, 1);
    out.append(by).append(s.substr(0, n));
  }
  return row.keep(out += by);
}

template <bool kLeft>
std::optional<Text> pad(Row& row, Text s, int64_t length, Text by) {
  if (length < 0 || by.empty()) return std::nullopt;
  int64_t missing = length - character_count(s);
  if (missing <= 0) return left(s, length);
  if (!fits(row, static_cast<size_t>(missing) * by.size() + s.size())) return Text{};
  std::string& out = row.buffer();
  if (!kLeft) out = s;
  int64_t whole = character_count(by);
  for (; missing >= whole; missing -= whole) out += by;
  out += left(by, missing);
  if (kLeft) out += s;
  return row.keep(out);
}

Text reverse(Row& row, Text s) {
  std::string& out = row.buffer();
  for (size_t end = s.size(); end > 0;) {
    size_t begin = end - 1;
    while (begin > 0 && is_continuation(s[begin])) --begin;
    out += s.substr(begin, end - begin);
    end = begin;
  }
  return row.keep(out);
}

/// The position of `what`, from character `from` on, counted from 1; 0 if it is not there. An empty text is at 1.
int64_t locate(Text what, Text s, std::optional<int64_t> from) {
  if (what.empty()) return 1;
  size_t begin = byte_of_character(s, from.value_or(1) - 1), hit = find_text(s, what, begin);
  return hit == Text::npos ? 0 : character_count(s.substr(0, hit)) + 1;
}

/// The same for the `nth` occurrence. A negative `start` searches backwards from that character, counted from the end.
int64_t instr(Row& row, Text s, Text what, std::optional<int64_t> start, std::optional<int64_t> nth) {
  int64_t from = start.value_or(1), open = nth.value_or(1);
  if (open <= 0) return row.fail("INSTR needs a positive number of the occurrence"), 0;
  if (from == 0) return 0;
  if (from > 0) {
    if (what.empty()) return 1;
    for (size_t begin = byte_of_character(s, from - 1);;) {
      size_t hit = find_text(s, what, begin);
      if (hit == Text::npos) return 0;
      if (--open == 0) return character_count(s.substr(0, hit)) + 1;
      begin = hit + byte_of_character(s.substr(hit), 1);
    }
  }
  int64_t n = character_count(s), at = n + from - character_count(what) + 2;
  if (what.empty()) return n + 1;
  if (at < 1) return 0;
  for (size_t begin = byte_of_character(s, at - 1);; --at) {
    stop_if_overdue();
    if (s.substr(begin, what.size()) == what && --open == 0) return at;
    if (at == 1) return 0;
    do --begin;
    while (is_continuation(s[begin]));
  }
}

/// The part number `index` (from 0) between separators. An empty text has no parts; an empty separator is white space.
std::optional<Text> split_index(Text s, Text separator, int64_t index) {
  if (index < 0 || s.empty()) return std::nullopt;
  size_t width = separator.empty() ? 1 : separator.size();
  auto next = [&](size_t from) {
    return separator.empty() ? s.find_first_of(" \t\n\v\f\r\x1c\x1d\x1e\x1f", from) : find_text(s, separator, from);
  };
  for (size_t at = 0;; --index) {
    size_t hit = next(at);
    if (index == 0) return s.substr(at, hit == Text::npos ? hit : hit - at);
    if (hit == Text::npos) return std::nullopt;
    at = hit + width;
  }
}

std::optional<Text> split_index_at_code(Text s, int64_t code, int64_t index) {
  if (code < 1 || code > 255) return std::nullopt;
  char separator[2] = {static_cast<char>(0xC0 | code >> 6), static_cast<char>(0x80 | (code & 63))};
  if (code >= 128) return split_index(s, {separator, 2}, index);
  separator[0] = static_cast<char>(code);
  return split_index(s, {separator, 1}, index);
}

/// Replaces characters from `start` on. A length that reaches the end, or is not positive, replaces all the rest.
Text overlay(Row& row, Text s, Text by, int64_t start, std::optional<int64_t> count) {
  int64_t n = character_count(s), length = count.value_or(character_count(by));
  if (start <= 0 || start > n) return s;
  std::string& out = row.buffer();
  out = left(s, start - 1);
  out += by;
  if (length > 0 && length <= n - start) out += s.substr(byte_of_character(s, start - 1 + length));
  return row.keep(out);
}

int64_t ascii(Text s) { return s.empty() ? 0 : static_cast<signed char>(s[0]); }

Text chr(Row& row, int64_t code) {
  if (code < 0) return {};
  std::string& out = row.buffer();
  append_utf8(out, static_cast<uint32_t>(code & 0xFF));
  return row.keep(out);
}

bool starts_with(Text s, Text start) { return s.starts_with(start); }
bool ends_with(Text s, Text end) { return s.ends_with(end); }

bool like(Text s, Text pattern, std::optional<Text> escape) {
  return like_matches(s, pattern, escape ? escape->front() : '\0');
}

/// Whether a text, if there is one, has only characters of a kind.
template <auto kTest>
void test_text(FunctionCall& c) {
  c.rows.each([&](size_t i) {
    c.out.null[i] = 0;
    c.out.ints[i] = !c.in[0]->null[i] && !c.in[0]->strings[i].empty() && kTest(c.in[0]->strings[i]);
  });
}
bool all_digits(Text s) {
  return std::all_of(s.begin(), s.end(), [](char c) { return c >= '0' && c <= '9'; });
}
bool all_letters(Text s) {
  return std::all_of(s.begin(), s.end(), [](char c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; });
}
bool is_number(Text s) { return parse_double(trim_blanks(s)).has_value(); }

/// Each character of `from` becomes the one at its place in `to`, or nothing if there is none.
Text translate(Row& row, Text s, Text from, Text to) {
  std::string& out = row.buffer();
  for (size_t n; !s.empty(); s.remove_prefix(n)) {
    stop_if_overdue();
    n = byte_of_character(s, 1);
    const Text character = s.substr(0, n);
    Text rest = from, by = to;
    while (!rest.empty() && !rest.starts_with(character)) {
      rest.remove_prefix(byte_of_character(rest, 1));
      by.remove_prefix(byte_of_character(by, 1));
    }
    out += rest.empty() ? character : by.substr(0, byte_of_character(by, 1));
  }
  return row.keep(out);
}

Result<ExprPtr> bind_translate(CallSite& site) {
  for (size_t k = 1; k < site.args.size() && site.dialect >= Dialect::v0_3; ++k)
    if (ExprPtr& set = site.args[k]; set->op != Op::literal || set->null)
      set = make_call(Op::coalesce, kString, {set, make_string("")});
  return make_call(*find_function(site.name), kString, std::move(site.args));
}

void elt(FunctionCall& c) {
  c.rows.each([&](size_t i) {
    const int64_t k = c.in[0]->ints[i];
    const bool there = !c.in[0]->null[i] && k >= 1 && k < static_cast<int64_t>(c.in.size());
    c.out.null[i] = !there || c.in[static_cast<size_t>(k)]->null[i];
    if (!c.out.null[i]) c.out.strings[i] = c.in[static_cast<size_t>(k)]->strings[i];
  });
}

}  // namespace

const std::vector<Function>& text_functions() {
  static const std::vector<Function> rows = {
      {.name = "CONCAT",
       .parameters = "STRING, …",
       .result = kString,
       .eval = concat,
       .text = "Joins texts; NULL if any of them is NULL. The same as `||`.",
       .examples = {{"CONCAT('a', 'b', 'c')", "abc"}}},
      {.name = "CONCAT_WS",
       .parameters = "STRING, …",
       .result = kString,
       .eval = concat_with_separator,
       .text = "Joins the texts after the first with the first between them. NULLs are left out.",
       .examples = {{"CONCAT_WS('-', 'a', NULL, 'b', '')", "a-b-"}}},
      {.name = "CHAR_LENGTH",
       .parameters = "STRING",
       .result = kInt,
       .eval = each_row<character_count>,
       .text = "Number of characters.",
       .examples = {{"CHAR_LENGTH('Grüße')", "5"}}},
      {.name = "CHARACTER_LENGTH",
       .parameters = "STRING",
       .result = kInt,
       .eval = each_row<character_count>,
       .text = "The same as `CHAR_LENGTH`.",
       .examples = {{"CHARACTER_LENGTH('')", "0"}}},
      {.name = "UPPER",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<change_case<true>>,
       .text = "Capital letters.",
       .examples = {{"UPPER('Grüße')", "GRÜSSE"}}},
      {.name = "LOWER",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<change_case<false>>,
       .text = "Small letters.",
       .examples = {{"LOWER('ÜBER')", "über"}}},
      {.name = "INITCAP",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<initcap>,
       .text = "A capital letter at the start of each word, small letters in the rest.",
       .examples = {{"INITCAP('data STREAM')", "Data Stream"}}},
      {.name = "SUBSTRING",
       .parameters = "STRING, INT [, INT]",
       .result = kString,
       .eval = each_row<substring>,
       .text = "The text from a position (counted from 1, or from the end if negative), with at most that many "
               "characters. Also written `SUBSTRING(s FROM 2 FOR 3)`.",
       .examples = {{"SUBSTRING('stream', 2, 3)", "tre"}, {"SUBSTRING('stream', -2)", "am"}}},
      {.name = "SUBSTR",
       .parameters = "STRING, INT [, INT]",
       .result = kString,
       .eval = each_row<substring>,
       .text = "The same as `SUBSTRING`.",
       .examples = {{"SUBSTR('stream', 5)", "am"}}},
      {.name = "LEFT",
       .parameters = "STRING, INT",
       .result = kString,
       .eval = each_row<left>,
       .text = "The first characters.",
       .examples = {{"LEFT('stream', 3)", "str"}}},
      {.name = "RIGHT",
       .parameters = "STRING, INT",
       .result = kString,
       .eval = each_row<right>,
       .text = "The last characters.",
       .examples = {{"RIGHT('stream', 3)", "eam"}}},
      {.name = "TRIM",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<trim<true, true>>,
       .text = "Removes blanks, or the given characters, from both ends or from one.",
       .examples = {{"TRIM('  x ')", "x"}, {"TRIM(LEADING '0' FROM '0070')", "70"}},
       .usage = "TRIM([BOTH | LEADING | TRAILING] [characters] FROM STRING)"},
      {.name = "BTRIM",
       .parameters = "STRING [, STRING]",
       .result = kString,
       .eval = each_row<trim<true, true>>,
       .text = "Removes blanks, or the characters of the second text, from both ends.",
       .examples = {{"BTRIM('-x-', '-')", "x"}}},
      {.name = "LTRIM",
       .parameters = "STRING [, STRING]",
       .result = kString,
       .eval = each_row<trim<true, false>>,
       .text = "The same for the start.",
       .examples = {{"LTRIM('-x-', '-')", "x-"}}},
      {.name = "RTRIM",
       .parameters = "STRING [, STRING]",
       .result = kString,
       .eval = each_row<trim<false, true>>,
       .text = "The same for the end.",
       .examples = {{"RTRIM('-x-', '-')", "-x"}}},
      {.name = "LPAD",
       .parameters = "STRING, INT, STRING",
       .result = kString,
       .eval = each_row<pad<true>>,
       .text = "Fills a text from the left to a length, or cuts it to that length.",
       .examples = {{"LPAD('7', 3, '0')", "007"}, {"LPAD('stream', 3, '0')", "str"}}},
      {.name = "RPAD",
       .parameters = "STRING, INT, STRING",
       .result = kString,
       .eval = each_row<pad<false>>,
       .text = "The same from the right.",
       .examples = {{"RPAD('7', 3, '.')", "7.."}}},
      {.name = "REPEAT",
       .parameters = "STRING, INT",
       .result = kString,
       .eval = each_row<repeat>,
       .text = "The text that many times.",
       .examples = {{"REPEAT('ab', 3)", "ababab"}}},
      {.name = "REVERSE",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<reverse>,
       .text = "The characters from last to first.",
       .examples = {{"REVERSE('Grüß')", "ßürG"}}},
      {.name = "TRANSLATE",
       .parameters = "STRING, STRING, STRING",
       .result = kString,
       .eval = each_row<translate>,
       .bind = bind_translate,
       .text = "Replaces each character of the second text by the one at its place in the third; those without one are "
               "removed. NULL for one of these two counts as empty.",
       .examples = {{"TRANSLATE('a-b_c', '-_', ' ')", "a bc"}}},
      {.name = "ELT",
       .parameters = "INT, STRING, …",
       .result = kString,
       .eval = elt,
       .text = "The text at a position among the arguments behind the first; NULL if there is none.",
       .examples = {{"ELT(2, 'low', 'high')", "high"}}},
      {.name = "REPLACE",
       .parameters = "STRING, STRING, STRING",
       .result = kString,
       .eval = each_row<replace>,
       .text = "Replaces each occurrence of the second text by the third.",
       .examples = {{"REPLACE('a-b-c', '-', '+')", "a+b+c"}}},
      {.name = "OVERLAY",
       .parameters = "STRING, STRING, INT [, INT]",
       .result = kString,
       .eval = each_row<overlay>,
       .text = "Replaces characters from a position on by another text: as many as that text has, or the number given.",
       .examples = {{"OVERLAY('xxxxxtest' PLACING 'xxxx' FROM 6 FOR 2)", "xxxxxxxxxst"}},
       .usage = "OVERLAY(STRING PLACING STRING FROM INT [FOR INT])"},
      {.name = "POSITION",
       .parameters = "STRING, STRING",
       .result = kInt,
       .eval = each_row<locate>,
       .text = "Where the first text begins in the second, counted from 1; 0 if it is not there.",
       .examples = {{"POSITION('ream' IN 'stream')", "3"}},
       .usage = "POSITION(STRING IN STRING)"},
      {.name = "LOCATE",
       .parameters = "STRING, STRING [, INT]",
       .result = kInt,
       .eval = each_row<locate>,
       .text = "The same, from a position on.",
       .examples = {{"LOCATE('a', 'banana', 3)", "4"}}},
      {.name = "INSTR",
       .parameters = "STRING, STRING [, INT [, INT]]",
       .result = kInt,
       .eval = each_row<instr>,
       .text = "Where the second text begins in the first: from a position on (backwards if it is negative), and the "
               "given occurrence.",
       .examples = {{"INSTR('Corporate Floor', 'or', 3, 2)", "14"}, {"INSTR('Corporate Floor', 'or', -3, 2)", "2"}}},
      {.name = "SPLIT_INDEX",
       .parameters = "STRING, STRING, INT",
       .result = kString,
       .eval = each_row<split_index>,
       .text = "The part of that number, counted from 0, between separators.",
       .examples = {{"SPLIT_INDEX('/api/jobs', '/', 1)", "api"}}},
      {.name = "SPLIT_INDEX",
       .parameters = "STRING, INT, INT",
       .result = kString,
       .eval = each_row<split_index_at_code>,
       .text = "The same with the code of the separator.",
       .examples = {{"SPLIT_INDEX('a,b', 44, 1)", "b"}}},
      {.name = "STARTSWITH",
       .parameters = "STRING, STRING",
       .result = kBoolean,
       .eval = each_row<starts_with>,
       .text = "Whether the first text starts with the second.",
       .examples = {{"STARTSWITH('/api/jobs', '/api')", "TRUE"}}},
      {.name = "ENDSWITH",
       .parameters = "STRING, STRING",
       .result = kBoolean,
       .eval = each_row<ends_with>,
       .text = "Whether the first text ends with the second.",
       .examples = {{"ENDSWITH('app.log', '.log')", "TRUE"}}},
      {.name = "LIKE",
       .parameters = "STRING, STRING [, STRING]",
       .result = kBoolean,
       .eval = each_row<like>,
       .text = "`%` stands for any characters, `_` for one.",
       .examples = {{"'/api/jobs' LIKE '/api/%'", "TRUE"}, {"'50%' LIKE '50!%' ESCAPE '!'", "TRUE"}},
       .usage = "STRING [NOT] LIKE STRING [ESCAPE character]"},
      {.name = "ASCII",
       .parameters = "STRING",
       .result = kInt,
       .eval = each_row<ascii>,
       .text = "The code of the first character; of its first byte in UTF-8, from -128 to 127, if it is not ASCII.",
       .examples = {{"ASCII('a')", "97"}}},
      {.name = "CHR",
       .parameters = "BIGINT",
       .result = kString,
       .eval = each_row<chr>,
       .text = "The character with this code, of which the lowest eight bits count.",
       .examples = {{"CHR(97)", "a"}}},
      {.name = "IS_DIGIT",
       .parameters = "STRING",
       .result = kBoolean,
       .eval = test_text<all_digits>,
       .text = "Whether the text consists of digits; FALSE for NULL. Flink accepts the digits of all scripts.",
       .examples = {{"IS_DIGIT('42')", "TRUE"}}},
      {.name = "IS_ALPHA",
       .parameters = "STRING",
       .result = kBoolean,
       .eval = test_text<all_letters>,
       .text = "Whether the text consists of letters; FALSE for NULL. Flink accepts the letters of all scripts.",
       .examples = {{"IS_ALPHA('a1')", "FALSE"}}},
      {.name = "IS_DECIMAL",
       .parameters = "STRING",
       .result = kBoolean,
       .eval = test_text<is_number>,
       .text = "Whether the text is a number; FALSE for NULL.",
       .examples = {{"IS_DECIMAL('-1.5')", "TRUE"}}},
  };
  return rows;
}

}  // namespace weir::processor
