/**
 * The names of all ports. The tables below are the source for IAM policies, for the ports that each handler receives at
 * run time, and for the handler's type.
 */
export const portNames = [
  'clock',
  'ids',
  'store',
  'objects',
  'alerts',
  'workflows',
  'clusters',
  'settings',
  'secrets',
  'encryptor',
  'site',
  'secretWriter',
  'websockets',
  'audit',
  'email',
  'sns',
] as const;
export type PortName = (typeof portNames)[number];

/** The ports that each step uses. */
export const stepWiring = {
  'open-incident': ['store', 'objects', 'settings'],
  'triage-incident': ['store', 'settings'],
  'collect-evidence': ['store', 'objects', 'clusters', 'settings'],
  'diagnose-incident': ['store', 'objects', 'settings'],
  'plan-remediation': ['store', 'clusters', 'settings'],
  'start-remediations': ['store'],
  'close-incident': ['store'],
  'escalate-incident': ['store'],
  'dry-run-plan': ['store', 'clusters'],
  'evaluate-policy': ['store', 'settings'],
  'wait-for-approval': ['store', 'encryptor', 'settings'],
  'read-decision': ['store', 'settings'],
  'revalidate-preconditions': ['store', 'objects', 'clusters', 'settings'],
  'execute-plan': ['store', 'objects', 'clusters'],
  'verify-recovery': ['store', 'clusters', 'settings'],
  'roll-back': ['store', 'clusters'],
  replan: ['store', 'clusters', 'settings'],
  'close-remediation': ['store'],
  'deliver-outbox': ['clock', 'store', 'workflows', 'encryptor', 'settings', 'secrets', 'site', 'email', 'audit'],
  'publish-event': ['clock', 'store', 'websockets', 'audit'],
  'send-hello': ['clock', 'store', 'websockets'],
  'websocket-connect': ['clock', 'store'],
  'websocket-disconnect': ['store'],
  'websocket-default': ['websockets'],
  'handle-failed-execution': ['store', 'workflows'],
  sweep: ['clock', 'store', 'workflows', 'encryptor', 'settings', 'secrets', 'site', 'email', 'audit'],
  'add-user': ['clock', 'store', 'site'],
  'add-webhook': ['clock', 'ids', 'store', 'secretWriter'],
} as const satisfies Record<string, readonly PortName[]>;
export type StepId = keyof typeof stepWiring;

/** The ports that each route group uses. */
export const routeWiring = {
  'receive-webhook': ['clock', 'ids', 'store', 'alerts', 'secrets', 'sns'],
  incidents: ['store', 'objects'],
  approvals: ['store', 'clock'],
  decisions: ['clock', 'store', 'secrets'],
  links: ['clock', 'store', 'secrets'],
  feedback: ['clock', 'store'],
  diagnoses: ['clock', 'ids', 'store', 'clusters', 'settings'],
  proposals: ['store'],
  settings: ['clock', 'store', 'settings'],
  'kill-switch': ['clock', 'store'],
  'dead-letters': ['clock', 'ids', 'store', 'objects', 'alerts'],
  health: ['store'],
  openapi: [],
  config: ['site'],
  me: ['store'],
  users: ['clock', 'ids', 'store', 'site'],
  webhooks: ['clock', 'ids', 'store', 'secretWriter'],
  session: ['clock', 'ids', 'store', 'site'],
  tokens: ['clock', 'ids', 'store'],
  'websocket-tickets': ['clock', 'ids', 'store'],
} as const satisfies Record<string, readonly PortName[]>;
export type RouteGroup = keyof typeof routeWiring;

/** Route groups that exist only in local mode and have no Lambda function. */
export const localOnlyRouteGroups = ['session', 'tokens'] as const satisfies readonly RouteGroup[];
