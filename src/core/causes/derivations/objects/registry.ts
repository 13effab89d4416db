import type { Derivation } from '../../../actions/action.ts';
import { configurationDerivations } from './configuration.ts';
import { jobDerivations } from './jobs.ts';
import { limitDerivations } from './limits.ts';
import { networkPolicyDerivations } from './network-policies.ts';
import { nodeDerivations } from './nodes.ts';
import { routeDerivations } from './routes.ts';
import { serviceDerivations } from './services.ts';
import { storageDerivations } from './storage.ts';

/** The derivations for actions that do not edit a workload's own spec. */
export const objectDerivations: readonly Derivation[] = [
  ...serviceDerivations,
  ...routeDerivations,
  ...networkPolicyDerivations,
  ...configurationDerivations,
  ...limitDerivations,
  ...storageDerivations,
  ...jobDerivations,
  ...nodeDerivations,
];
