"""Evaluate each AWS request of a Lambda function against its role's policies. Imported by ministack_strict.py.

A denied request fails if MENDGATE_ENFORCE_IAM is set, and is served otherwise. Each distinct result is
appended to iam.jsonl, and denials are also logged. The evaluator is MiniStack's. This module adds what it lacks:
1. Role sessions for functions while AUTH is off.
2. The escapes ${*}, ${?} and ${$} in patterns.
3. The actions, resources and condition keys of some requests, from the AWS Service Authorization Reference.
"""

import functools
import hashlib
import json
import logging
import os
import re

from ministack import app
from ministack.core import iam_actions, iam_evaluator as iam, lambda_runtime
from ministack.services import ecs, lambda_svc, sts, tagging

ACCOUNT = "000000000000"
IS_ENFORCED = bool(os.environ.pop("MENDGATE_ENFORCE_IAM", None))
logger = logging.getLogger("iam")
results = open("iam.jsonl", "a", buffering=1)  # noqa: SIM115 (open until the process exits)
# One line for each invocation and each permission that a request needs, for the counts in docs/performance.md.
requests = open("requests.log", "a", buffering=1)  # noqa: SIM115 (open until the process exits)
# The state machine ARN of each task token. Filled by ministack_strict.py.
machines_by_token = {}


