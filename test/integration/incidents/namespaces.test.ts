// @module-tag slow
// An incident starts in one namespace. These recordings have their cause, or a part of its evidence, in another.
import { expect, test } from 'vitest';
import { collectClusterState } from '../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { collectionSettings, incidentsFolder } from '../../../tools/score/diagnosis/dataset.ts';
import { loadIncident } from '../../../tools/score/diagnosis/replay.ts';
import { revalidateBothWays } from '../../support/builders/revalidation.ts';

async function investigate(name: string, alerting: string) {
  const [namespace = '', workload] = alerting.split('/');
  const { cluster, incident } = loadIncident(incidentsFolder, name);
  const options = { cluster, source: name, at: incident.evidence.at, settings: collectionSettings };
  const record = await collectClusterState({ ...options, scope: { namespace }, mayFollow: () => true });
  const [finding] = diagnose(record, { alerts: [{ namespace, workload }] }).findings;
  return { options, finding };
}

test.for([
  ['144-admission-webhook-has-no-backend', 'portal/api', 'workload.api-backend-scaled-to-zero', 'policy-webhook'],
  ['211-refunds-stale-password', 'ticketing/refunds', 'workload.authentication-failed', 'refunds'],
  ['214-ticket-db-read-only', 'front/portal', 'database.read-only', 'ticket-db'],
  ['218-cache-service-deleted', 'fleet/timetable', 'service.missing', 'cache'],
  ['226-fares-cpu-throttled', 'front/gateway', 'workload.cpu-throttled', 'fares'],
  ['228-booking-hpa-at-maximum', 'front/portal', 'autoscaler.at-maximum', 'booking'],
  ['232-network-policy-blocks-seats', 'front/portal', 'network-policy.blocks-client', 'pooler-callers'],
  ['233-fleet-egress-blocks-dns', 'fleet/boards', 'network-policy.blocks-dns', 'only-inside'],
] as const)('%s is found from an alert on %s', async ([name, alerting, cause, object]) => {
  expect((await investigate(name, alerting)).finding).toMatchObject({ cause: { id: cause }, object: { name: object } });
});

test.for([
  ['213-gateway-wrong-upstream-port', 'front/gateway'],
  ['255-recorder-outdated-secret', 'media/recorder'],
] as const)('the finding of %s still holds when its plan is about to run', async ([name, alerting]) => {
  const { options, finding } = await investigate(name, alerting);
  const result = finding && (await revalidateBothWays(finding.analysis, options));
  expect(result?.onDemand.is).toBe('valid');
});
