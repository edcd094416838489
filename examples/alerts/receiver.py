"""Prints the alerts that a webhook gets (Alertmanager's payload, version 4). receiver.py [PORT]"""
import datetime
import http.server
import json
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        for alert in body["alerts"]:
            severity = alert["labels"].get("severity", "alert").upper()
            time = datetime.datetime.now().strftime("%H:%M:%S")
            what = " for ".join(alert["labels"][name] for name in ("alertname", "service") if name in alert["labels"])
            if alert["status"] != "resolved":  # the summary describes the failure
                what = alert["annotations"].get("summary", what)
            print(f"  {time}  {severity} {alert['status']}: {what}", flush=True)
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1]) if len(sys.argv) > 1 else 8090), Handler).serve_forever()
