"""Edge values by type and by purpose: chosen ones, and seeded mutations of well-formed texts. Each is what a JSON record holds."""
import random


def mutations(texts, alphabet, count):
    """Texts with one character inserted, replaced or removed, or with their end cut off."""
    draw = random.Random(texts[0])
    out = []
    for _ in range(count):
        text, new = draw.choice(texts), draw.choice(alphabet)
        at = draw.randrange(len(text) + 1)
        out.append(text[:at] + draw.choice([new + text[at:], new + text[at + 1:], text[at + 1:], ""]))
    return list(dict.fromkeys(out))


def integers(bits):
    limit = 1 << bits - 1
    near = [0, 1, -1, 2, 5, -15, 25, 128, -129, 1250, 32768, (1 << 24) + 1, 1700000000, 1 << 31, 1700000000123, (1 << 53) + 1, (1 << 60) + (1 << 36) + 1]
    return [n for n in near if -limit <= n < limit] + [limit - 1, -limit]


REALS = "0 -0.0 1 -1 0.1 -0.4 0.5 -0.5 1.5 2.5 -2.5 1.005 19.99 0.49999999999999994 127.9 300.7 0.001 1e-4 1.25e-20 9999999 1e7 3e9 -3e9 1e19 NaN".split()
REALS += ["Infinity", "-Infinity"]
DAYS = "1970-01-01 1969-12-31 2024-02-29 2023-02-28 2024-01-31 2023-12-31 2021-01-03 2024-04-01 2000-01-01 2001-01-01 1900-03-01 0001-01-01 9999-12-31".split()
SECONDS = [day + " 00:00:00" for day in DAYS] + ["2024-03-31 00:30:00", "2024-03-31 02:30:00", "2024-10-27 01:30:00", "2024-10-27 02:30:00"]
SECONDS += ["2024-02-29 12:00:00", "2024-01-31 23:59:59", "1965-07-04 13:14:15"]
MILLIS = SECONDS + ["2024-03-05 10:11:12.5", "2024-03-01 00:00:00.001", "2023-12-31 23:59:59.999", "1969-12-31 23:59:59.999"]
NANOS = MILLIS[-8:] + ["2024-03-05 10:11:12.123456789", "2024-03-05 10:00:00.000001", "1969-12-31 23:59:59.999999999"]

NUMBER_TEXTS = """0 -0 +1 007 1. .5 -.5 . - + +-1 5.9 -5.9 1.005 1e3 1E+3 1e-3 1e 1e400 1e-400 1e40 1,5 1_000 0x10 0x1p3 1d 1.5F 1L 127 128 -128 -129 255 32768
    2147483647 2147483648 -2147483649 9223372036854775807 9223372036854775808 -9223372036854775808 99999999.995 1.00000005960464477539062501 NaN nan -NaN
    Infinity -Infinity +Infinity inf ١٢ true TRUE True false t F yes No y n on null NULL 1 2""".split()
NUMBER_TEXTS += ["", " ", " 1", "1 ", "1 2", "\t1\n", "1.5\r", " true ", "\u00a01", "1" * 40, "0." + "1" * 45]
NUMBER_TEXTS += mutations(["-12.50", "1.5e10", "1234"], "0 9.-+eE", 40)
TIME_TEXTS = ["", " ", "x", "0", "10", "2024", "20240305", "1700000000", "2024-03", "2024-3-5", "24-03-05", "2024/03/05", "05.03.2024", " 2024-03-05"]
TIME_TEXTS += "2024-02-29 2023-02-29 2024-04-31 2024-01-32 2024-13-01 2024-00-10 2024-01-00 0000-01-01 0001-01-01 1582-10-10 9999-12-31 10000-01-01".split()
TIME_TEXTS += ["+10000-01-01", "-0001-01-01", "99999999999-01-01", "2023-02-30 10:11:12", "2024-03-31 02:30:00", "2024-10-27 02:30:00", "1969-12-31 23:59:59.5"]
CLOCKS = """10:11 10:11:12 1:2:3 00:00:00 24:00:00 25:00:00 10:60:00 23:59:60 10:11:12. 10:11:12.5 10:11:12.05 23:59:59.9995 10:11:12.123456 10:11:12.123456789
    10:11:12.1234567891 10:11:12,5 10:11Z 10:11:12Z 10:11:12.123Z 10:11:12+01:00 10:11:12-0530 10:11:12+01""".split()
