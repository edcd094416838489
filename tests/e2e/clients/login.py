"""How the Python client programs log in: WEIR_E2E_LOGIN holds librdkafka's settings as JSON (see ../secured_clients_test.py)."""
import base64
import json
import logging
import os
import re
import sys
import time
import urllib.request

LOGIN = json.loads(os.environ.get("WEIR_E2E_LOGIN", "{}"))


def token():
    """A token for the client credentials, and when it expires."""
    credentials = base64.b64encode(f"{LOGIN['sasl.oauthbearer.client.id']}:{LOGIN['sasl.oauthbearer.client.secret']}".encode()).decode()
    request = urllib.request.Request(LOGIN["sasl.oauthbearer.token.endpoint.url"], b"grant_type=client_credentials", {"Authorization": f"Basic {credentials}"})
    with urllib.request.urlopen(request, timeout=30) as reply:
        grant = json.load(reply)
    return grant["access_token"], time.time() + grant["expires_in"]


def end_if_refused(error):
    """These clients report a refused login on the side, and keep trying."""
    if re.search("_AUTHENTICATION|AuthenticationFailed|(?i:alert)", str(error)):
        print(error, file=sys.stderr, flush=True)
        os._exit(1)


def for_confluent():
    from confluent_kafka import libversion

    if not LOGIN:
        return {}
    settings = {**LOGIN, "error_cb": end_if_refused}
    if LOGIN.get("sasl.mechanism") == "OAUTHBEARER" and libversion()[1] < 0x02010000:  # Debian's is built without OIDC
        settings = {key: value for key, value in settings.items() if not key.startswith("sasl.oauthbearer.")} | {"oauth_cb": lambda _: token()}
    return settings


def for_kafka_python():
    names = {"security.protocol": "security_protocol", "ssl.ca.location": "ssl_cafile", "ssl.certificate.location": "ssl_certfile",
             "ssl.key.location": "ssl_keyfile", "sasl.mechanism": "sasl_mechanism", "sasl.username": "sasl_plain_username",
             "sasl.password": "sasl_plain_password"}
    settings = {names[key]: value for key, value in LOGIN.items() if key in names}
    if LOGIN:
        class Refusals(logging.Handler):
            def emit(self, record):
                end_if_refused(self.format(record))
        logging.getLogger("kafka").addHandler(Refusals(logging.WARNING))
    if LOGIN.get("sasl.mechanism") == "OAUTHBEARER":
        try:
            from kafka.net.sasl.oauth import AbstractTokenProvider
        except ImportError:
            from kafka.oauth import AbstractTokenProvider

        class Provider(AbstractTokenProvider):
            def token(self):
                return token()[0]
        settings["sasl_oauth_token_provider"] = Provider()
    return settings
