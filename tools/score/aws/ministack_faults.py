"""Start the MiniStack of tools/stack, with the metrics and failures that AWS has and MiniStack lacks. See README.md."""

import json
import math
import os
import sys
import threading
import time
from datetime import UTC, datetime

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "stack"))
# It must be imported first, because it checks the version and patches MiniStack.
import ministack_strict as strict

# isort: split
import ministack_iam as iam
from ministack import app
from ministack.services import apigateway, cloudformation, cloudwatch, dynamodb, lambda_svc, sqs
from ministack.services.cloudformation import handlers, provisioners, stacks

NEEDED_MB, BURST_SECONDS, HISTORY_MINUTES = 310, 30, 180
JSON = {"Content-Type": "application/x-amz-json-1.0"}


def publish(service, dimensions, values):
    for name, value in values.items():
        cloudwatch.record_metric(f"AWS/{service}", name, value, dimensions=dimensions)


def wrap(module, name):
    """Replaces a function with one that gets the original as its first argument."""
    original = getattr(module, name)
    return lambda wrapper: setattr(module, name, lambda *args, **options: wrapper(original, *args, **options))


def refuse(kind, message):
    return 400, {**JSON}, json.dumps({"__type": kind, "message": message}).encode()


# MiniStack's alarms ignore dimensions, and it counts only direct invocations.
cloudwatch._evaluate_all_alarms = cloudwatch._evaluate_alarm = lambda_svc._emit_lambda_metrics = lambda *_, **__: None
# MiniStack scans every datapoint for expiry in each CloudWatch request, which blocks all services. None expires during a run.
cloudwatch._evict_old_metrics = lambda: None
lambda_svc._probe_peak_memory_mb = lambda func: min(NEEDED_MB, func["config"]["MemorySize"])
# A reservation also applies to published versions.
wrap(lambda_svc, "_reserved_concurrency")(
    lambda read, _, config: read(lambda_svc._functions[config["FunctionName"]], config)
)
# Lambda keeps a process whose handler throws. MiniStack would start a new one for every error.
HANDLER_FAILURE = "_msFail(err, { trace:"
if HANDLER_FAILURE not in strict.rt._NODEJS_WORKER_SCRIPT:
    raise SystemExit("ministack_faults: the Node worker script has changed")
strict.rt._NODEJS_WORKER_SCRIPT = strict.rt._NODEJS_WORKER_SCRIPT.replace(
    HANDLER_FAILURE, '_msFail(err, { status: "ok", trace:'
)
wrap(strict.rt.Worker, "invoke")(
    lambda invoke, *args, **options: (
        {**result, "status": "error"} if "payload" in (result := invoke(*args, **options)) else result
    )
)
# An update lets running invocations finish.
wrap(strict.rt, "kill_workers")(lambda kill, workers: threading.Timer(30, kill, [workers]).start())


@wrap(lambda_svc, "_execute_function_warm")
def run_handler(run, func, event, request_id):
    if func["config"]["MemorySize"] < NEEDED_MB:
        log = f"RequestId: {request_id} Error: Runtime exited with error: signal: killed\nRuntime.OutOfMemory"
        return {"error": True, "body": {"errorType": "Runtime.OutOfMemory"}, "log": log}
    result = run(func, event, request_id)
    if result.get("error") and not result.get("throttle"):
        error, now = result["body"], datetime.now(UTC).isoformat(timespec="milliseconds")[:-6]
        if error["errorType"] == "Sandbox.Timedout":
            result["log"] = f"{now}Z {request_id} {error['errorMessage']}"
        elif error["errorMessage"].startswith("Worker init failed: "):
            kind = (
                "Runtime.ImportModuleError"
                if "Cannot find module" in error["errorMessage"]
                else "Runtime.HandlerNotFound"
            )
            error = {"errorType": kind, "errorMessage": error["errorMessage"].split(": ", 1)[1].split("\n")[0]}
            result["log"] = f"{now}Z\tundefined\tERROR\tUncaught Exception \t{json.dumps(error, separators=(',', ':'))}"
        else:
            error["stack"] = error.pop("trace", [])
            result["log"] = f"{now}Z\t{request_id}\tERROR\tInvoke Error \t{json.dumps(error, separators=(',', ':'))}"
    return result


