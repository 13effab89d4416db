import { randomBytes } from 'node:crypto';
import { ulid } from 'ulid';
import { systemClock, systemTimer } from '../../../adapters/shared/system-clock.ts';
import { ClusterLocation, identifyClusters } from '../../../contracts/deployment/clusters.ts';
import type { Inventory } from '../../../core/platform/ports/cluster.ts';
import type { Site } from '../../../core/platform/ports/configuration.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import type { Clock, IdGenerator, Timer } from '../../../core/platform/ports/time.ts';
import { isRecording, isRecordingOf } from '../../../shared/llm/recording.ts';
import { readClusterFile } from './cluster-file.ts';
import { memoizePort } from './factory.ts';

/** The system clock. */
export const clock = (): Clock => systemClock;

/** Generates ULIDs and 256-bit secrets. */
export const ids = (): IdGenerator => ({ next: () => ulid(), secret: () => randomBytes(32).toString('base64url') });

/** The deployment's public URL and sign-in configuration. */
export const site = memoizePort((environment): Site => {
  const url = environment('SITE_URL');
  const signIn = { kind: 'oidc', issuer: environment('ISSUER'), client: environment('CLIENT_ID') } as const;
  const llm = environment('LLM_PROVIDER') !== undefined && !isRecording(environment('LLM_MODEL') ?? '');
  return {
    getConfig: () => ({ mode: 'aws', url, demo: false, llm, signIn, webSocketPath: '/live' }),
    hasEmail: environment('EMAIL_ENABLED') === 'true',
    receivesAlarms: environment('RECEIVES_ALARMS') !== 'false',
  };
});

/** Whether the stack has a model, or a recording for an incident. */
export const models = memoizePort((environment): Ports['models'] => {
  const model = environment('LLM_MODEL') ?? '';
  const isConfigured = environment('LLM_PROVIDER') !== undefined;
  return { isAvailableFor: (incident) => isConfigured && (!isRecording(model) || isRecordingOf(model, incident)) };
});

/** The names of the stack's clusters, and whether its IAM policies allow more tenants. */
export const inventory = memoizePort((environment): Inventory => {
  const home = { account: environment('ACCOUNT_ID'), region: process.env.AWS_REGION ?? '' };
  return {
    clusters: identifyClusters(readClusterFile(environment, ClusterLocation), home),
    defaultCluster: environment('DEFAULT_CLUSTER'),
    aws: { account: environment('ACCOUNT_ID'), regions: environment('TARGET_REGIONS')?.split(',') ?? [] },
    isMultiTenant: environment('MULTI_TENANT') === 'true',
  };
});

/** Waits in real time. */
export const timer = (): Timer => systemTimer;
