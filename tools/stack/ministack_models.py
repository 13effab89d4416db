"""Add OpenSearch Serverless and working Bedrock calls to MiniStack. Imported by ministack_strict.py.

1. The OpenSearch Serverless resource types deploy. Their policies are not enforced. Every collection is served by the
   OpenSearch at MENDGATE_OPENSEARCH_URL, and responds with 503 if that is unset.
2. Lambda functions can resolve the hostname of a collection.
3. A vector mapping that names an engine is rejected, as on NextGen collections. Other mappings get Lucene.
4. Converse and Titan embeddings are served by the OpenAI-compatible API at MENDGATE_MODELS_URL. If that is unset or
   fails, the call fails, with the same error if that has Bedrock's header x-amzn-errortype.
   Unpatched, MiniStack returns a fixed text as a success.
5. Every model that Converse serves is in the catalog, as an active one.
"""

import json
import os
import time
import urllib.error
import urllib.parse
import urllib.request

from ministack.core import lambda_runtime
from ministack.services import bedrock as catalog, bedrock_runtime as bedrock, opensearchserverless as aoss
from ministack.services.cloudformation.provisioners import _RESOURCE_HANDLERS as resource_handlers

OPENSEARCH_HOST = urllib.parse.urlsplit(os.environ.pop("MENDGATE_OPENSEARCH_URL", "")).netloc
MODELS_URL = os.environ.pop("MENDGATE_MODELS_URL", "").rstrip("/")
JSON_HEADERS = {"Content-Type": "application/json"}


# 1. resource types --------------------------------------------------------------------------------
def create_collection(_logical_id, props, _stack):
    if aoss._find_by_name(props["Name"]) is None:
        aoss._create_collection(
            {"name": props["Name"], "type": props["Type"], "encryptionConfig": {"aWSOwnedKey": True}}
        )
    found = aoss._find_by_name(props["Name"])
    return found["id"], {"Id": found["id"], "Arn": found["arn"], "CollectionEndpoint": found["collectionEndpoint"]}


aoss._start_provisioning = lambda collection: collection.update(status="ACTIVE", _Engine=OPENSEARCH_HOST)
resource_handlers["AWS::OpenSearchServerless::Collection"] = {
    "create": create_collection,
    "delete": lambda physical_id, _props: aoss._delete_collection({"id": physical_id}),
}
for kind in ("CollectionGroup", "SecurityPolicy", "AccessPolicy"):
    resource_handlers[f"AWS::OpenSearchServerless::{kind}"] = {
        "create": lambda _logical_id, props, _stack: (props["Name"], {}),
        "delete": lambda _physical_id, _props: None,
    }

# 2. collection hostnames --------------------------------------------------------------------------
# A hostname that ends in an IP address is not a valid URL, and not every system resolves subdomains of localhost.
aoss._MINISTACK_HOST = "localhost"
lambda_runtime._NODEJS_WORKER_SCRIPT = (
    """{
  const dns = require("dns"), { lookup } = dns;
  dns.lookup = (host, ...rest) => lookup(host.endsWith(".aoss.localhost") ? "127.0.0.1" : host, ...rest);
}
"""
    + lambda_runtime._NODEJS_WORKER_SCRIPT
)

# 3. vector mappings -------------------------------------------------------------------------------
proxy = aoss._proxy


def proxy_with_lucene(engine, method, target, headers, body):
    if target.split("?")[0].endswith("/_mapping") and body:
        mapping = json.loads(body)
        for field in mapping.get("properties", {}).values():
            if field.get("type") == "knn_vector":
                if "engine" in field.setdefault("method", {"name": "hnsw"}):
                    return aoss._aoss_error(
                        400, "Field parameter 'engine' is not supported", "illegal_argument_exception"
                    )
                field["method"]["engine"] = "lucene"
        body = json.dumps(mapping).encode()
    return proxy(engine, method, target, headers, body)


aoss._proxy = proxy_with_lucene