CLOCKS += ["10:11:12 ", " 10:11:12", "10:11:12 PM"]
TIME_TEXTS += [day + clock for day in ("", "2024-03-05 ", "2024-03-05T") for clock in CLOCKS + ["10", ""]]
TIME_TEXTS += mutations(["2024-03-05", "2024-03-05 10:11:12.123", "10:11:12.123", "2024-03-05 10:11:12"], "019 -:.+TZ", 150)

TEXTS = ["", " ", "a", "abc", "banana", "  a b  ", "\ta\n", "a,b,,c,", "Hello wORLD_x1y", "Grüße", "élan VITAL", "日本語", "a😀b"]
TEXTS += ["%_\\", "a.c", "123", "a\"b'/"]
LETTERS = ["İı", "ΟΔΟΣ ΣΑΣ", "ﬁŉǰ", "ǅµÿ", "Привет", "Łódź Ștefan Việt", "e\u0301", "١٢", "\x00\x7f"]
PARTS = ["", " ", "a", "an", ",", ".", "ab ", "ü", "😀", "b"]
PLACES = [0, 1, 2, 3, 6, 7, -1, -2, -7]
ENCODED = ["YQ==", "YQ", "YQ=", "Y", "YR==", "YQ==YQ==", "Y Q==", "-_-_", "/w==", "0aF", "C3B6", "a+b%20", "%", "%4", "%zz", "%C3", "%c3%b6", "~*!"]
PATTERNS = ["", "a", "a*", "(a)(x)?", "(a|an)(n)", "^", "$", "a$", ".", "(.)", r"\d+", r"(\w+)\b", r"\s", "[^a]"]
PATTERNS += ["(?i)hello", r"\p{L}+", r"\p{Alpha}", "(", ","]
PATTERNS += ["a(?=n)", r"(an)\1", "(?<x>a)", r"\Qa.c\E", r"\u00fc", "[a-c&&[^b]]"]
LIKES = ["", "%", "_", "a%", "%a", "%an%", "a_c", "a_b", "_a_", "a.c", "%a%a", r"\%%", r"%\_%", "%\\", "!%%", "%!_%", "!a", "[a-c]+", "(a|b)%", "a*"]
URLS = ["http://u:p@example.org:80/a/b.c?x=1&y=&x=2&z#top", "HTTPS://Example.org", "http://example.org?x=a%20b"]
URLS += ["http://example.org/a/../b/./c", "example.org/a"]
URLS += ["ftp://[::1]:21/", "file:///a", "file:a", "ws://example.org/", "mailto:a@example.org", "http://example.org:x/"]
URLS += [" http://example.org/a b ", "", "http:"]
URLS += mutations(URLS[:1], ":/?#@&=", 25)
JSON_VALUES = ['1', '-0', '1.0', '1.50', '19.99', '1e3', '1E-7', '3000000000', '12345678901234567890', 'true', 'null', '"1"']
JSON_VALUES += ['"true"', '"x\\n\\u00fc"', '""', '[]']
JSON_VALUES += ['{}', '[1,null,"x"]', '{"c":1.10,"b":2}', '[{"b":1},{"b":2}]']
DOCUMENTS = JSON_VALUES + ['{"a":' + value + "}" for value in JSON_VALUES] + ["", " ", "x", "{a:1}"]
DOCUMENTS += ["{'a':1}", '{"a":1,}', '{"a":1} x', '{"a":1,"a":2}', '{"a b":1}']
ZONES = ["UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "GMT+08:00", "GMT-3", "UTC+8", "+08:00", "PST", "CET", "Nowhere"]
WRITE_FORMATS = "y yy yyy yyyy u M MM MMM MMMM MMMMM d dd D DDD E EEEE EEEEE H HH h K k m s S SS SSS SSSSSS a X XXX Z yyyyMMddHHmmss 'T'''".split() + [""]
FORMATTED = {
    "yyyy-MM-dd": ["2024-03-05", "2023-02-30", "2024-13-01", "2024-3-5", "2024-03-05 10:11:12", "2024-03-05T10:11:12"],
    "yyyyMMdd": ["20240305", "20240230", "2024035", "19691231"],
    "yyyyMMddHHmmssSSS": ["20240305101112123"],
    "dd.MM.yy": ["05.03.24", "05.03.99", "05.03.2024"],
    "M/d/yyyy h:mm a": ["3/5/2024 1:02 PM", "12/31/1969 12:00 AM", "3/5/2024 1:02 pm", "3/5/2024 0:02 AM", "3/5/2024 13:02 PM"],
    "yyyy-MM-dd hh:mm:ss": ["2024-03-05 10:11:12", "2024-03-05 12:11:12", "2024-03-05 13:11:12", "2024-03-05 00:11:12"],
    "yyyy-MM-dd HH:mm:ss": ["2024-03-31 02:30:00", "2024-10-27 02:30:00", "2024-03-05 24:00:00", "2024-03-05 10:11:12.123", "1969-12-31 10:00:00"],
    "yyyy-MM-dd HH:mm:ss.SSS": ["2024-03-05 10:11:12.123", "2024-03-05 10:11:12.5", "2024-03-05 10:11:12.123456", "2024-03-05 10:11:12"],
    "yyyy-MM-dd'T'HH:mm:ss.SSSSSS": ["2024-03-05T10:11:12.123456", "2024-03-05T10:11:12.123"],
    "yyyy-MM-dd'T'HH:mm:ssXXX": ["2024-03-05T00:11:12+01:00", "2024-03-05T10:11:12Z", "2024-03-05T10:11:12+0100"],
    "yyyy-MM-dd'T'HH:mm:ssX": ["2024-03-05T10:11:12+05", "2024-03-05T10:11:12+0530"],
    "dd/MMM/yyyy:HH:mm:ss Z": ["05/Mar/2024:10:11:12 -0700"],
    "yyyy-MM-dd[ HH:mm]": ["2024-03-05 10:11", "2024-03-05"],
    "yyyy-MM": ["2024-03"],
    "HH:mm": ["10:11", "24:00"],
}

BY_TYPE = {
    "BOOLEAN": [True, False],
    "TINYINT": integers(8),
    "SMALLINT": integers(16),
    "INT": integers(32),
    "BIGINT": integers(64),
    "FLOAT": REALS + ["3.4028235e38", "1.4e-45"],
    "DOUBLE": REALS + ["1.7976931348623157e308", "4.9e-324", "1700000000.1239", "4503599627370497"],
    "DECIMAL(10, 2)": "0 1 -1 0.01 0.5 -0.5 2.5 -2.55 19.99 100 300.7 99999999.99 -99999999.99".split(),
    "DECIMAL(38, 18)": "0 1 -1.5 0.000000000000000001 0.005 1700000000.1239 9223372036854775808 99999999999999999999.999999999999999999".split(),
    "STRING": TEXTS,
    "BYTES": ["", "YQ==", "YWJjZGU=", "w7Y=", "/wA="],
    "DATE": DAYS,
    "TIME(0)": ["00:00:00", "10:11:12", "23:59:59"],
    "TIME(3)": ["00:00:00", "10:11:12.5", "10:11:12.012", "23:59:59.999"],
    "TIMESTAMP(0)": SECONDS,
    "TIMESTAMP(3)": MILLIS,
    "TIMESTAMP(9)": NANOS,
    "TIMESTAMP_LTZ(3)": [time + "Z" for time in MILLIS],
    "TIMESTAMP_LTZ(9)": [time + "Z" for time in NANOS],
    "ARRAY<INT>": [[], [None], [1], [2, 1, 2], [1, None, -1, None, 10], [2, 5]],
    "ARRAY<STRING>": [[], [None], [""], ["1"], ["a", "a"], ["b", "a", "b"], ["ü", None, "Z", 'a"b', ""]],
    "ARRAY<DOUBLE>": [[1.5, -1, 1e10], ["NaN", 1, "Infinity"], [0.0, -0.0]],
    "MAP<STRING, INT>": [{}, {"a": 1}, {"a": None, "b": 2}, {"": 0}],
}
