"""Parks the Deployments that match a selector, and brings them back when they no longer match."""

import json
import logging
import os
import ssl
import time
import urllib.parse
import urllib.request

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(message)s")
account = "/var/run/secrets/kubernetes.io/serviceaccount/"
trust = ssl.create_default_context(cafile=account + "ca.crt")
namespace, selector = os.environ["WATCH_NAMESPACE"], os.environ["SELECTOR"]
url = f"https://{os.environ['KUBERNETES_SERVICE_HOST']}/apis/apps/v1/namespaces/{namespace}/deployments"
saved = "capacity.example.com/original-replicas"


def call(path, patch=None):
    with open(account + "token") as token:
        headers = {"Authorization": "Bearer " + token.read(), "Content-Type": "application/merge-patch+json"}
    request = urllib.request.Request(
        url + path, patch and json.dumps(patch).encode(), headers, method=patch and "PATCH"
    )
    with urllib.request.urlopen(request, context=trust, timeout=10) as response:
        return json.load(response)


def scale(name, replicas, original):
    call(
        f"/{name}?fieldManager=capacity-manager",
        {"metadata": {"annotations": {saved: original}}, "spec": {"replicas": replicas}},
    )
    logging.info("scaled deployment %s/%s to %s", namespace, name, replicas)


def reconcile():
    matching = {item["metadata"]["name"] for item in call("?labelSelector=" + urllib.parse.quote(selector))["items"]}
    for item in call("")["items"]:
        name, replicas = item["metadata"]["name"], item["spec"]["replicas"]
        original = item["metadata"].get("annotations", {}).get(saved)
        if name in matching and replicas > 0:
            scale(name, 0, original or str(replicas))
        elif name not in matching and original:
            scale(name, int(original), None)


logging.info("parking deployments in %s that match %s", namespace, selector)
while True:
    try:
        reconcile()
    except OSError as error:
        logging.error("could not reconcile: %s", error)
    time.sleep(10)
