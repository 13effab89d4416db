import type { Instant } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import { type Episode, hasFailed } from '../../../contracts/learning/episode.ts';
import { isReleaseAlert } from '../../../contracts/releases/release.ts';
import type { Proposal, Remediation } from '../../../contracts/remediation/remediation.ts';
import { loadEpisodes } from '../../learning/memory.ts';
import { loadTrackRecord } from '../../learning/track-record.ts';
import { changesNotedResource } from '../../notes/lookup.ts';
import { findUnownedTarget } from '../../platform/access/tenancy/plans.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { type Decision, decide } from '../../policy/decide.ts';
import { getProposalFacts } from '../../policy/facts.ts';
import { type DecisionInput, loadRules } from '../../policy/stage.ts';
import { loadRemediations } from '../transitions.ts';

type DecisionPorts = Pick<Ports, 'store' | 'settings'>;

/** Makes the first decision on a proposal, with the current settings. */
export async function decideProposal(
  { store, settings }: DecisionPorts,
  incident: Incident,
  proposal: Proposal,
  now: Instant,
): Promise<Decision> {
  const input = await loadDecisionInput(store, incident, proposal, now);
  return decide(await loadRules(settings, incident.tenant), input);
}

/**
 * Loads what the first decision on a proposal reads.
 *
 * @param isEarlier - Selects the incident's attempts that count, by the time at which they ended.
 */
export async function loadDecisionInput(
  store: Store,
  incident: Incident,
  proposal: Proposal,
  now: Instant,
  isEarlier: (endedAt: Instant | undefined) => boolean = () => true,
): Promise<DecisionInput> {
  const { tenant, id } = incident;
  const facts = getProposalFacts({ incident: { value: incident }, proposal: { value: proposal } });
  const episodes = (await loadEpisodes(store, tenant, id)).filter(({ at }) => isEarlier(at));
  const alerts = await loadItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert);
  const stored = incident.investigation === undefined ? [] : await loadRemediations(store, incident);
  const remediations = stored.map(({ value }) => value).filter(({ endedAt }) => isEarlier(endedAt));
  // An incident keeps the alerts that have resolved, and those do not report the problem of a later release.
  const hasOtherAlert = alerts.some(
    ({ value: { alert, resolvedAt } }) =>
      !isReleaseAlert(alert) && (resolvedAt === undefined || !isEarlier(resolvedAt)),
  );
  const circumstances = {
    incident,
    alerts: alerts.map(({ value }) => value.alert),
    isReleaseOnly: !hasOtherAlert && alerts.some(({ value }) => isReleaseAlert(value.alert)),
    hasFailedFix: hasFailedFix(incident, episodes, remediations),
    lapse: proposal.previousLapse,
    unownedTarget: facts.chosen?.isRequested ? await findUnownedTarget(store, incident, proposal.plan) : undefined,
  };
  const record = await loadTrackRecord(store, proposal, episodes, now);
  return { facts, record, circumstances, hasNote: await changesNotedResource(store, proposal), now };
}

function hasFailedFix(
  { investigation, rejectionsFrom }: Incident,
  episodes: Episode[],
  remediations: Remediation[],
): boolean {
  // Whoever rejected a plan expects to decide on the next one too.
  if (rejectionsFrom || episodes.some(({ decision }) => decision === 'rejected')) return true;
  if (investigation === undefined) return false;
  const harmless = ['pending', 'recovered', 'looks_healthy', 'withdrawn', 'refused', 'expired'];
  return remediations.some(({ outcome }) => !harmless.includes(outcome)) || episodes.some(hasFailed);
}

/** Whether a drafted proposal would wait for a user, or be refused, even if it passed its dry run. */
export async function wouldNeedApproval(
  ports: DecisionPorts,
  incident: Incident,
  proposal: Proposal,
  now: Instant,
): Promise<boolean> {
  const passed = { ok: true, message: '' };
  const dryRun = { at: now, ok: true, methods: [], forward: passed, rollback: passed, warnings: [], limitations: [] };
  return (await decideProposal(ports, incident, { ...proposal, dryRun }, now)).policy.verdict !== 'allow';
}
