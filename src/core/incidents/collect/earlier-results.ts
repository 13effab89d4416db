import { likelySuspect, type ReleaseRef, type Suspect } from '../../../contracts/changes/suspect.ts';
import { addSeconds, secondsBetween } from '../../../contracts/common/time.ts';
import {
  type EarlierResults,
  maxEarlierReleases,
  maxOtherFaults,
} from '../../../contracts/diagnosis/earlier-results.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { isHealthyAgain } from '../../../contracts/remediation/remediation.ts';
import { listOtherFaults, type Verification } from '../../../contracts/remediation/verification.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';

/** Loads what an incident's next diagnosis must remember. It is empty before the first diagnosis. */
export async function loadEarlierResults(
  store: Store,
  { tenant, id, openedAt, diagnosis }: Incident,
): Promise<EarlierResults> {
  if (diagnosis === undefined) return { healthyReleases: [] };
  const partition = incidentPartition(tenant, id);
  const findings = await loadItems(store, schemas.finding, partition, prefixes.finding);
  const verifications = await loadItems(store, schemas.verification, partition, prefixes.verification);
  const suspects = findings.flatMap(({ value }) => value.analysis.suspects ?? []);
  const [latest] = verifications
    .map(({ value }) => value)
    .filter(({ isRollback }) => !isRollback)
    .filter(({ verdict }) => isHealthyAgain(verdict))
    .sort((a, b) => secondsBetween(a.checkedAt, b.checkedAt));
  const otherFaults = verifications
    .flatMap(({ value }) => listOtherFaults(value))
    .flatMap(({ resource }) => resource ?? [])
    .slice(-maxOtherFaults);
  return {
    openedAt,
    healthyReleases: toReleases(suspects.filter(({ wasHealthyAfter }) => wasHealthyAfter)),
    recovery: latest && toRecovery(latest, suspects),
    ...(otherFaults.length > 0 && { otherFaults }),
  };
}

const toRecovery = (verification: Verification, suspects: readonly Suspect[]): EarlierResults['recovery'] => ({
  since: addSeconds(verification.checkedAt, -verification.settings.stabilityWindowSeconds),
  workloads: verification.workloads.filter(({ relation }) => relation === 'affected').map(({ object }) => object),
  blamed: toReleases(suspects.filter(({ confidence }) => confidence >= likelySuspect)),
});

function toReleases(suspects: readonly Suspect[]): ReleaseRef[] {
  const releases = suspects.flatMap(({ object, at }) => (at ? { object, at } : []));
  return [...new Map(releases.map((release) => [JSON.stringify(release), release])).values()].slice(
    -maxEarlierReleases,
  );
}
