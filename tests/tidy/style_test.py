"""The rules of style.py fire on what they are meant for, and on nothing else."""
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from style import ROOT, findings

JOINED = r"""
return f(), true;
a = 1, b = 2;
if (x) f(), g();
if (x) { f(); } else g(), h();
if (auto n = f(1, 2); n > 0) ++a, --b;
if constexpr (requires { a.b; }) a.b = 1, a.c.clear();
for (int i = 0, j = 1; i < j; ++i, --j) f(i), g(j);
while (a < b) a /= 2, ++n;
do a(), b(); while (c);
switch (k) { case Kind::a: return out = 1, true; }
switch (k) { default: f(), g(); }
{ f(); } a = 1, b = 2;
*p = 0, *q = 1;
(void)a, (void)b;
::close(a), ::close(b);
a->b = c < d, e = f > g;
n <<= 8, n += 1'000;
c = ',', d = '"';
std::swap(a, b), f();
get<A, B>(x).clear(), f();
delete p, p = nullptr;
co_return f(), 1;
throw f(), Error();
run([&] { a(), b(); });
const auto f = [](int a, int b) { return g(a), b; };
Timer timer_{[this] { a(), b(); }};
TRY(step([&] { return a = 1, Status(); }));
EXPECT_EXIT((a(), b()), c, "");
return ok && (to = text, true);
return found ? f() : (out += "null", true);
return (f(), true);
if (f(), ok) g();
while (f(), ok) g();
struct Local { void f() { a(), b(); } };
if (a) return void(n = 1);
return (void)f();
return static_cast<void>(f());
a ? void(n = 1) : f();
""".strip().splitlines()

NOT_JOINED = r"""
int a = 1, b = 2;
const auto a = f(1, 2), b = g();
static constexpr size_t kA = 1 << 20, kB = 1'000;
std::map<int, std::pair<A, B>> a, b;
std::vector<int>::iterator a, b;
const char *a = "x", *b = nullptr;
Node* a = nullptr, *b = nullptr;
unsigned long a, b;
decltype(x) a, b;
::stat a{}, b{};
[[maybe_unused]] int a, b;
auto [a, b] = f();
const auto& [a, b] = f();
struct { int x, y; } a, b;
struct Local : A, B { Local() : a(1), b{2} {} int a, b; };
enum class Kind { a, b };
using Pair = std::pair<int, int>;
for (int i = 0, j = 1; i < j; ++i, --j) f(i, j);
for (i = 0, j = 1; i < j; ++i) f();
for (const auto& [a, b] : all) f(a, b);
if (int a = f(), b = g(); a < b) h();
(f(args), ...);
((out += a, ++n), ...);
f(a, b);
f<A, B>(a, b);
f<std::vector<A>>(a, b);
table[i](a, b);
(*callback)(a, b);
[a, b](int c, int d) { f(c, d); }(1, 2);
const auto f = []<class A, class B>(A a, B b) { return a; };
return {a, b};
return std::pair<A, B>{a, b};
return std::min<int>(a, b) < c;
x = {{1, 2}, {3, 4}};
x = Options{.a = 1, .b = [&] { f(); }};
f("a, b;", ',', R"(c, "d"); e, f;)");
f();  // a = 1, b = 2;
/* return f(), true; */ g();
(void)f(a, b);
std::function<void(int, int)> f;
return f();
""".strip().splitlines()

DECLARATIONS = r"""
#include <vector>
#define PAIR(a, b) a, b
namespace a::b {
template <class A, class B>
class C final : public D<A, B>, private E {
 public:
  C(int a, int b) : a_(a), b_{b} {}
  bool operator()(A a, B b) const;
  friend bool operator<(const C& a, const C& b) { return f(a, b); }
  friend bool operator==(const C& a, const C& b) = default;
  C(const C&) = delete;
  int a_, b_;
};
TEST(A, B) { f(); }
int a, b;
}  // namespace a::b
"""


def lines_found(source, path="broker/new.cc"):
    return [line for line, _ in findings(path, source)]


