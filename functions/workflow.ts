import { closeIncident } from '../src/core/steps/close-incident.ts';
import { closeRemediation } from '../src/core/steps/close-remediation.ts';
import { diagnoseIncident } from '../src/core/steps/diagnose-incident.ts';
import { escalateIncident } from '../src/core/steps/escalate-incident.ts';
import { learn } from '../src/core/steps/learn.ts';
import { observeOutcome } from '../src/core/steps/observe-outcome.ts';
import { readDecision } from '../src/core/steps/read-decision.ts';
import { runSelfTest } from '../src/core/steps/run-self-test.ts';
import { triageIncident } from '../src/core/steps/triage-incident.ts';
import { waitForApproval } from '../src/core/steps/wait-for-approval.ts';
import { createStepHandler } from '../src/runtime/aws/handlers/steps.ts';
import { settings, store } from '../src/runtime/aws/ports/dynamodb.ts';
import { objects } from '../src/runtime/aws/ports/s3.ts';
import { inventory } from '../src/runtime/aws/ports/system.ts';
import { encryptor } from '../src/runtime/aws/ports/workflows.ts';

/** Runs the workflow steps that need no cluster access. */
export const handler = createStepHandler(
  [
    triageIncident,
    diagnoseIncident,
    closeIncident,
    escalateIncident,
    waitForApproval,
    readDecision,
    observeOutcome,
    learn,
    closeRemediation,
    runSelfTest,
  ],
  { store, settings, objects, inventory, encryptor },
);
