import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Remediation } from '../../contracts/remediation/remediation.ts';
import { isRestartPlan } from '../../contracts/remediation/step.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas } from '../platform/store/schemas.ts';
import { hasExecutableFix } from './relevant-findings.ts';
import { buildNextInvestigation, combine, fromStep, type Transition } from './transitions.ts';

/**
 * After the last matching runbook has failed or was rejected, investigates again to reach the fix that it took precedence over.
 *
 * @returns Undefined if there is no such fix, or if a user requested the runbook.
 */
export async function buildRunbookFallback(
  store: Store,
  stored: Stored<Incident>,
  ended: Remediation,
  now: string,
): Promise<Transition | undefined> {
  const { tenant, incident, runbook, source, outcome } = ended;
  if (source.type !== 'runbook' || runbook === undefined) return undefined;
  const proposal = await loadItem(store, schemas.proposal, keys.proposal(tenant, incident, ended.proposal));
  const hasRestarted = outcome === 'failed' && proposal !== undefined && isRestartPlan(proposal.value.plan);
  if (outcome !== 'rolled_back' && outcome !== 'rejected' && !hasRestarted) return undefined;
  const episode = await loadItem(store, schemas.episode, keys.episode(tenant, incident, ended.proposal));
  if (!proposal?.value.plan.strategy || !episode?.value.learned || !hasExecutableFix(stored.value)) return undefined;
  const writes = [await queueReconciliation(store, { tenant, incident, now })];
  const reason = `runbook ${runbook.name} ${outcome === 'rejected' ? 'was rejected' : 'did not end the failure'}`;
  return combine(
    { writes },
    await buildNextInvestigation(store, stored, { reason }, fromStep('close-remediation', now)),
  );
}
