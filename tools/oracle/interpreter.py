"""Run LocalStack 4.14.0 without Docker, as a reference States Language interpreter.

Usage: python interpreter.py PORT WORKDIR
SFN_MOCK_CONFIG is the path of the mocked task results.
Listens on 127.0.0.1 and makes no outbound requests.
"""

import os
import pathlib
import sys

port, work = sys.argv[1], pathlib.Path(sys.argv[2]).resolve()
os.environ.update(
    # The default server ignores the host and listens on every interface.
    GATEWAY_SERVER="hypercorn",
    GATEWAY_LISTEN=f"127.0.0.1:{port}",
    LOCALSTACK_HOST=f"127.0.0.1:{port}",
    DNS_ADDRESS="0",
    SKIP_SSL_CERT_DOWNLOAD="1",
    DISABLE_EVENTS="1",
    FILESYSTEM_ROOT=str(work),
    AWS_ACCESS_KEY_ID="test",
    AWS_SECRET_ACCESS_KEY="test",
)

from localstack.runtime.main import main

sys.argv = sys.argv[:1]
main()
