"""Renders each RedisInstance into a Deployment that it owns, and overwrites direct edits of that Deployment."""

import json
import logging
import os
import ssl
import time
import urllib.request

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(message)s")
account = "/var/run/secrets/kubernetes.io/serviceaccount/"
trust = ssl.create_default_context(cafile=account + "ca.crt")
namespace = os.environ["WATCH_NAMESPACE"]
generations = {}


def call(group, path, applied=None):
    url = f"https://{os.environ['KUBERNETES_SERVICE_HOST']}/apis/{group}/v1/namespaces/{namespace}/{path}"
    with open(account + "token") as token:
        headers = {"Authorization": "Bearer " + token.read(), "Content-Type": "application/apply-patch+yaml"}
    if applied:
        url += "?fieldManager=redis-operator&force=true"
    request = urllib.request.Request(url, applied and json.dumps(applied).encode(), headers, method=applied and "PATCH")
    with urllib.request.urlopen(request, context=trust, timeout=10) as response:
        return json.load(response)


def render(instance):
    name, spec = instance["metadata"]["name"], instance["spec"]
    labels = {"app.kubernetes.io/name": name, "app.kubernetes.io/managed-by": "redis-operator"}
    owner = {
        "apiVersion": instance["apiVersion"],
        "kind": instance["kind"],
        "name": name,
        "uid": instance["metadata"]["uid"],
    }
    parameters = [word for key, value in sorted(spec["parameters"].items()) for word in ("--" + key, str(value))]
    container = {
        "name": "redis",
        "image": "redis:" + spec["version"],
        "command": ["redis-server"],
        "args": ["--requirepass", "$(REDISCLI_AUTH)", *parameters],
        "env": [{"name": "REDISCLI_AUTH", "valueFrom": {"secretKeyRef": spec["auth"]}}],
        "ports": [{"name": "redis", "containerPort": 6379}],
        "readinessProbe": {"tcpSocket": {"port": "redis"}, "periodSeconds": 5, "timeoutSeconds": 5},
        "resources": spec["resources"],
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "labels": labels, "ownerReferences": [{**owner, "controller": True}]},
        "spec": {
            "replicas": 1,
            "strategy": {"type": "Recreate"},
            "selector": {"matchLabels": labels},
            "template": {
                "metadata": {"labels": labels},
                "spec": {"terminationGracePeriodSeconds": 3, "containers": [container]},
            },
        },
    }


def reconcile(instance):
    name = instance["metadata"]["name"]
    deployment = call("apps", "deployments/" + name, render(instance))
    if generations.get(name) != deployment["metadata"]["generation"]:
        generations[name] = deployment["metadata"]["generation"]
        logging.info("reconciled the Deployment of RedisInstance %s/%s", namespace, name)
    phase = "Ready" if deployment.get("status", {}).get("readyReplicas") else "Progressing"
    status = {"phase": phase, "observedGeneration": instance["metadata"]["generation"]}
    if instance.get("status") != status:
        applied = {"apiVersion": instance["apiVersion"], "kind": instance["kind"], "status": status}
        call("data.example.com", f"redisinstances/{name}/status", applied)


while True:
    try:
        for instance in call("data.example.com", "redisinstances")["items"]:
            reconcile(instance)
    except (OSError, KeyError) as error:
        logging.error("could not reconcile: %r", error)
    time.sleep(4)
