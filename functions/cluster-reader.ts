import { applyAnswer } from '../src/core/steps/apply-answer.ts';
import { checkDiagnosis } from '../src/core/steps/check-diagnosis.ts';
import { checkTemporaryChange } from '../src/core/steps/check-temporary-change.ts';
import { collectEvidence } from '../src/core/steps/collect-evidence.ts';
import { planRemediation } from '../src/core/steps/plan-remediation.ts';
import { prepareConversation } from '../src/core/steps/prepare-conversation.ts';
import { proveEdit } from '../src/core/steps/prove-edit.ts';
import { recordReportedFix } from '../src/core/steps/record-reported-fix.ts';
import { replan } from '../src/core/steps/replan.ts';
import { revalidatePreconditions } from '../src/core/steps/revalidate-preconditions.ts';
import { watchUserSteps } from '../src/core/steps/watch-user-steps.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { aws } from '../src/runtime/aws/ports/aws-resources.ts';
import { clusters } from '../src/runtime/aws/ports/clusters.ts';
import { forwardedConnectors } from '../src/runtime/aws/ports/connection-tester.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { evidence } from '../src/runtime/aws/ports/evidence.ts';
import { git } from '../src/runtime/aws/ports/git.ts';
import { parser } from '../src/runtime/aws/ports/parser.ts';
import { docker, prober } from '../src/runtime/aws/ports/probes.ts';
import { renderer } from '../src/runtime/aws/ports/renderer.ts';
import { objects } from '../src/runtime/aws/ports/s3.ts';
import { secrets } from '../src/runtime/aws/ports/secrets.ts';
import { clock, inventory, models, timer } from '../src/runtime/aws/ports/system.ts';
import { withSelfTest } from '../src/runtime/aws/self-test/check.ts';
import { checkCluster } from '../src/runtime/aws/self-test/cluster.ts';

const handleEvent = createStepHandler(
  [
    collectEvidence,
    checkDiagnosis,
    checkTemporaryChange,
    applyAnswer,
    prepareConversation,
    planRemediation,
    replan,
    proveEdit,
    recordReportedFix,
    revalidatePreconditions,
    watchUserSteps,
  ],
  {
    clock,
    timer,
    store,
    objects,
    clusters,
    inventory,
    models,
    secrets,
    git,
    renderer,
    parser,
    aws,
    evidence,
    docker,
    prober,
    connectors: forwardedConnectors,
    settings,
  },
);

/** Runs the workflow steps that read from a cluster. */
export const handler = withSelfTest(checkCluster('reader'), { clusters }, handleEvent);