class Style(unittest.TestCase):
    def expect(self, path, wrong, right):
        for source in wrong:
            with self.subTest(source):
                self.assertEqual(len(lines_found(source, path)), 1)
        for source in right:
            with self.subTest(source):
                self.assertEqual(lines_found(source, path), [])

    def test_statements(self):
        for function in ("void f() {{\n  {}\n}}", "struct S {{ template <class V, class W> void f(V& v) const {{\n  {}\n}} }};"):
            self.expect("broker/new.cc", [function.format(line) for line in JOINED], [function.format(line) for line in NOT_JOINED])
        self.assertEqual(lines_found(DECLARATIONS), [])

    def test_lines(self):
        self.assertEqual(lines_found('void f() {\n  g(R"(\n)");\n  if (a)\n    return b(),\n           c;\n}'), [5])
        self.assertEqual(lines_found("#define BOTH(a) \\\n  do {          \\\n    f(a), g(a); \\\n  } while (0)\n"), [3])

    def test_comments_in_cxx(self):
        self.expect("broker/new.h",
                    ["/// Of a topic.", "// Who may read it.", "int a;  // of a topic", "int a;  // who sent it", "/* Of a topic. */",
                     "/// It is a limit.\n/// Of each kind.", "// It is a limit.\nint a;  // of a topic", "// A limit.\n\n// of a topic",
                     "char c = '\"';  // of a text"],
                    ["/// Offsets of a topic.", "// Whole records only.", "/// This is the limit\n/// of a topic.", "/* The user\n * who sent it. */",
                     "int a;  // the limit\n        // of a topic", 'f("// Of a topic");', 'f(R"(\n// Of a topic\n)");'])

    def test_comments_in_scripts(self):
        self.expect("tools/new.py", ["# Of a topic.", "a = 1  # of a topic", 'def f():\n    """Who may read it."""'],
                    ['a = "# Of a topic"', 'a = """\n# Of a topic\n"""', "# The limit\n# of a topic.", '"""The limit\nof a topic."""'])
        self.expect("web/new.tsx", ["// Who uses the page.", "/** Of a range. */", "/**\n * Of a range.\n */", "let a; // of a topic"],
                    ["const a = '// Of a topic';", "const a = `\n// Of a topic`;", "for (const a of all) f(a);"])

    def test_retired_words(self):
        self.expect("broker/new.h", ["/// It lives on its shard.", "int shard_count;", "void go_on();", "bool goes_on;", "void let_go();",
                                     "void hand_over_to_lab();"],
                    ["auto& loop = node.start_shard();", 'set("weir.shards");', "bool cargo_only;", "JobHandover handover;", "struct Subject {};"])
        self.expect("tools/services/mirror/README.md", ["The handover of partitions."], ["The cutover of partitions."])
        self.expect("tests/base/service/new_test.cc", ["class SubjectTest {};"], ["std::string subject;"])

    def test_only_new_files_count(self):
        with tempfile.TemporaryDirectory() as folder:
            root = Path(folder)
            shutil.copytree(ROOT / "tests/tidy", root / "tests/tidy")
            (root / "tools").mkdir()
            shutil.copy(ROOT / "tools/new_files.py", root / "tools")

            def check():
                return subprocess.run([sys.executable, root / "tests/tidy/style.py"], capture_output=True, text=True)

            def git(*arguments):
                command = ["git", "-C", root, "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments]
                return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

            self.assertEqual(check().returncode, 77)
            (root / "old.h").write_text("/// Of an old file.\n")
            git("init")
            git("add", ".")
            git("commit", "-m", "old")
            with (root / "tools/new_files.py").open("a") as module:
                module.write(f'BASE = "{git("rev-parse", "HEAD")}"\n')
            git("mv", "old.h", "moved.h")
            git("commit", "-m", "move")
            self.assertEqual(check().returncode, 0)
            (root / "new.h").write_text("/// Of a new file.\n")
            done = check()
            self.assertEqual((done.returncode, done.stdout.split(":")[0]), (1, "new.h"))


if __name__ == "__main__":
    unittest.main()
