import type { RenderedEffect } from '../../contracts/gitops/source.ts';

/** Formats an effect as one line that needs no heading. */
export function formatEffect({ type, object, field, before, after }: RenderedEffect): string {
  const verb = { added: 'adds', changed: 'changes', removed: 'removes' }[type];
  const subject = field === undefined ? object : `${field} of ${object}`;
  const values = [before, after].filter((value) => value !== undefined).join(' -> ');
  return `Also ${verb} ${subject}${values && `: ${values}`}`;
}
