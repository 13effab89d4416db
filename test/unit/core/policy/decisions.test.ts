// @module-tag slow
// Compares whole decisions with recorded ones. A difference means that stored settings would decide differently after an
// upgrade, so update the record only for an intended change, after you have read each line that differs.
import { expect, test } from 'vitest';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../src/adapters/store/sqlite/store.ts';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { PolicyDecision } from '../../../../src/contracts/remediation/policy.ts';
import { decideProposal } from '../../../../src/core/incidents/proposals/decide.ts';
import { decideAgain } from '../../../../src/core/learning/track-record.ts';
import type { Store } from '../../../../src/core/platform/ports/storage.ts';
import { createSettingsReader } from '../../../../src/core/platform/store/settings.ts';
import { getProposalFacts } from '../../../../src/core/policy/facts.ts';
import { prepareStart } from '../../../../src/core/policy/limits.ts';
import { storeCase } from './generated-cases.ts';

/** The verdict, band, condition and flags, then `o` for an override and `w` for a warning. */
function formatDecision({ verdict, band, matched, flags, overriddenBy, warning }: PolicyDecision): string {
  const bits = [flags.can_auto_apply, flags.requires_approval, flags.notification_required, flags.rollback_required];
  const marks = `${overriddenBy ? 'o' : ''}${warning ? 'w' : ''}`;
  return `${verdict[0]}${band[0]}${matched.slice(0, 2)}${bits.map(Number).join('')}${marks}`;
}

/** The first decision, those before the start and before a step, the quorum, the minutes to wait and what blocks it. */
async function decideCase(store: Store, seed: number): Promise<string> {
  const { config, incident, proposal, now } = await storeCase(store, seed);
  const ports = { store, settings: createSettingsReader(store, config) };
  const facts = getProposalFacts({ incident: { value: incident }, proposal: { value: proposal } });
  const {
    policy: first,
    requiredApprovals: approvals,
    notBefore,
  } = await decideProposal(ports, incident, proposal, now);
  const atStart = await decideAgain(ports, proposal, { facts, now });
  const atStep = await decideAgain(ports, proposal, { facts, now, isRunning: true });
  const start = await prepareStart(store, proposal, { policy: config.policy, facts, now });
  const hold = 'blocked' in start ? start.blocked[0] : start.writes.length;
  const [text, ...later] = [first, atStart, atStep].map(formatDecision);
  const differences = later.map((other) => (other === text ? '=' : other));
  return [text, ...differences, approvals, secondsBetween(now, notBefore) / 60, hold].join(' ');
}

test('6,000 generated plans and settings get their recorded decisions', { timeout: 300_000 }, async () => {
  const store = createSqliteStore(openDatabase(':memory:'));
  const lines = [];
  for (let seed = 1; seed <= 6000; seed++) lines.push(await decideCase(store, seed));
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('../../../fixtures/policy-decisions.txt');
});
