/** A known difference between MiniStack and AWS. Most have a test with the same ID. */
export interface EmulatorDifference {
  readonly id: string;
  readonly feature: string;
  readonly ministack: string;
  readonly aws: string;
  readonly workaround: string;
  /** Why the difference has no test. */
  readonly untestedReason?: string;
}

/** Differences in MiniStack 1.6.4 that the strict launcher does not patch. Printed after every run. */
export const differences: readonly EmulatorDifference[] = [
  {
    id: 'stream-failures',
    feature: 'stream record reported as a batch item failure',
    ministack: 'is skipped permanently',
    aws: 'is retried, then sent to the failure destination',
    workaround: 'the sweeper retries the row; test/integration/functions covers the batch response',
  },
  {
    id: 'machine-aliases',
    feature: 'state machine versions and aliases in CloudFormation',
    ministack: 'unsupported; the template is rejected',
    aws: 'supported',
    workaround: 'deploy with mendgate:start=latest',
  },
  {
    id: 'layers',
    feature: 'Lambda layers',
    ministack: 'are not mounted',
    aws: 'are mounted at /opt',
    workaround: 'deploy with mendgate:defaultConfig',
  },
  {
    id: 'permissions',
    feature: 'credentials, trust policies and resource policies',
    ministack: 'are not checked',
    aws: 'are enforced',
    workaround: 'the launcher enforces role policies; test/integration/cdk checks the others in the template',
  },
  {
    id: 'cloudfront-origin',
    feature: 'CloudFront distribution',
    ministack: 'rejects plain HTTP, but cannot resolve the API Gateway origin',
    aws: 'forwards requests to API Gateway',
    workaround: 'call API Gateway directly',
  },
  {
    id: 'missing-path',
    feature: 'unresolved path in Parameters',
    ministack: 'is null',
    aws: 'fails with States.Runtime',
    workaround: 'src/asl matches AWS, so local mode tests detect it',
  },
  {
    id: 'large-output',
    feature: 'an output over 256 KiB',
    ministack: 'is accepted',
    aws: 'fails with States.DataLimitExceeded',
    workaround: 'src/asl matches AWS, and states pass references',
  },
  {
    id: 'audit-deletes',
    feature: 'append-only policy of the audit table',
    ministack: 'allows deletes',
    aws: 'denies deletes to all principals',
    workaround: 'test/integration/cdk checks the policy in the template',
  },
  {
    id: 'websocket-rejection',
    feature: 'WebSocket whose $connect handler returns 401',
    ministack: 'is rejected with 403',
    aws: 'is rejected with 401',
    workaround: 'clients do not depend on the status code',
  },
  {
    id: 'websocket-responses',
    feature: '$default handler result without a route response',
    ministack: 'is sent to the client',
    aws: 'is discarded',
    workaround: 'send messages only with PostToConnection; tests wait for specific messages',
  },
  {
    id: 'jitter',
    feature: 'Retry jitter',
    ministack: 'is ignored',
    aws: 'spreads retries',
    workaround: 'not needed',
    untestedReason: 'detection would take many retries',
  },
  {
    id: 'long-waits',
    feature: 'a Wait of more than a minute',
    ministack: 'ends after 60 s',
    aws: 'waits for the full duration',
    workaround: 'tests use shorter waits; approval expiry uses task timeouts, which work',
    untestedReason: 'the check would take a minute',
  },
  {
    id: 'processor',
    feature: 'Lambda execution environment',
    ministack: 'host CPU and Node version, with no memory limit',
    aws: 'arm64, nodejs26.x, memory as configured',
    workaround: 'the bundles contain no native code',
    untestedReason: 'inherent in running functions as local processes',
  },
  {
    id: 'restarts',
    feature: 'executions after a restart',
    ministack: 'are lost',
    aws: 'are durable',
    workaround: 'tests do not restart the emulator',
    untestedReason: 'inherent in an in-memory emulator',
  },
];