# 4. Bedrock ---------------------------------------------------------------------------------------
def call_model(path, payload, to_bedrock):
    if not MODELS_URL:
        return bedrock._error("AccessDeniedException", "Start the emulator with --models to use Bedrock", 403)
    request = urllib.request.Request(MODELS_URL + path, json.dumps(payload).encode(), JSON_HEADERS)
    try:
        with urllib.request.urlopen(request, timeout=300) as response:
            return 200, dict(JSON_HEADERS), json.dumps(to_bedrock(json.load(response))).encode()
    except OSError as error:
        if isinstance(error, urllib.error.HTTPError) and (name := error.headers.get("x-amzn-errortype")):
            status, headers, body = bedrock._error(name, str(error), error.code)
            return status, {**headers, "x-amzn-errortype": name}, body
        status = error.code if isinstance(error, urllib.error.HTTPError) else 503
        names = {400: "ValidationException", 403: "AccessDeniedException", 429: "ThrottlingException"}
        return bedrock._error(
            names.get(status, "ServiceUnavailableException"), str(error), status if status in names else 503
        )


def split_results(message):
    """MiniStack would put the text of a message before its tool results, which must directly follow their calls."""
    results = [block for block in message["content"] if "toolResult" in block]
    others = [block for block in message["content"] if "toolResult" not in block]
    return [{**message, "content": blocks} for blocks in (results, others) if blocks]


def converse(model, _headers, body):
    request, started = json.loads(body), int(time.time() * 1000)
    if invalid := bedrock._validate_converse_request(request):
        return invalid
    messages, system, config = request["messages"], request.get("system", []), request.get("inferenceConfig", {})
    tools, tool_choice = bedrock._openai_tools(request.get("toolConfig"))
    payload = {
        "model": model,
        "messages": bedrock._openai_messages([part for item in messages for part in split_results(item)], system),
        "tools": tools or None,
        "tool_choice": tool_choice,
        "max_tokens": config.get("maxTokens"),
        "temperature": config.get("temperature"),
    }
    if text_format := request.get("outputConfig", {}).get("textFormat"):
        schema = text_format["structure"]["jsonSchema"]
        payload["response_format"] = {
            "type": "json_schema",
            "json_schema": {**schema, "schema": json.loads(schema["schema"])},
        }

    def to_bedrock(reply):
        choice, usage = reply["choices"][0], reply.get("usage", {})
        blocks, stop_reason = bedrock._converse_blocks_from_message(choice["message"])
        return bedrock._build_converse_response(
            model,
            messages,
            system,
            started,
            "",
            usage.get("prompt_tokens"),
            usage.get("completion_tokens"),
            blocks,
            "max_tokens" if choice["finish_reason"] == "length" else stop_reason,
        )

    return call_model(
        "/chat/completions", {key: value for key, value in payload.items() if value is not None}, to_bedrock
    )


invoke_model = bedrock._invoke_model


def invoke_model_with_titan(model, headers, body):
    if "titan-embed-text" not in model:
        return invoke_model(model, headers, body)
    request = json.loads(body)
    text, dimensions = request.get("inputText", ""), request.get("dimensions", 1024)
    if not 1 <= len(text) <= 50_000 or dimensions not in (256, 512, 1024):
        return bedrock._error("ValidationException", "Malformed input request", 400)

    def to_bedrock(reply):
        # Padding a smaller model's vector with zeros preserves cosine similarity.
        vector = (reply["data"][0]["embedding"] + [0] * dimensions)[:dimensions]
        return {"embedding": vector, "inputTextTokenCount": bedrock._estimate_tokens(text)}

    return call_model("/embeddings", {"model": model, "input": [text]}, to_bedrock)


bedrock._converse, bedrock._invoke_model = converse, invoke_model_with_titan

find_listed_model = catalog._find_model


def find_model(identifier):
    return find_listed_model(identifier) or (identifier, identifier, identifier.split(".")[0], ["TEXT"], ["TEXT"], True)


catalog._find_model = find_model
