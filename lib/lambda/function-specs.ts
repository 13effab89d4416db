import { routes as allRoutes, type RouteGroup, routeWiring } from '../../src/contracts/api/routes/registry.ts';
import type { ClusterIdentity } from '../../src/contracts/deployment/clusters.ts';
import {
  bulkheadPorts,
  type PortName,
  provisioningPorts,
  type StepId,
  stepWiring,
} from '../../src/contracts/deployment/wiring.ts';
import type { Partition } from '../iam/partitions.ts';

type SecretScope = 'webhooks' | 'repositories' | 'read-tokens' | 'link-key';

/** A Lambda function: the handlers it runs, and the limits on the permissions that their ports imply. */
export interface FunctionSpec {
  readonly routes?: readonly RouteGroup[];
  readonly steps?: readonly StepId[];
  /** The ports of a handler that is neither a route nor a step. */
  readonly ports?: readonly PortName[];
  /** Must be below the timeout of every state that invokes the function, so that a retry never overlaps an attempt. */
  readonly timeoutSeconds: number;
  /** Table partitions it may read besides `dataFormat`. Default: all, and the index. */
  readonly reads?: readonly Partition[];
  /** Table partitions it may write. Empty means read-only. */
  readonly writes: readonly Partition[];
  /** Further partitions in which it may put items, but not delete them. */
  readonly appends?: readonly Partition[];
  /** Further partitions in which it may only delete. */
  readonly deletes?: readonly Partition[];
  readonly clusterIdentity?: ClusterIdentity;
  /** Limits the `aws` port to the status of alarms, which the function reads with its own role. */
  readonly aws?: 'alarms';
  /** The secrets that its ports may access. Cluster credentials follow from `clusterIdentity` instead. */
  readonly secrets?: SecretScope | readonly SecretScope[];
  /**
   * How the `connectors` port sends requests: with the credentials, or through `connection-tester`. Without it, the port
   * can only describe connections.
   */
  readonly connections?: 'direct' | 'forwarded';
  readonly taskTokens?: 'encrypt' | 'decrypt';
  /** Its access to the search index. */
  readonly knowledge?: 'read' | 'write';
  /** IAM actions that its ports imply but its handlers never call. */
  readonly unusedActions?: readonly string[];
}

/** Below API Gateway's limit of 30 seconds. */
const apiTimeoutSeconds = 25;

/** Written when a user is added, and when an invited user first signs in. */
const userPartitions = ['users', 'owners', 'oidcSubjects', 'invitations', 'tenantAuditLog'] as const;

/** What every LLM function may write. Incidents, plans and approvals are in other partitions. */
const llmPartitions = ['llmResults', 'llmBudget', 'llmHealth'] as const;
/** Uploads are not yet redacted, so only the function that ingests them can read them. */
const uploadConsumerActions = ['s3:GetObject', 's3:DeleteObject', 's3:ListBucket'];

