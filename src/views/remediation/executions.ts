import type { ExecutionStep } from '../../contracts/api/executions.ts';

/** Formats a step as `2. Restart` or `Rollback of 2. Restart`. */
export const formatStepTitle = ({ direction, number, title }: ExecutionStep): string =>
  `${direction === 'rollback' ? 'Rollback of ' : ''}${number}. ${title}`;
