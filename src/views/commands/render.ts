import type { ObjectRef } from '../../contracts/kubernetes/core.ts';
import { hasRollback, type PlanStep } from '../../contracts/remediation/step.ts';
import { renderAwsStep } from './aws.ts';
import { renderRequest } from './connections.ts';
import { renderDockerStep } from './docker.ts';
import { renderHelmChange } from './helm.ts';
import { getManager, renderKubernetesStep, renderRelease } from './kubernetes.ts';
import type { CommandLocation } from './location.ts';
import { renderProgram } from './programs.ts';
import { chain } from './shell.ts';

/**
 * Renders what a user pastes into bash or zsh to run a step or to undo it. It can have several lines. The step may be
 * redacted: a command never writes a placeholder.
 *
 * @returns Undefined if the step has no command, or no undo.
 */
export function renderCommand(
  step: PlanStep,
  direction: 'forward' | 'rollback',
  location: CommandLocation,
): string | undefined {
  if (step.type === 'command') {
    const command = direction === 'forward' ? step.command : step.undo;
    const text = command && renderProgram(command, step.ref, location);
    if (text && step.appliedBy !== undefined && command.program === 'kubectl')
      return chain(text, renderRelease(step.ref as ObjectRef, location, getManager({}, command.args[0] ?? '')));
    // A read has no warning, and its author can make it print an escape sequence, which can replace the user's clipboard.
    return text && step.effect === 'read_only' ? `(set -o pipefail; ${text} 2>&1 | cat -v)` : text;
  }
  if (direction === 'rollback' && !hasRollback(step)) return undefined;
  switch (step.type) {
    case 'aws.change':
      return renderAwsStep(step, direction, location);
    case 'docker.change':
      return renderDockerStep(step, direction);
    case 'runbook.step': {
      const [request, connection] =
        direction === 'forward' ? [step.request, step.connection] : [step.rollbackRequest, step.rollbackConnection];
      return request && connection && renderRequest(request, connection);
    }
    case 'git.change':
      return step.helm && renderHelmChange(step.helm, direction, location);
    case 'git.keep':
      return undefined;
    default:
      return renderKubernetesStep(step, direction, location);
  }
}

/** Returns the YAML that a user commits for a Git step without a pull request. It is not a command. */
export const getPatchToCommit = (step: PlanStep): string | undefined =>
  step.type === 'git.change' && step.pullRequest === undefined ? step.patch : undefined;
