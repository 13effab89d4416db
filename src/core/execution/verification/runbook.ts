import { normalizeLine } from '../../../contracts/common/text.ts';
import type { RunbookVerification } from '../../../contracts/remediation/plan.ts';
import { loadVariables, prepareCommand } from '../../planning/runbooks/commands/prepare.ts';
import { assessResponse } from '../../planning/runbooks/commands/response.ts';
import type { Variables } from '../../planning/runbooks/template.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { combineChecks, kubernetesVerifier } from './kubernetes/verifier.ts';
import type { CheckContext, RecoveryCheck, Verifier } from './verifier.ts';

const kubernetes = { type: 'kubernetes' } as const;

/** Requires a runbook's own checks to pass, and the Kubernetes objects that its actions changed to be healthy. */
export const runbookVerifier: Verifier<RunbookVerification> = {
  captureBaseline: async (_, context) =>
    changesCluster(context) ? ((await kubernetesVerifier.captureBaseline?.(kubernetes, context)) ?? null) : null,

  async check({ checks }, context) {
    const variables = await loadVariables(context.ports.store, context.proposal);
    const results = await Promise.all(checks.map((check) => runCheck(check, variables, context)));
    if (changesCluster(context)) results.push(await kubernetesVerifier.check(kubernetes, context));
    if (results.length > 0) return combineChecks(results);
    return {
      is: 'unknown',
      message: 'All steps ran. The runbook has no verification, so review their output',
      isFinal: true,
    };
  },
};

const changesCluster = ({ proposal }: CheckContext): boolean =>
  proposal.plan.steps.some(({ type }) => type.startsWith('kubernetes.'));

async function runCheck(
  check: RunbookVerification['checks'][number],
  variables: Variables,
  { ports, proposal }: CheckContext,
): Promise<RecoveryCheck> {
  const { send } = await prepareCommand(ports, proposal, { ...check, isReadOnly: true }, variables);
  const result = await send();
  const { is, message: detail } =
    result.is === 'completed' ? assessResponse(check.definition, result.response, variables) : result;
  if (is === 'passed') return { is };
  const message = `"${check.definition.name}": ${normalizeLine(redactText(detail), 1000)}`;
  return is === 'failed' ? { is: 'waiting', message, failsAtDeadline: true } : { is: 'unknown', message };
}
