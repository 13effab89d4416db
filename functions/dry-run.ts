import { dryRunPlan } from '../src/core/steps/dry-run-plan.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { connectors } from '../src/runtime/aws/ports/connectors.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { docker } from '../src/runtime/aws/ports/probes.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { inventory } from '../src/runtime/aws/ports/system.ts';
import { withSelfTest } from '../src/runtime/aws/self-test/check.ts';
import { checkCluster } from '../src/runtime/aws/self-test/cluster.ts';

const handleEvent = createStepHandler([dryRunPlan], {
  store,
  settings,
  clusters,
  secrets,
  git,
  parser,
  aws,
  docker,
  connectors,
  inventory,
});

/** Validates a plan with a server-side dry run. */
export const handler = withSelfTest(checkCluster('dryRun'), { clusters }, handleEvent);
