"""Runs LocalStack 4.14.0 without Docker, on port 4566 of every interface. Use run.ts, which isolates it.

Usage: python start.py WORK_DIR JAVA DYNAMODB_JARS NODE
Two parts are replaced: Lambda functions run as Node.js subprocesses, and DynamoDB Local comes from Maven.
"""

import json
import os
import subprocess
import sys
import threading
from pathlib import Path

work, java, jars, node = sys.argv[1:]
os.environ.update(
    # As in the `docker run` command of docs/guides/aws-emulator.md.
    PROVIDER_OVERRIDE_DYNAMODB="v2",
    PROVIDER_OVERRIDE_DYNAMODBSTREAMS="v2",
    LAMBDA_RUNTIME_ENVIRONMENT_TIMEOUT="120",
    # For running outside the image, and offline.
    GATEWAY_LISTEN="0.0.0.0:4566",
    FILESYSTEM_ROOT=f"{work}/root",
    DNS_ADDRESS="0",
    SKIP_SSL_CERT_DOWNLOAD="1",
    DISABLE_EVENTS="1",
    AWS_ACCESS_KEY_ID="test",
    AWS_SECRET_ACCESS_KEY="test",
)

# LocalStack reads its configuration when it is imported.
from localstack.services.dynamodb import packages, server
from localstack.services.lambda_.invocation import runtime_executor
from localstack.services.lambda_.invocation.lambda_models import InvocationResult

packages.DynamoDBLocalPackageInstaller.install = lambda self, target=None: None
packages.DynamoDBLocalPackageInstaller.get_java_env_vars = lambda self: {}
server.DynamodbServer._create_shell_command = lambda self: [
    java,
    "-Xmx256m",
    f"-Dsqlite4java.library.path={jars}",
    "-cp",
    f"{jars}/*",
    "com.amazonaws.services.dynamodbv2.local.main.ServerRunner",
    "-port",
    str(self.port),
    "-inMemory",
    "-disableTelemetry",
]

extraction = threading.Lock()


def extract_once(code):
    """Returns a directory that all functions with this code share. Node.js keys its compile cache by path."""
    root = Path(work, f"code-{code.code_sha256.replace('/', '_')}")
    with extraction:
        if not root.exists():
            code.prepare_for_execution()
            # LocalStack deletes its own copy together with the function.
            code.get_unzipped_code_location().rename(root)
    return root


class SubprocessExecutor(runtime_executor.RuntimeExecutor):
    """Runs one function instance in worker.ts, with no time or memory limit."""

    def start(self, env):
        root = extract_once(self.function_version.config.code)
        env = {key: str(value) for key, value in env.items()} | {"LAMBDA_TASK_ROOT": str(root)}
        env["NODE_COMPILE_CACHE"] = f"{work}/compile-cache"
        read, write = os.pipe()
        with open(f"{work}/{env['AWS_LAMBDA_FUNCTION_NAME']}.log", "a") as log:
            self.process = subprocess.Popen(
                [node, Path(__file__).with_name("worker.ts"), str(write)],
                cwd=root,
                env=env,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                pass_fds=[write],
                text=True,
            )
        os.close(write)
        self.results = os.fdopen(read)

    def invoke(self, payload):
        print(json.dumps(payload), file=self.process.stdin, flush=True)
        result = json.loads(self.results.readline())
        # Like Lambda's runtime, it logs an uncaught error, which LocalStack stores in CloudWatch Logs.
        logs = "" if result["ok"] else f"ERROR\tInvoke Error\t{result['body']}"
        return InvocationResult(payload["invoke-id"], result["body"].encode(), not result["ok"], logs)

    def stop(self):
        self.process.kill()

    def get_address(self):
        return "127.0.0.1"

    def get_endpoint_from_executor(self):
        return "127.0.0.1"

    def get_runtime_endpoint(self):
        return "http://127.0.0.1:4566"

    def get_logs(self):
        return ""

    @classmethod
    def prepare_version(cls, version):
        pass

    @classmethod
    def cleanup_version(cls, version):
        pass


runtime_executor.get_runtime_executor = lambda: SubprocessExecutor

from localstack.runtime.main import main

sys.argv = sys.argv[:1]
main()
