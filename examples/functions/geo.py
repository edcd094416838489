"""Functions for jobs that work with places. See "Functions of your own" in docs/reference/functions.md."""
import math

EARTH_RADIUS_KM = 6371.0


def distance(lat1, lon1, lat2, lon2):
    """Kilometres between two places given in degrees (haversine formula); None if one is unknown."""
    if None in (lat1, lon1, lat2, lon2):
        return None
    a, b = math.radians(lat1), math.radians(lat2)
    h = math.sin((b - a) / 2) ** 2 + math.cos(a) * math.cos(b) * math.sin(math.radians(lon2 - lon1) / 2) ** 2
    return 2 * EARTH_RADIUS_KM * math.asin(math.sqrt(h))


def cell(lat, lon, size):
    """Name of the square of `size` degrees that a place lies in, to group by."""
    return f"{math.floor(lat / size)}/{math.floor(lon / size)}"
