"""Functions over all values of a group: SQL collects them with JSON_ARRAYAGG. See "Functions of your own" in docs/reference/functions.md."""
import json


def trend(values):
    """Slope of the line that fits the values best (least squares), per value; None for fewer than two."""
    values = json.loads(values)
    if len(values) < 2:
        return None
    middle, mean = (len(values) - 1) / 2, sum(values) / len(values)
    return sum((i - middle) * (v - mean) for i, v in enumerate(values)) / sum((i - middle) ** 2 for i in range(len(values)))
