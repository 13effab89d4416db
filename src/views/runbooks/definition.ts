import type { RunbookDefinition, RunbookProblem, RunbookStep } from '../../contracts/runbooks/definition.ts';

/** Says what a step does and how it is undone, for the reviewer who confirms it. */
export function describeRunbookStep(step: RunbookStep): string {
  const { run, sql, manual, http, aws, uses, with: params, target, rollback } = step;
  const action = run ?? sql ?? manual ?? JSON.stringify(http ?? aws ?? { uses, with: params, target });
  return rollback ? `${action}\nRollback: ${describeRunbookStep({ name: '', ...rollback })}` : action;
}

/** Lists every command of a runbook under its heading, for a reviewer. */
export function listRunbookSections(definition: RunbookDefinition): [heading: string, steps: RunbookStep[]][] {
  const { prerequisites, steps, verification, onRecovery, onEscalation } = definition;
  const rollback = steps
    .toReversed()
    .flatMap((step) => (step.rollback ? { name: `Undo: ${step.name}`, ...step.rollback } : []));
  return Object.entries<RunbookStep[]>({
    Prerequisites: prerequisites,
    Steps: steps,
    Verification: verification,
    ...(onRecovery && { 'After recovery': onRecovery }),
    ...(onEscalation && { 'After escalation': onEscalation }),
    Rollback: rollback,
  });
}

/** Formats a problem as `line 3, column 5: steps.0.run: message`. */
export const formatRunbookProblem = ({ line, column, path, message }: RunbookProblem): string =>
  `line ${line}, column ${column}: ${path === '' ? '' : `${path}: `}${message}`;