# 1. role sessions ---------------------------------------------------------------------------------
def create_role_session(config):
    role, function = config["Role"].rsplit("/", 1)[-1], config["FunctionName"]
    arn = f"arn:aws:sts::{ACCOUNT}:assumed-role/{role}/{function}"
    key = "ASIA" + hashlib.sha256(arn.encode()).hexdigest()[:16].upper()
    sts.register_session(key, {"Arn": arn, "UserId": function, "SecretAccessKey": "test", "SessionToken": "test"})
    return {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": "test", "AWS_SESSION_TOKEN": "test"}


lambda_runtime.execution_credentials = create_role_session

# 2. escapes ---------------------------------------------------------------------------------------
SPECIAL = {"*": ".*", "?": ".", "${*}": r"\*", "${?}": r"\?", "${$}": r"\$"}


@functools.cache
def compile_pattern(pattern, ignore_case):
    parts = [SPECIAL.get(part, re.escape(part)) for part in re.findall(r"\$\{[*?$]\}|.", pattern)]
    return re.compile("".join(parts) + r"\Z", re.IGNORECASE if ignore_case else 0)


iam._fnmatch_compile = compile_pattern


# 3. required permissions --------------------------------------------------------------------------
def get_leading_keys(request):
    item = request.get("Item") or request.get("Key") or {}
    key = item.get("pk")
    if condition := re.search(r"= *(:\w+)", request.get("KeyConditionExpression", "")):
        key = request["ExpressionAttributeValues"][condition[1]]
    # ForAllValues accepts an absent key, so an unknown one must have a value.
    return {"dynamodb:LeadingKeys": [key["S"] if key else "(unknown)"]}


def list_table_permissions(action, request, region):
    items = request.get("TransactItems", [])
    operations = [(f"dynamodb:{kind}Item", detail) for item in items for kind, detail in item.items()]
    for name, detail in operations or [(action, request)]:
        for table in iam_actions.dynamodb_resource_arns(json.dumps(detail), region, ACCOUNT) or ["*"]:
            yield name, table, get_leading_keys(detail)


def list_email_permissions(request, prefix):
    """As in the SES sandbox, where each recipient is a verified identity that is authorized too."""
    sender = request["FromEmailAddress"].split("<")[-1].rstrip(">")
    recipients = [address for addresses in request["Destination"].values() for address in addresses]
    for address in [sender, *recipients]:
        yield "ses:SendEmail", f"{prefix}identity/{address}", {"ses:FromAddress": sender}
    if name := request.get("ConfigurationSetName"):
        yield "ses:SendEmail", f"{prefix}configuration-set/{name}", {}


def list_model_permissions(model, region):
    """An inference profile also needs the permission on the model that it routes to."""
    foundation = re.sub(r"^(global|us|eu|apac)\.", "", model)
    yield "bedrock:InvokeModel", f"arn:aws:bedrock:{region}::foundation-model/{foundation}", {}
    if foundation != model:
        yield "bedrock:InvokeModel", f"arn:aws:bedrock:{region}:{ACCOUNT}:inference-profile/{model}", {}


def list_permissions(service, region, method, path, headers, body, query):
    """Return the (action, resource, condition keys) that a request needs. An unrecognized request matches no policy."""
    prefix = f"arn:aws:{service}:{region}:{ACCOUNT}:"
    if service == "aoss":
        return [("aoss:APIAccessAll", f"{prefix}collection/{headers['host'].split('.')[0]}", {})]
    if service == "cloudcontrolapi":
        return [(f"cloudformation:{headers['x-amz-target'].split('.')[-1]}", "*", {})]
    # CloudWatch User Guide, "IAM permissions for PromQL".
    if service == "monitoring" and path.startswith("/api/v1/"):
        return [(f"cloudwatch:{name}", "*", {}) for name in ("GetMetricData", "ListMetrics")]
    if service == "execute-api":
        api, stage, rest = path.removeprefix("/_aws/execute-api/").split("/", 2)
        return [("execute-api:ManageConnections", f"{prefix}{api}/{stage}/{method}/{rest}", {})]
    if service == "ses" and path.endswith("/outbound-emails"):
        return list_email_permissions(json.loads(body), prefix)
    if service == "bedrock" and path.endswith(("/invoke", "/converse")):
        return list_model_permissions(path.split("/")[2], region)

    params = app._routing_params(method, path, headers, body, query)
    request = (method, path, headers, body, params)
    action = iam_actions.extract_iam_action(service, *request) or f"{service}:Unknown"
    resource = iam_actions.extract_resource_arn(service, *request, region, ACCOUNT)
    if service == "dynamodb":
        return list_table_permissions(action, json.loads(body), region)
    if service == "s3":
        return [(name, arn, {}) for name, arn in [(action, resource), *iam_actions.s3_additional_checks(*request)]]
    if service == "kms":
        context = json.loads(body).get("EncryptionContext", {})
        return [(action, resource, {f"kms:EncryptionContext:{name}": value for name, value in context.items()})]
    if service == "secretsmanager":
        return list_secret_permissions(action, resource, json.loads(body))
    if service == "lambda" and path.endswith("/concurrency"):
        return [(f"lambda:{method.title()}FunctionConcurrency", f"{prefix}function:{path.split('/')[-2]}", {})]
    if service == "lambda" and method == "PUT" and "/event-source-mappings/" in path:
        action = "lambda:UpdateEventSourceMapping"
        uuid = path.rstrip("/").rsplit("/", 1)[-1]
        function = lambda_svc._esms.get(uuid, {}).get("FunctionArn", "(unknown)")
        return [(action, f"{prefix}event-source-mapping:{uuid}", {"lambda:FunctionArn": function})]
    if action == "logs:FilterLogEvents":
        return [(action, f"{resource.removesuffix(':*')}:log-stream:", {})]
    if action == "ecs:UpdateService":
        return list_service_permissions(action, json.loads(body), prefix)
    if action == "ecs:RegisterTaskDefinition":
        return list_registration_permissions(action, json.loads(body), prefix)
    if action.startswith("states:SendTask"):
        return [(action, machines_by_token.get(json.loads(body)["taskToken"], "*"), {})]
    if action == "sts:AssumeRole" and "SourceIdentity" in params:
        return [(action, resource, {}), ("sts:SetSourceIdentity", resource, {})]
    if service == "sqs":
        return [(action.removesuffix("Batch"), resource, {})]
    return [] if action == "sts:GetCallerIdentity" else [(action, resource, {})]


def list_service_permissions(action, request, prefix):
    """Deploying a task definition passes its roles to the tasks."""
    yield action, f"{prefix}service/{request.get('cluster', 'default')}/{request['service']}", {}
    yield from list_passed_roles(ecs._task_defs.get(request.get("taskDefinition", "").rsplit("/", 1)[-1], {}))


def list_registration_permissions(action, request, prefix):
    """The revision has no number yet. See the ECS Developer Guide, "Grant permission to tag resources on creation"."""
    resource = f"{prefix}task-definition/{request['family']}:*"
    yield action, resource, {}
    if request.get("tags"):
        yield "ecs:TagResource", resource, {"ecs:CreateAction": "RegisterTaskDefinition"}
    yield from list_passed_roles(request)


def list_passed_roles(definition):
    for role in filter(None, map(definition.get, ["taskRoleArn", "executionRoleArn"])):
        yield "iam:PassRole", role, {"iam:PassedToService": "ecs-tasks.amazonaws.com"}


def list_secret_permissions(action, resource, request):
    tags = tagging.resource_tags(resource) or {}
    # A secret that does not exist yet has no random suffix.
    if resource.endswith(f":secret:{request.get('SecretId') or request.get('Name')}"):
        resource += "-XXXXXX"
    yield action, resource, {f"aws:ResourceTag/{name}": value for name, value in tags.items()}
    if request.get("Tags"):
        yield "secretsmanager:TagResource", resource, {}


# evaluation ---------------------------------------------------------------------------------------
@functools.lru_cache(maxsize=100_000)
def record(line, allowed):
    results.write(line + "\n")
    if not allowed:
        logger.warning("IAM would deny %s", line)


def check_request(method, path, headers, body, query):
    """Record each permission that a request needs. Return the (service, action, principal) of those that are denied."""
    scope = re.search(r"Credential=(\w+)/\d+/([\w-]+)/([\w-]+)/", headers.get("authorization", ""))
    if scope is None or scope[1] not in sts._sessions:
        return []
    key, region, service = scope.groups()
    principal = iam.resolve_principal(key, ACCOUNT)
    if isinstance(principal, iam.AuthError) or "/cdk-" in principal.arn:
        return []
    denied = []
    for action, resource, keys in list_permissions(service, region, method, path, headers, body, query):
        context = iam.EvalContext(
            principal.arn,
            principal.type,
            ACCOUNT,
            action,
            resource,
            region,
            secure_transport=True,
            service_context={name.lower(): value for name, value in keys.items()},
        )
        allowed = iam.evaluate(context, principal.policies, *principal.limits).decision == "Allow"
        caller = principal.arn.rsplit("/", 1)[-1]
        requests.write(f"{caller} {action}\n")
        record(
            json.dumps({"caller": caller, "action": action, "resource": resource, "keys": keys, "allowed": allowed}),
            allowed,
        )
        if not allowed:
            denied.append((service, action, principal.arn))
    return denied


# MiniStack calls this for every request as soon as it has read the body.
handle_shortcuts = app._handle_post_body_shortcuts


async def check_and_handle(method, path, headers, body, query, request_id):
    denied = check_request(method, path, headers, body, query)
    if denied and IS_ENFORCED:
        return iam_actions.access_denied_response(*denied[0], request_id, headers=headers)
    return await handle_shortcuts(method, path, headers, body, query, request_id)


app._handle_post_body_shortcuts = check_and_handle
