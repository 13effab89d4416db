import type { Scenario } from '../scenario.ts';
import { containerScenarios } from './containers.ts';
import { controllerScenarios } from './controllers.ts';
import { networkScenarios } from './network.ts';
import { schedulingScenarios } from './scheduling.ts';

/** Every remediation scenario. Those that wait for a backoff or a long stability window come first. */
export const scenarios: readonly Scenario[] = [
  ...controllerScenarios,
  ...containerScenarios,
  ...schedulingScenarios,
  ...networkScenarios,
];
