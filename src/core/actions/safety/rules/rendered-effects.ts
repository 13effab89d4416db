// What a chart or an overlay changes besides the planned fields. Nobody has chosen those values, or checked them.

import { formatEffect } from '../../../../contracts/gitops/source.ts';
import type { GitStep } from '../../../../contracts/remediation/step.ts';
import { escapeHidden } from '../effects/quoting.ts';
import { confirm, type Objection, type SafetyRule, warn } from '../rule.ts';

function checkStep({ effects = [], equivalent, ref }: GitStep): Objection[] {
  return effects
    .filter(({ isMetadata }) => !isMetadata)
    .flatMap((effect) => {
      const message = `the edit in Git ${escapeHidden(formatEffect(effect)).replace(/^Also/, 'also')}`;
      // The other fields of a revert return to their earlier values too, but a removed object is lost.
      return equivalent.source === 'history' && effect.type !== 'removed'
        ? warn(message)
        : confirm(`${message}. That may run other code, open access, or lose data for good`, ref);
    });
}

/** Asks for a confirmation of each other effect of an edit in Git. */
export const renderedEffects: SafetyRule = {
  id: 'rendered-effects',
  check: ({ plan }) => plan.steps.filter((step) => step.type === 'git.change').flatMap(checkStep),
};
