"""The programs around the example.

  shop.py billing            a service that takes payments as CloudEvents; prints its address, then the orders that are paid
  shop.py order FROM TO      places and pays these orders: appends to the events of each
  shop.py history ORDER      prints the events of an order
"""
import http.server
import json
import os
import sys
import urllib.request

WEIR = os.environ.get("WEIR_HTTP", "http://127.0.0.1:8081")
known = set()


def refuses(orders):
    """Order 7 is refused once, as its customer is not known yet. Nobody will ever pay order 13."""
    if orders == ["7"] and "7" not in known:
        known.add("7")
        return True
    return "13" in orders or ("7" in orders and "7" not in known)


class Billing(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        events = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        orders = [e["data"]["id"] for e in events]
        refused = refuses(orders)
        if not refused:
            print(*(f"order {o} is paid" for o in orders), sep="\n", flush=True)
        self.send_response(422 if refused else 204)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def append(order, expected_version, *events):
    body = {"expected_version": expected_version, "events": [{"type": t, "data": data} for t, data in events]}
    request = urllib.request.Request(f"{WEIR}/v1/events/orders/{order}", json.dumps(body).encode(), {"Content-Type": "application/json"})
    return json.load(urllib.request.urlopen(request))["version"]


if sys.argv[1] == "billing":
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Billing)
    print(f"http://127.0.0.1:{server.server_port}/payments", flush=True)
    server.serve_forever()
elif sys.argv[1] == "order":
    for order in range(int(sys.argv[2]), int(sys.argv[3])):
        placed = append(order, -1, ("OrderPlaced", {"item": f"book {order}"}))  # -1: there must be no such order yet
        append(order, placed, ("OrderPaid", {"amount": order + 0.5}))
elif sys.argv[1] == "history":
    for event in json.load(urllib.request.urlopen(f"{WEIR}/v1/events/orders/{sys.argv[2]}"))["events"]:
        print(f"  version {event['version']}: {event['type']} {json.dumps(event['data'])}")
