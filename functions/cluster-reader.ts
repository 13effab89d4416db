import { collectEvidence } from '../src/core/steps/collect-evidence.ts';
import { planRemediation } from '../src/core/steps/plan-remediation.ts';
import { replan } from '../src/core/steps/replan.ts';
import { revalidatePreconditions } from '../src/core/steps/revalidate-preconditions.ts';
import { verifyRecovery } from '../src/core/steps/verify-recovery.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { objects } from '../src/runtime/aws/ports/s3.ts';

/** Runs the workflow steps that read from a cluster. */
export const handler = createStepHandler(
  [collectEvidence, planRemediation, replan, revalidatePreconditions, verifyRecovery],
  {
    store,
    objects,
    clusters,
    settings,
  },
);
