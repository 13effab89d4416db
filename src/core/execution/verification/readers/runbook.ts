import { normalizeLine } from '../../../../contracts/common/text.ts';
import type { RunbookVerification } from '../../../../contracts/remediation/plan.ts';
import { loadVariables, prepareCommand } from '../../../planning/runbooks/commands/prepare.ts';
import { assessResponse } from '../../../planning/runbooks/commands/response.ts';
import type { Variables } from '../../../planning/runbooks/template.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { CheckContext } from '../context.ts';
import type { Round } from './round.ts';
import { combineStates, recordState, type TargetReading, type TargetState } from './target-state.ts';

/** Runs a runbook's own checks. */
export async function readRunbookChecks(round: Round): Promise<TargetReading | undefined> {
  const { verification, target } = round.proposal.plan;
  if (verification.type !== 'runbook' || verification.checks.length === 0) return undefined;
  // The checks can use the output of the steps, so they cannot run first. Their author says that they show the problem.
  let state: TargetState = {
    is: 'waiting',
    message: 'the checks are not run before the runbook, and count as failing',
  };
  if (!round.isBeforeFix) {
    const variables = await loadVariables(round.ports.store, round.proposal);
    const states = await Promise.all(verification.checks.map((check) => runCheck(check, variables, round)));
    state = combineStates(states);
  }
  const definition = { id: 'runbook checks', name: "the runbook's checks", resource: target, kind: 'check' } as const;
  return { state, indicators: [recordState(round, definition, state)] };
}

async function runCheck(
  check: RunbookVerification['checks'][number],
  variables: Variables,
  { ports, proposal }: CheckContext,
): Promise<TargetState> {
  const { send } = await prepareCommand(ports, proposal, { ...check, isReadOnly: true }, variables);
  const result = await send();
  const { is, message: detail } =
    result.is === 'completed' ? assessResponse(check.definition, result.response, variables) : result;
  if (is === 'passed') return { is };
  const message = `"${check.definition.name}": ${normalizeLine(redactText(detail), 1000)}`;
  return is === 'failed' ? { is: 'waiting', message, hasError: true } : { is: 'unknown', message };
}
