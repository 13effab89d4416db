import { sendsResolveEvent } from '../../../contracts/alerts/alert.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import type { RecoverySettings } from '../../../contracts/config/settings.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { Verification } from '../../../contracts/remediation/remediation.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { incidentPartition, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { schemas } from '../../platform/store/schemas.ts';
import { getEffectTime } from './compare.ts';
import { listExtraProbes } from './probes.ts';
import { getVerifier } from './registry.ts';
import { isInterimCheck } from './schedule.ts';
import { checkAlertQueries } from './symptoms/alert-queries.ts';
import { checkSymptoms, loadAlerts } from './symptoms/check.ts';
import type { CheckContext, Observation } from './verifier.ts';
import { getStabilityWindow, updateVerification } from './verify.ts';

/** Runs a plan's own checks and, if its objects are healthy, those of the incident's symptoms. */
export async function observeRecovery(
  context: CheckContext,
  incident: Incident,
  previous: Verification,
  settings: RecoverySettings,
): Promise<Observation> {
  const { ports, proposal, now } = context;
  const { baseline, startedAt } = previous;
  const spec = proposal.plan.verification;
  try {
    const isInterim = isInterimCheck(previous, settings, now);
    const check = await getVerifier(spec).check(spec, { ...context, baseline, startedAt, isInterim });
    if (check.is !== 'passed' && !(check.is === 'waiting' && check.isReady)) return { check, settings, now };
    const stableSince = getEffectTime(updateVerification({ previous, check, settings, now }), now);
    const alerts = (await loadAlerts(ports.store, proposal)).filter(({ alert }) => sendsResolveEvent(alert));
    const quietSeconds = getStabilityWindow(settings, previous.longestGapSeconds);
    const queries = await checkAlertQueries(context, incident, alerts, { stableSince, quietSeconds });
    const monitors = alerts.map((record) =>
      queries.some(({ alert, isResolved }) => isResolved && alert === record.fingerprint)
        ? { ...record, resolvedAt: record.resolvedAt ?? now }
        : record,
    );
    const found = await checkSymptoms(context, previous, { incident, monitors, settings, stableSince });
    const symptoms = { ...found, statuses: [...queries.map(({ status }) => status), ...found.statuses] };
    const firing = monitors.find(({ resolvedAt, noData }) => resolvedAt === undefined && noData === undefined);
    return {
      check,
      settings,
      now,
      symptoms,
      firingAlert: firing?.alert,
      otherFix: await findOtherFix(context),
      hasBacklog: spec.type === 'kubernetes' && spec.hasBacklog,
      seesPastFailures: spec.type === 'kubernetes' && (await listExtraProbes(context)).length === 0,
      periodSeconds: Math.max(0, ...queries.flatMap(({ periodSeconds }) => periodSeconds ?? [])),
    };
  } catch (thrown) {
    // An error does not show that the fix failed, so it counts as an evidence gap.
    const message = truncateText(redactText(toMendgateError(thrown).message), 1000);
    return { check: { is: 'unknown', message }, settings, now };
  }
}

async function findOtherFix({ ports, proposal }: CheckContext): Promise<Observation['otherFix']> {
  const pk = incidentPartition(proposal.tenant, proposal.incident);
  const others = (await loadItems(ports.store, schemas.remediation, pk, prefixes.remediation))
    .map(({ value }) => value)
    .filter(({ id, outcome }) => id !== proposal.remediation && outcome === 'pending');
  if (others.length === 0) return undefined;
  return others.some(({ blockedSince }) => blockedSince !== undefined) ? 'blocked' : 'pending';
}
