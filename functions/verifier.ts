import { verifyRecovery } from '../src/core/steps/verify-recovery.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { forwardedConnectors } from '../src/runtime/aws/ports/connection-tester.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidence } from '../src/runtime/aws/ports/evidence.ts';
import { prober } from '../src/runtime/aws/ports/probes.ts';
import { clock } from '../src/runtime/aws/ports/system.ts';

/** Checks whether an executed plan fixed the problem. */
export const handler = createStepHandler([verifyRecovery], {
  clock,
  store,
  settings,
  clusters,
  aws,
  evidence,
  prober,
  connectors: forwardedConnectors,
});
