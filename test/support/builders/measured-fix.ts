// Runs the real readers and the assessment on the sources that a test supplies, without a server or a workflow.

import type { Alert } from '../../../src/contracts/alerts/alert.ts';
import type { AlertQueryResult } from '../../../src/contracts/alerts/query.ts';
import type { Instant } from '../../../src/contracts/common/time.ts';
import type { RecoverySettings } from '../../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../src/contracts/diagnosis/diagnosis.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Plan, Target } from '../../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../../src/contracts/remediation/remediation.ts';
import type { Verification } from '../../../src/contracts/remediation/verification.ts';
import type { QueryContext } from '../../../src/core/diagnosis/collect/run-queries.ts';
import { checkPrecondition } from '../../../src/core/execution/precondition-checks.ts';
import { type CheckContext, createCheckContext } from '../../../src/core/execution/verification/context.ts';
import {
  checkRecovery,
  measureAfterVerdict,
  startVerification,
} from '../../../src/core/execution/verification/measure.ts';
import { assessRelapse } from '../../../src/core/execution/verification/relapse.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import type { Prober } from '../../../src/core/platform/ports/probes.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { collectionSettings } from '../../../tools/score/diagnosis/dataset.ts';
import { createModelStore } from '../port-contracts/store/model.ts';

/** What can be read at one time. */
export interface Moment {
  at: Instant;
  cluster?: QueryContext['cluster'];
  source?: Partial<EvidenceClient> | undefined;
  aws?: ClusterStateRecord;
  prober?: Partial<Prober>;
}

/** The circumstances of a fix. */
export interface FixOptions {
  settings?: RecoverySettings;
  diagnosis?: Partial<Incident['diagnosis']>;
  /** The incident's alert. With `query`, it comes from a monitoring system and keeps firing. */
  alert?: Partial<Alert> & { query?: AlertQueryResult };
}

export const recoverySettings: RecoverySettings = {
  stabilityWindowSeconds: 60,
  minRequests: 45,
  checkIntervalSeconds: 5,
  deadlineSeconds: 600,
};
const incident = { tenant: 'default', id: 'i1' };

/** Builds what verification needs of a plan that changes a pod template. */
export function buildTemplatePlan(target: Target, fields: Partial<Plan> = {}): Plan {
  const path = '/spec/template/spec/containers/0/image';
  const step = {
    type: 'kubernetes.patch',
    ref: target,
    effect: 'reversible',
    changes: [{ path, before: 'app:1', after: 'app:2' }],
    patch: [{ op: 'replace', path, value: 'app:2' }],
  };
  const action = { id: 'workload.set-image', params: {} };
  const verification = { type: 'kubernetes' };
  return { target, action, steps: [step], preconditions: [], evidence: [], verification, ...fields } as unknown as Plan;
}

/** Builds such a plan for a finding. */
export const buildFindingPlan = ({ analyzer, version, object, cause, facts }: AnalysisResult): Plan =>
  buildTemplatePlan(object, { preconditions: [{ analyzer, version, object, cause: cause.id, facts }] });

/** Measures the moment before a fix. Each `check` then measures a later moment, and counts as being on time. */
export async function measureFix(plan: Plan, before: Moment, options: FixOptions = {}) {
  const { settings = recoverySettings, alert, diagnosis } = options;
  const diagnosed = { ...incident, diagnosis } as Incident;
  const store = createModelStore();
  if (alert) await storeAlert(store, alert, before.at);
  const ids = { id: 'p1', tenant: incident.tenant, incident: incident.id };
  const proposal = { ...ids, plan, createdAt: before.at, ...(before.cluster && { cluster: 'test' }) } as Proposal;
  const sections: Record<string, object> = {
    diagnosis: collectionSettings,
    recovery: settings,
    probes: { verify: [] },
  };

  function toContext({ at, cluster, source, aws, prober }: Moment): CheckContext {
    const ports = {
      store,
      prober,
      clock: { now: () => at },
      clusters: { open: async () => cluster },
      evidence: { open: async () => (source ? [{ name: 'metrics', ...source }] : []) },
      settings: { read: async (_tenant: string, section: string) => ({ value: sections[section] }) },
    } as unknown as CheckContext['ports'];
    return { ...createCheckContext(ports, proposal, at), ...(aws && { readAwsState: async () => aws }) };
  }

  // As in the workflow, the baseline shares its reads with the last check of the preconditions.
  const start = toContext(before);
  if (before.cluster) for (const precondition of plan.preconditions) await checkPrecondition(precondition, start);
  let verification = await startVerification(start, diagnosed, settings);
  return {
    started: verification,
    async check(moment: Moment): Promise<Verification> {
      const previous = { ...verification, nextCheckAt: moment.at };
      verification = await checkRecovery(toContext(moment), diagnosed, previous, settings);
      return verification;
    },
    /** Measures as the watch after a recovery does, and says whether the fault is back. */
    async watch(moment: Moment): Promise<boolean> {
      verification = await measureAfterVerdict(
        toContext(moment),
        diagnosed,
        { ...verification, nextCheckAt: moment.at },
        settings,
      );
      return assessRelapse(verification) !== undefined;
    },
  };
}

async function storeAlert(store: Store, { query, ...fields }: NonNullable<FixOptions['alert']>, at: Instant) {
  const [id, title] = ['a1', 'Requests fail'];
  const source = query ? 'alertmanager' : 'manual';
  const alert = { source, senderId: id, status: 'firing', title, labels: {}, ...fields } as Alert;
  const record = { id, alert, fingerprint: id, receivedAt: at, raw: '', contentType: 'application/json' };
  const alertQueries = query && [{ alert: id, title, result: query }];
  const evidence = { id, from: 'test', at, unit: 'shop', sha256: '', bytes: 0, alertQueries };
  await store.write([
    createItem(schemas.alert, keys.alert(incident.tenant, incident.id, id), record),
    createItem(schemas.evidence, keys.evidence(incident.tenant, incident.id, id), evidence),
  ]);
}
