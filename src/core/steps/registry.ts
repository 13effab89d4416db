import { applyAnswer } from './apply-answer.ts';
import { closeIncident } from './close-incident.ts';
import { closeRemediation } from './close-remediation.ts';
import { collectEvidence } from './collect-evidence.ts';
import { completeKnowledge } from './complete-knowledge.ts';
import { converse } from './converse.ts';
import { diagnoseIncident } from './diagnose-incident.ts';
import { dryRunPlan } from './dry-run-plan.ts';
import { escalateIncident } from './escalate-incident.ts';
import { evaluatePolicyStep } from './evaluate-policy.ts';
import { executePlan } from './execute-plan.ts';
import { learn } from './learn.ts';
import { observeOutcome } from './observe-outcome.ts';
import { planRemediation } from './plan-remediation.ts';
import { prepareConversation } from './prepare-conversation.ts';
import { proveEdit } from './prove-edit.ts';
import { readDecision } from './read-decision.ts';
import { recordReportedFix } from './record-reported-fix.ts';
import { reflect } from './reflect.ts';
import { replan } from './replan.ts';
import { retrieveKnowledge } from './retrieve-knowledge.ts';
import { revalidatePreconditions } from './revalidate-preconditions.ts';
import { rollBack } from './roll-back.ts';
import { runFinalSteps } from './run-final-steps.ts';
import { runSelfTest } from './run-self-test.ts';
import { suggestEdit } from './suggest-edit.ts';
import { triageIncident } from './triage-incident.ts';
import { verifyRecovery } from './verify-recovery.ts';
import { waitForApproval } from './wait-for-approval.ts';
import { watchUserSteps } from './watch-user-steps.ts';

/** The steps that implement the Task states of the state machines. */
export const workflowSteps = [
  triageIncident,
  collectEvidence,
  diagnoseIncident,
  retrieveKnowledge,
  prepareConversation,
  converse,
  applyAnswer,
  planRemediation,
  closeIncident,
  escalateIncident,
  completeKnowledge,
  dryRunPlan,
  evaluatePolicyStep,
  waitForApproval,
  readDecision,
  revalidatePreconditions,
  watchUserSteps,
  replan,
  executePlan,
  verifyRecovery,
  rollBack,
  runFinalSteps,
  observeOutcome,
  reflect,
  suggestEdit,
  proveEdit,
  learn,
  recordReportedFix,
  closeRemediation,
  runSelfTest,
] as const;