@wrap(lambda_svc, "_execute_function")
def count_invocation(execute, func, *args):
    name, version, start = func["config"]["FunctionName"], func["config"]["Version"], time.time()
    aliases = [
        alias for alias, value in lambda_svc._functions[name]["aliases"].items() if value["FunctionVersion"] == version
    ]
    running = lambda_svc._inflight.get(lambda_svc._inflight_key(func["config"]), 0) + 1
    result = execute(func, *args)
    values = (
        {"Throttles": 1}
        if result.get("throttle")
        else {
            "Throttles": 0,
            "Invocations": 1,
            "Errors": int(bool(result.get("error"))),
            "Duration": (time.time() - start) * 1000,
            "ConcurrentExecutions": running,
        }
    )
    resource = {"Resource": ":".join([name, *aliases])}
    for dimensions in [{}, resource, *([{**resource, "ExecutedVersion": version}] if aliases else [])]:
        publish("Lambda", {"FunctionName": name, **dimensions}, values)
    return result


@wrap(apigateway, "_invoke_lambda_proxy")
async def count_request(invoke, integration, api, *args, **options):
    start = time.time()
    response = await invoke(integration, api, *args, **options)
    latency = (time.time() - start) * 1000
    # API Gateway reports a throttled function as a server error. MiniStack answers 429.
    publish(
        "ApiGateway",
        {"ApiId": api},
        {"Count": 1, "4xx": 0, "5xx": int(response[0] >= 429), "Latency": latency, "IntegrationLatency": latency},
    )
    return response


def count_messages(queue, verb, count):
    if count:
        publish("SQS", {"QueueName": queue.replace(":", "/").rsplit("/", 1)[-1]}, {f"NumberOfMessages{verb}": count})


@wrap(sqs, "handle_request")
async def count_sent(handle, method, path, headers, body, query):
    response = await handle(method, path, headers, body, query)
    if headers.get("x-amz-target") == "AmazonSQS.SendMessage" and response[0] == 200:
        count_messages(json.loads(body)["QueueUrl"], "Sent", 1)
    return response


@wrap(lambda_svc, "_apply_filter_criteria")
def count_received(select, records, mapping):
    kept = select(records, mapping)
    count_messages(mapping["EventSourceArn"], "Received", len(records))
    count_messages(mapping["EventSourceArn"], "Deleted", len(records) - len(kept))
    return kept


wrap(sqs, "_delete_messages_for_esm")(
    lambda delete, url, handles: count_messages(url, "Deleted", len(handles)) or delete(url, handles)
)


def sample_queues():
    while not time.sleep(10):
        for url, queue in list(sqs._queues.items()):
            now, messages = time.time(), list(queue["messages"])
            visible = [message for message in messages if message["visible_at"] <= now]
            taken = [message for message in messages if message["visible_at"] > now and message["receive_count"]]
            publish(
                "SQS",
                {"QueueName": url.rsplit("/", 1)[-1]},
                {
                    "ApproximateNumberOfMessagesVisible": len(visible),
                    "ApproximateNumberOfMessagesNotVisible": len(taken),
                    "ApproximateNumberOfMessagesDelayed": len(messages) - len(visible) - len(taken),
                    "ApproximateAgeOfOldestMessage": max(
                        (int(now - message["sent_at"]) for message in visible + taken), default=0
                    ),
                    **{f"NumberOfMessages{verb}": 0 for verb in ("Sent", "Received", "Deleted")},
                },
            )


unused_capacity = {}


@wrap(dynamodb, "handle_request")
async def limit_writes(handle, method, path, headers, body, query):
    """A write takes one unit for each KB. See the DynamoDB Developer Guide, "Provisioned capacity mode"."""
    name = json.loads(body).get("TableName") if headers.get("x-amz-target", "").endswith(".PutItem") else None
    if name in dynamodb._tables:
        capacity, now = dynamodb._tables[name]["ProvisionedThroughput"]["WriteCapacityUnits"], time.time()
        units, at = unused_capacity.get(name, (0, 0))
        units = min(capacity * BURST_SECONDS, units + (now - at) * capacity)
        used = math.ceil(len(body) / 1024) if units > 0 else 0
        unused_capacity[name] = (units - used, now)
        publish(
            "DynamoDB",
            {"TableName": name},
            {"ConsumedWriteCapacityUnits": used} if used else {"WriteThrottleEvents": 1},
        )
        if not used:
            return refuse(
                "ProvisionedThroughputExceededException",
                "The level of configured provisioned throughput for the table was exceeded.",
            )
    return await handle(method, path, headers, body, query)


