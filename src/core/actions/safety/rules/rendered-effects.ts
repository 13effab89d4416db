// What a chart or an overlay changes besides the planned fields. Nobody has chosen those values, or checked them.

import type { RenderedEffect } from '../../../../contracts/gitops/source.ts';
import type { GitStep } from '../../../../contracts/remediation/step.ts';
import { isTrusted, type ValueSource } from '../../../../contracts/remediation/value-source.ts';
import { formatEffect } from '../../../../views/gitops/source.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import { escapeHidden } from '../effects/quoting.ts';
import { confirm, confirmDanger, type Objection, refuse, type SafetyRule, warn } from '../rule.ts';

function checkEffect(effect: RenderedEffect, { ref }: GitStep, sources: readonly ValueSource[]): Objection[] {
  const message = `the edit in Git ${escapeHidden(formatEffect(effect)).replace(/^Also/, 'also')}`;
  if (effect.type === 'removed' && effect.field === undefined)
    return confirmDanger(`${message}, and whatever that holds is lost for good`, ref);
  // The other fields of a revert return to their earlier values too.
  if (sources.every((source) => source === 'history') && effect.type !== 'removed') return warn(message);
  const isHidden = effect.object.startsWith('Secret ') || hasPlaceholder(effect.after ?? '');
  return isHidden && effect.type !== 'removed' && !sources.every(isTrusted)
    ? refuse(`${message}, whose new value an approver could not read`)
    : confirm(`${message}. Mendgate does not know what follows from that`);
}

/** Asks for a confirmation of each other effect of an edit in Git. */
export const renderedEffects: SafetyRule = {
  id: 'rendered-effects',
  check({ plan }) {
    const steps = plan.steps.filter((step) => step.type === 'git.change');
    // One edit makes the changes of several steps, and rendering does not show which of them has an effect.
    const sources = steps.flatMap(({ equivalent: { source, fieldSources = {} } }) => [
      source,
      ...Object.values(fieldSources),
    ]);
    return steps.flatMap((step) =>
      (step.effects ?? [])
        .filter(({ isIncidental }) => !isIncidental)
        .flatMap((effect) => checkEffect(effect, step, sources)),
    );
  },
};
