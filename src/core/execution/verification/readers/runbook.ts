import type { RunbookVerification } from '../../../../contracts/remediation/plan.ts';
import { normalizeLine } from '../../../../text/text.ts';
import { prepareCommand } from '../../../planning/runbooks/commands/prepare.ts';
import { assessResponse } from '../../../planning/runbooks/commands/response.ts';
import type { Variables } from '../../../planning/runbooks/template.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import { loadVariables } from '../../operation-records.ts';
import type { CheckContext } from '../context.ts';
import { describeError, type FixRound } from './round.ts';
import { combineStates, recordState, type TargetReading, type TargetState } from './target-state.ts';

/** Runs a runbook's own checks, which only read. They also run before its steps, to see whether they show the problem. */
export async function readRunbookChecks(round: FixRound): Promise<TargetReading | undefined> {
  const { verification, target } = round.proposal.plan;
  if (verification.type !== 'runbook' || verification.checks.length === 0) return undefined;
  const variables = await loadVariables(round.ports.store, round.proposal);
  const states = await Promise.all(
    verification.checks.map((check) =>
      runCheck(check, variables, round).catch(
        (error): TargetState => ({ is: 'unknown', message: describeError(error) }),
      ),
    ),
  );
  // A request on an HTTP connection exercises a service. What a command, a statement or a cloud's API reads is not known.
  const groups = Map.groupBy(states, (_, index) => verification.checks[index]?.connection.type === 'http');
  const indicators = [...groups].map(([isWork, group]) => {
    const name = isWork ? "the runbook's HTTP checks" : "the runbook's checks";
    const definition = { id: name, name, resource: target, kind: 'check', ...(isWork && { isWork }) } as const;
    // A check that uses the output of a step is unknown before the fix, when one that fails is enough to show the problem.
    const failure = round.isBeforeFix ? group.find(({ is }) => is === 'waiting') : undefined;
    return recordState(round, definition, failure ?? combineStates(group));
  });
  return { state: combineStates(states), indicators };
}

async function runCheck(
  check: RunbookVerification['checks'][number],
  variables: Variables,
  { ports, proposal }: CheckContext,
): Promise<TargetState> {
  const { send } = await prepareCommand(ports, proposal, { ...check, isReadOnly: true }, variables);
  const result = await send('check');
  const { is, message: detail } =
    result.is === 'completed' ? assessResponse(check.definition, result.response, variables) : result;
  if (is === 'passed') return { is };
  const message = `"${check.definition.name}": ${normalizeLine(redactText(detail), 1000)}`;
  return is === 'failed' ? { is: 'waiting', message, hasError: true } : { is: 'unknown', message };
}