def describe_stack_resources(params):
    """Adds the search by physical ID."""
    wanted = handlers._p(params, "PhysicalResourceId")
    names = [
        stack["StackName"]
        for stack in cloudformation._stacks.values()
        if any(item.get("PhysicalResourceId") == wanted for item in stack.get("_resources", {}).values())
    ]
    return handlers._describe_stack_resources({**params, "StackName": names} if wanted and names else params)


unchanged = set()


@wrap(stacks, "_update_resource")
def note_unchanged(update, kind, physical_id, before, after, *args, **options):
    (unchanged.add if before == after else unchanged.discard)(physical_id)
    return update(kind, physical_id, before, after, *args, **options)


# CloudFormation has no event for a resource that an update leaves alone.
wrap(stacks, "_add_event")(
    lambda add, *args, **options: options.get("physical_id") in unchanged or add(*args, **options)
)


def with_concurrency(provision, position):
    """MiniStack's CloudFormation ignores a function's reserved concurrency. `position` is that of the new properties."""

    def run(*args, **options):
        result = provision(*args, **options)
        lambda_svc._functions[result[0]]["concurrency"] = args[position].get("ReservedConcurrentExecutions")
        return result

    return run


handlers._ACTION_HANDLERS["DescribeStackResources"] = describe_stack_resources
function_handlers = provisioners._RESOURCE_HANDLERS["AWS::Lambda::Function"]
for verb, position in (("create", 1), ("update", 2)):
    function_handlers[verb] = with_concurrency(function_handlers[verb], position)


def backdate_resources():
    at = time.time() - 3 * 86400
    for func in lambda_svc._functions.values():
        for version in [func, *func["versions"].values()]:
            version["config"]["LastModified"] = time.strftime("%Y-%m-%dT%H:%M:%S.000+0000", time.gmtime(at))
    for mapping in lambda_svc._esms.values():
        mapping["LastModified"] = int(at)
    for queue in sqs._queues.values():
        queue["attributes"].update(CreatedTimestamp=str(int(at)), LastModifiedTimestamp=str(int(at)))
    for table in dynamodb._tables.values():
        table["CreationDateTime"] = int(at)


def backfill_metrics():
    """Repeats the last 60 seconds of every metric in each minute before the present one."""
    now = time.time()
    minute = now // 60 * 60
    for points in list(cloudwatch._metrics.values()):
        if values := [point["Value"] for point in points if point["Timestamp"] > now - 60]:
            stats = {"SampleCount": len(values), "Sum": sum(values), "Minimum": min(values), "Maximum": max(values)}
            usual = {**points[0], "Value": sum(values) / len(values), "_stat": stats}
            earlier = [{**usual, "Timestamp": minute - 60 * age} for age in range(HISTORY_MINUTES, 0, -1)]
            points[:] = earlier + [point for point in points if point["Timestamp"] >= minute]


denials = []
iam.record = lambda line, allowed: allowed or denials.append(json.loads(line))


async def authorize(method, path, headers, body, query, request_id):
    if command := {"/backdate": backdate_resources, "/backfill": backfill_metrics}.get(path):
        command()
        return 200, {}, b"{}"
    denials.clear()
    iam.check_request(method, path, headers, body, query)
    if not denials:
        return await iam.handle_shortcuts(method, path, headers, body, query, request_id)
    caller, action, resource = (denials[0][key] for key in ("caller", "action", "resource"))
    role = lambda_svc._functions[caller]["config"]["Role"].rsplit("/", 1)[-1]
    return refuse(
        "AccessDeniedException",
        f"User: arn:aws:sts::{iam.ACCOUNT}:assumed-role/{role}/{caller} is not authorized to perform: "
        f"{action} on resource: {resource} because no identity-based policy allows the {action} action",
    )


app._handle_post_body_shortcuts = authorize
for target in (strict.exit_with_parent, sample_queues):
    threading.Thread(target=target, daemon=True).start()
app.main()