const specs = {
  'webhook-receiver': {
    routes: ['receive-webhook'],
    timeoutSeconds: apiTimeoutSeconds,
    reads: ['webhooks', 'tenants', 'settings', 'tenantAuditLog'],
    writes: [],
    secrets: 'webhooks',
  },
  'public-api': {
    routes: ['health', 'openapi', 'config', 'links'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: [],
    secrets: 'link-key',
  },
  // Also serves every route group that no other function lists.
  api: {
    timeoutSeconds: apiTimeoutSeconds,
    writes: [
      'idempotencyKeys',
      'incidents',
      'manifests',
      'schedules',
      'probeRuns',
      'learning',
      'silences',
      'history',
      'deadLetters',
      'retentionCursor',
      'tickets',
      'fingerprints',
      'correlationKeys',
      'llmResults',
      'privateThreads',
    ],
    appends: ['vetoes'],
  },
  // The only function that can change who and what may approve, so it must not parse alerts, logs or documents.
  'decision-api': {
    routes: [
      'approvals',
      'decisions',
      'feedback',
      'reviews',
      'overrides',
      'settings',
      'notes',
      'kill-switch',
      'autonomy',
      'runbooks',
      'me',
      'users',
      'tokens',
      'slack-link',
      'projects',
      'tenants',
    ],
    timeoutSeconds: apiTimeoutSeconds,
    writes: [
      ...userPartitions,
      'idempotencyKeys',
      'incidents',
      'fingerprints',
      'correlationKeys',
      'settings',
      'notes',
      'killSwitch',
      'learning',
      'autonomy',
      'runbooks',
      'activeRunbooks',
      'tokens',
      'slackAccounts',
      'projects',
      'tenants',
    ],
    appends: ['vetoes'],
    secrets: 'link-key',
  },
  'diagnosis-api': {
    routes: ['diagnoses', 'submissions', 'proposals', 'clusters', 'evidence-tests', 'repository-tests', 'setup'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['idempotencyKeys', 'reports', 'incidents', 'scanUsage'],
    appends: ['vetoes'],
    secrets: 'repositories',
    clusterIdentity: 'reader',
  },
  'webhook-admin-api': {
    routes: ['webhooks'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['tenantAuditLog', 'idempotencyKeys', 'webhooks'],
    secrets: 'webhooks',
  },
  'repository-admin-api': {
    routes: ['repositories'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['tenantAuditLog', 'idempotencyKeys', 'repositories'],
    unusedActions: ['secretsmanager:DeleteSecret'],
    secrets: 'repositories',
  },
  'knowledge-api': {
    routes: ['knowledge'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['tenantAuditLog', 'idempotencyKeys', 'documents', 'knowledgeJobs', 'uploadUsage', 'embeddingRun'],
    knowledge: 'read',
    unusedActions: uploadConsumerActions,
  },
  'connection-api': {
    routes: ['connections', 'evidence-sources'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['tenantAuditLog', 'namedConnections'],
  },
  'connection-tester': {
    steps: ['check-connection', 'send-check-request'],
    // A runbook's check may take 90 seconds.
    timeoutSeconds: 100,
    reads: ['namedConnections', 'projects'],
    writes: [],
    connections: 'direct',
  },
  'channel-api': {
    routes: ['channels', 'slack-events'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['idempotencyKeys', 'channels', 'channelHealth', 'incidents', 'llmResults', 'privateThreads'],
  },
  'channel-worker': {
    steps: ['process-channel-job'],
    timeoutSeconds: 60,
    writes: ['channelThreads', 'channelHealth'],
  },
  'slack-receiver': {
    routes: ['slack'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['incidents', 'slackAccounts'],
    appends: ['vetoes'],
  },
  websocket: {
    steps: ['websocket-connect', 'websocket-disconnect', 'websocket-default'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: ['tickets', 'sockets', 'connections'],
  },
  'alert-consumer': {
    steps: ['open-incident'],
    // One delivery can open hundreds of incidents, each in its own transaction.
    timeoutSeconds: 300,
    writes: ['incidents', 'fingerprints', 'correlationKeys', 'suppressedAlerts', 'deadLetters'],
    aws: 'alarms',
  },
  workflow: {
    steps: [
      'triage-incident',
      'diagnose-incident',
      'close-incident',
      'escalate-incident',
      'wait-for-approval',
      'read-decision',
      'observe-outcome',
      'learn',
      'close-remediation',
      'run-self-test',
    ],
    timeoutSeconds: 110,
    writes: ['incidents', 'fingerprints', 'correlationKeys', 'learning', 'llmTurns'],
    appends: ['suspensions'],
    taskTokens: 'encrypt',
  },
  'policy-evaluator': {
    steps: ['evaluate-policy'],
    timeoutSeconds: 110,
    writes: ['incidents'],
    // It can sign a plan, so deleting what has expired gives it no further power.
    deletes: ['vetoes', 'suspensions', 'startMarks'],
  },
  'cluster-reader': {
    steps: [
      'collect-evidence',
      'check-diagnosis',
      'check-temporary-change',
      'prepare-conversation',
      'apply-answer',
      'plan-remediation',
      'replan',
      'prove-edit',
      'record-reported-fix',
      'revalidate-preconditions',
      'watch-user-steps',
    ],
    timeoutSeconds: 290,
    writes: ['incidents', 'locks', 'sharedReads', 'learning', 'history', 'scanUsage', 'llmTurns', 'sentRequests'],
    appends: ['vetoes', 'suspensions'],
    clusterIdentity: 'reader',
    secrets: 'repositories',
    connections: 'forwarded',
  },
  // It runs programs on untrusted sources, so its role may only write its log.
  renderer: { timeoutSeconds: 30, reads: [], writes: [] },
  'change-recorder': {
    steps: ['record-changes'],
    timeoutSeconds: 110,
    // The stored evidence sources, which measure releases, are beside the connections.
    reads: ['history', 'settings', 'tenants', 'projects', 'namedConnections'],
    writes: ['history'],
    clusterIdentity: 'reader',
  },
  // Connection credentials may allow writes, so they are kept from every function that reads evidence.
  verifier: {
    steps: ['verify-recovery'],
    timeoutSeconds: 290,
    writes: ['incidents', 'scanUsage', 'sentRequests'],
    appends: ['suspensions'],
    clusterIdentity: 'reader',
    connections: 'forwarded',
  },
  'knowledge-reader': {
    steps: ['retrieve-knowledge', 'complete-knowledge'],
    timeoutSeconds: 55,
    writes: ['incidents'],
    knowledge: 'read',
  },
  'knowledge-worker': {
    steps: ['process-knowledge-job'],
    timeoutSeconds: 900,
    writes: ['documents', 'chunkTexts', 'contentHashes', 'knowledgeJobs', 'uploadUsage', 'embeddingRun'],
    knowledge: 'write',
  },
  'llm-triage': {
    steps: ['reflect', 'suggest-edit'],
    timeoutSeconds: 110,
    writes: llmPartitions,
    unusedActions: ['s3:PutObject'],
  },
  'llm-investigator': {
    steps: ['converse'],
    timeoutSeconds: 590,
    writes: [...llmPartitions, 'scanUsage'],
    clusterIdentity: 'reader',
    secrets: 'read-tokens',
    knowledge: 'read',
    unusedActions: ['s3:PutObject'],
  },
  'llm-worker': {
    steps: ['process-llm-job'],
    timeoutSeconds: 300,
    writes: [...llmPartitions, 'scanUsage'],
    clusterIdentity: 'reader',
    secrets: 'read-tokens',
    knowledge: 'read',
    unusedActions: ['s3:PutObject'],
  },
  'probe-worker': {
    steps: ['process-probe-job'],
    timeoutSeconds: 300,
    reads: [
      'manifests',
      'schedules',
      'probeRuns',
      'enhancements',
      'settings',
      'tenants',
      'retentionCursor',
      'killSwitch',
      'sentRequests',
    ],
    writes: ['schedules', 'probeRuns', 'enhancements', 'sentRequests'],
    unusedActions: ['s3:GetObject', 's3:ListBucket'],
  },
  'dry-run': {
    steps: ['dry-run-plan'],
    timeoutSeconds: 110,
    writes: ['incidents'],
    clusterIdentity: 'dryRun',
    unusedActions: ['secretsmanager:GetSecretValue'],
  },
  executor: {
    steps: ['execute-plan', 'roll-back', 'run-final-steps'],
    connections: 'direct',
    timeoutSeconds: 110,
    writes: ['incidents', 'executions', 'history'],
    appends: ['startMarks', 'suspensions'],
    clusterIdentity: 'executor',
    secrets: 'repositories',
  },
  'stream-consumer': {
    steps: ['deliver-outbox', 'publish-event', 'send-hello'],
    timeoutSeconds: 60,
    writes: ['incidents', 'sockets', 'connections', 'knowledgeJobs', 'llmResults', 'runbooks'],
    unusedActions: uploadConsumerActions,
    secrets: 'link-key',
    taskTokens: 'decrypt',
  },
  // It only hashes entries, and interprets none of their content.
  'audit-signer': {
    steps: ['sign-audit-head'],
    timeoutSeconds: 60,
    reads: ['incidents', 'signedHeads'],
    writes: ['signedHeads'],
  },
  sweeper: {
    steps: ['sweep'],
    aws: 'alarms',
    timeoutSeconds: 300,
    writes: [
      'incidents',
      'fingerprints',
      'correlationKeys',
      'silences',
      'suppressedAlerts',
      'tickets',
      'auditAnchor',
      'retentionCursor',
      'documents',
      'history',
      'idempotencyKeys',
      'schedules',
      'probeRuns',
      'runbooks',
      'knowledgeJobs',
      'llmResults',
      'llmTurns',
      'dataFormat',
    ],
    deletes: [
      'executions',
      'sharedReads',
      'reports',
      'deadLetters',
      'locks',
      'learning',
      'channelThreads',
      'scanUsage',
      'llmBudget',
      'privateThreads',
      'sentRequests',
    ],
    unusedActions: uploadConsumerActions,
    secrets: 'link-key',
    taskTokens: 'decrypt',
  },
  'workflow-failure': {
    steps: ['handle-failed-execution'],
    timeoutSeconds: 60,
    writes: ['incidents'],
    unusedActions: ['states:StartExecution', 'states:SendTaskSuccess'],
  },
  // It has no trigger: `npm run aws -- add-owner` invokes it.
  'create-user': {
    steps: ['add-user'],
    timeoutSeconds: apiTimeoutSeconds,
    writes: [...userPartitions, 'dataFormat'],
  },
  // Only CloudFormation invokes it. It may write any record, but has no key with which to sign one.
  migrator: {
    ports: ['workflows'],
    timeoutSeconds: 900,
    writes: [],
    unusedActions: ['states:StartExecution', 'states:SendTaskSuccess'],
  },
  // Only CloudFormation and operators invoke it. It applies the document in its own layer, and takes none from its caller.
  provisioner: {
    ports: provisioningPorts,
    timeoutSeconds: 900,
    writes: [
      ...userPartitions,
      'dataFormat',
      'provisioned',
      'settings',
      'projects',
      'webhooks',
      'channels',
      'channelHealth',
      'namedConnections',
      'repositories',
      'runbooks',
      'activeRunbooks',
      'manifests',
      'schedules',
      'silences',
      'notes',
    ],
    secrets: ['webhooks', 'repositories'],
  },
} satisfies Record<string, FunctionSpec>;

/** A function's name without the stack prefix. */
export type FunctionId = keyof typeof specs;
const assignedGroups = Object.values<FunctionSpec>(specs).flatMap((spec) => spec.routes ?? []);
const deployedGroups = new Set(allRoutes.filter(({ only }) => only === undefined).map(({ group }) => group));
/** The Lambda functions, grouped by privilege. Each has an entry point at `functions/<id>.ts`. */
export const functionSpecs = Object.fromEntries(
  Object.entries<FunctionSpec>({
    ...specs,
    api: { ...specs.api, routes: [...deployedGroups].filter((group) => !assignedGroups.includes(group)) },
  }).map(([id, spec]) => [id, withCircuits(spec)]),
) as Readonly<Record<FunctionId, FunctionSpec>>;
export const functionIds = Object.keys(specs) as FunctionId[];

/** Returns the ports used by any of a function's handlers. */
export const getFunctionPorts = (id: FunctionId): PortName[] => listPorts(functionSpecs[id]);

function listPorts({ routes = [], steps = [], ports = [] }: FunctionSpec): PortName[] {
  const wired = [...routes.flatMap((group) => routeWiring[group]), ...steps.flatMap((step) => stepWiring[step])];
  return [...new Set([...wired, ...ports])];
}

/** A function that calls external systems shares its circuits with the others. */
function withCircuits(spec: FunctionSpec): FunctionSpec {
  const ports = listPorts(spec);
  if (!bulkheadPorts.some((port) => ports.includes(port))) return spec;
  return { ...spec, ...(spec.reads && { reads: [...spec.reads, 'circuits'] }), writes: [...spec.writes, 'circuits'] };
}

/**
 * Returns the function that runs a step or route group.
 *
 * @throws Error if it is not assigned to one.
 */
export function findFunction(handler: StepId | RouteGroup): FunctionId {
  const found = functionIds.find((id) => {
    const { routes = [], steps = [] } = functionSpecs[id];
    return [...routes, ...steps].includes(handler);
  });
  if (found === undefined)
    throw new Error(`No Lambda function runs ${handler}. Add it to lib/lambda/function-specs.ts.`);
  return found;
}
