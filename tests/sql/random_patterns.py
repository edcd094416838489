"""Random MATCH_RECOGNIZE clauses over the table `s` of random_tables.py. Flink refuses a few of them."""

OPTIONAL = ["*", "*?", "?", "{,2}"]
REPEATED = ["+", "+", "+?", "{2}", "{1,2}", "{2,}", "{1,3}?", "{2,}?"]
AT_THE_END = ["", "", "", "+?", "{2}"]  # Flink refuses a greedy quantifier there


def condition(r, name, before):
    """For DEFINE. `before` are the variables to the left."""
    order = r.choice(["<", ">", "<=", ">=", "<=", ">="])
    choices = [
        f"{name}.v {order} {r.choice([3, 4])}",
        f"{name}.v {order} {4 if '<' in order else 2}",
        f"MOD({name}.v, 2) = {r.choice([0, 1])}",
        f"LAST({name}.v, 1) IS NULL OR {name}.v {order} LAST({name}.v, 1)",
        f"{name}.v {order[0]}= FIRST({name}.v)",
        f"SUM({name}.v) < {r.choice([5, 8, 12])}",
        f"AVG({name}.v) {order} 3",
        f"COUNT({name}.id) <= 2 AND {name}.v > 1",
    ]
    if before:
        other = r.choice(before)
        choices += [f"{name}.v {order} {value}" for value in (f"{other}.v", f"LAST({other}.v)", f"FIRST({other}.v)", f"MAX({other}.v)")]
    return r.choice(choices)


def measure(r, names):
    name = r.choice(names)
    return r.choice([f"{name}.v", f"FIRST({name}.id)", f"LAST({name}.id)", f"LAST({name}.id, 1)", f"FIRST({name}.id, 1)", f"COUNT({name}.id)",
                     f"SUM({name}.v)", f"AVG({name}.v)", f"MIN({name}.v)", f"MAX({name}.v * 2)", f"LAST({name}.v) - FIRST({names[0]}.v)",
                     f"LAST({name}.et)", "COUNT(*)", "SUM(v)", "MATCH_ROWTIME()"])


def match_recognize(r):
    """(what follows FROM, its columns)"""
    names = list("ABCD"[:r.choice([2, 2, 3, 3, 3, 4])])
    quantifiers = [r.choice(r.choice([[""], REPEATED, REPEATED, OPTIONAL] if i else [[""], [""], REPEATED])) for i in range(len(names) - 1)]
    quantifiers.append(r.choice(AT_THE_END))
    # Skipping to a variable without rows, or to the first row of the match, fails the job.
    target = r.choice([n for n, q in zip(names[1:], quantifiers[1:], strict=True) if q not in OPTIONAL])
    skip = r.choice(["PAST LAST ROW", "PAST LAST ROW", "TO NEXT ROW", f"TO LAST {target}", f"TO FIRST {target}"])
    within = f" WITHIN INTERVAL '{r.choice([3, 5, 8, 12])}' SECOND" if r.random() < 0.4 else ""
    defined = [f"{n} AS {condition(r, n, names[:i])}" for i, n in enumerate(names) if i == 1 or r.random() < 0.65]
    measures = ["FIRST(A.id)", f"LAST({names[-1]}.id)"] + [measure(r, names) for _ in range(2)]
    keyed = r.random() < 0.5
    sql = (f"s MATCH_RECOGNIZE ({'PARTITION BY k ' if keyed else ''}ORDER BY et{r.choice(['', '', '', ', v DESC, id'])} "
           f"MEASURES {', '.join(f'{m} AS m{i}' for i, m in enumerate(measures))} {r.choice(['', 'ONE ROW PER MATCH '])}AFTER MATCH SKIP {skip} "
           f"PATTERN ({' '.join(n + q for n, q in zip(names, quantifiers, strict=True))}){within} DEFINE {', '.join(defined)})")
    return sql, ["k"] * keyed + [f"m{i}" for i in range(len(measures))]
