"""Finds C++ statements that are joined into one expression: by the comma operator, or by `return void(...)`.

It needs no compiler, because it relies on clang-format: only the `<` of a template has no space before it.
"""
import re
from collections.abc import Iterator
from dataclasses import dataclass, field

COMMA_RULE = "write a block with one statement to a line, instead of joining statements by a comma"
VOID_RULE = "write statements with `if` and `return;`, instead of casting an expression to void"

# A number is matched so that its separators do not begin a character literal.
LITERAL = r"""R"(?P<end>\w*)\((?s:.*?)\)(?P=end)"|"(?:\\.|[^"\\\n])*"|\b\d\w*'[\w']*|'(?:\\.|[^'\\\n])*'"""
COMMENT = r"//.*|/\*(?s:.*?)\*/"
NOT_CODE = re.compile(rf"(?=[R\"'\d/#])(?:{LITERAL}|(?P<blank>{COMMENT}|#(?<![^\n]#)(?:define \w+(?:\(.*?\))?|.*)))")
BRACKET = re.compile(r"[(){}\[\]]|<(?<=[\w\]]<)(?<!operator<)|>(?<![\s-]>)")
CLOSER = {"(": ")", "{": "}", "[": "]", "<": ">"}

# The patterns below see the text of one pair of brackets, in which all inner pairs are filled with @.
STATEMENT = re.compile(r"[^;]*;")
# This is what may stand before a statement: conditions, labels, attributes and whole blocks.
PREFIX = re.compile(r"(?:\s+|(?:if|if constexpr|for|while|switch|catch)\s*\(@*\)|(?:else|do|try)\b|case\b.*?[^:]:(?!:)|\w+:(?!:)|\{@*\}|\[@*\](?= [^{(]))*")
TYPE = r"(?:decltype\(@*\)|(?:::)?\w+(?:<@*>)?)(?:::\w+(?:<@*>)?)*"
DECLARATION = re.compile(rf"(?!(?:return|co_return|co_await|throw|delete|new)\b){TYPE}(?:[*&]*\s+[*&]*\w|[*&]*\s+\[|\s+\{{)|alignas\b")
TYPE_HEAD = re.compile(r"(?:^|[^\s<,])\s*\b(?:namespace|class|struct|union|enum)\b[^=]*(?<![)\s])(?<!const)\s*$")
CALLEE = re.compile(r"(?:\b(?!(?:return|else|if|constexpr|while|switch)\b)\w+|[)\]}]|(?<![\s>])>+|operator\W{1,3})\s*$")
VOID_RETURN = re.compile(r"\breturn\s+(?:void\(|\(void\)|static_cast<void>)|[?:]\s+void\(")


@dataclass
class Brackets:
    opener: str
    start: int  # the position after the opening bracket
    holds_statements: bool
    pieces: list[str] = field(default_factory=list)


def code_of(source: str) -> str:
    """Blanks out comments and directives, and turns literals into zeros. All positions stay. The body of a macro counts as code."""
    return NOT_CODE.sub(lambda found: (" " if found["blank"] else "0") * len(found[0]), source).replace("\\\n", "  ")


def holds_statements(opener: str, before: str) -> bool:
    """Tells a body or a plain pair of parentheses from a class, a call and a for-header, by the text before its bracket."""
    if opener == "(":
        return not CALLEE.search(before[-40:])
    return opener == "{" and not TYPE_HEAD.search(re.split(r"[;}]", before)[-1].replace("template <", "<"))


def joining_commas(opener: str, text: str) -> Iterator[int]:
    """Yields the first comma of each statement that is not a declaration or a fold expression."""
    for statement in STATEMENT.finditer(text + ";" if opener == "(" else text[:text.rfind(";") + 1]):
        if "," in statement[0] and "..." not in statement[0]:
            start = PREFIX.match(text, statement.start()).end()
            if not DECLARATION.match(text, start):
                yield text.index(",", start)


def commas(code: str) -> Iterator[int]:
    stack = [Brackets("", 0, False)]
    position = 0
    for bracket in BRACKET.finditer(code):
        char, inner = bracket[0], stack[-1]
        if char not in CLOSER and char != CLOSER.get(inner.opener):
            continue
        inner.pieces.append(code[position:bracket.start()])
        position = bracket.end()
        if char in CLOSER:
            stack.append(Brackets(char, position, holds_statements(char, "".join(inner.pieces[-7:]))))
            continue
        stack.pop()
        text = "".join(inner.pieces)
        stack[-1].pieces.append(inner.opener + "@" * len(text) + char)
        if inner.holds_statements and "," in text and not code.startswith(", ...", position):
            yield from (inner.start + comma for comma in joining_commas(inner.opener, text))


def joined_statements(source: str) -> list[tuple[int, str]]:
    """Returns the line and the rule of each finding."""
    code = code_of(source)
    found = [(position, COMMA_RULE) for position in commas(code)] + [(match.start(), VOID_RULE) for match in VOID_RETURN.finditer(code)]
    return sorted((source.count("\n", 0, position) + 1, rule) for position, rule in found)
