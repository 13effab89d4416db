import type { Action } from '../action.ts';
import { configurationActions } from './configuration.ts';
import { jobActions } from './jobs.ts';
import { limitActions } from './limits.ts';
import { networkPolicyActions } from './network-policies.ts';
import { nodeActions } from './nodes.ts';
import { routeActions } from './routes.ts';
import { serviceActions } from './services.ts';
import { storageActions } from './storage.ts';

/** The Kubernetes actions that do not edit a workload's own spec. */
export const objectActions: readonly Action[] = [
  ...serviceActions,
  ...routeActions,
  ...networkPolicyActions,
  ...configurationActions,
  ...limitActions,
  ...storageActions,
  ...jobActions,
  ...nodeActions,
];
