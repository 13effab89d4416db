import pMap from 'p-map';
import type {
  PolicyOutcome,
  ReplayPage,
  ReplayRequest,
  Simulation,
  SimulationRequest,
} from '../../../contracts/api/policy.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { Risk } from '../../../contracts/remediation/plan.ts';
import type { Policy, SettingRef } from '../../../contracts/remediation/policy.ts';
import { findAction } from '../../actions/registry.ts';
import { redactAlert } from '../../alerts/parse-delivery.ts';
import { triageAlerts } from '../../alerts/triage/triage.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Item, Store } from '../../platform/ports/storage.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { indexes, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { parseItem, schemas } from '../../platform/store/schemas.ts';
import { evaluatePolicy } from '../../policy/evaluate.ts';
import { getProposalFacts, type PolicyFacts } from '../../policy/facts.ts';
import { applyFreezes } from '../../policy/freezes.ts';
import { listHourlyLimits } from '../../policy/limits.ts';
import { assertValidPolicy, findUnknownValue } from './validate.ts';

type VersionedPolicy = { value: Policy; stamp: SettingRef };

function toDraft(value: Policy, saved: VersionedPolicy): VersionedPolicy {
  assertValidPolicy(value);
  return { value, stamp: { document: 'draft', version: saved.stamp.version + 1, sha256: hashJson(value as Json) } };
}

function getOutcome({ value, stamp }: VersionedPolicy, facts: PolicyFacts, at: Instant): PolicyOutcome {
  const { band, matched, verdict, reason, warning } = applyFreezes(
    evaluatePolicy(value, facts, stamp),
    value,
    facts,
    at,
  );
  return { band, matched, verdict: warning ? 'frozen' : verdict, reason: warning ?? reason };
}

/**
 * Triages an alert and evaluates the policy for an assumed plan whose dry run passed. It reads only settings.
 *
 * @throws MendgateError `InvalidInput` for an invalid draft, or an unknown action or cause.
 */
export async function simulatePolicy(
  { settings, clock }: Pick<Ports, 'settings' | 'clock'>,
  tenant: string,
  request: SimulationRequest,
): Promise<Simulation> {
  const saved = await settings.read(tenant, 'policy');
  const policy = request.policy ? toDraft(request.policy, saved) : saved;
  const { approvals } = (await settings.read(tenant, 'workflow')).value;
  const at = toInstant(toMillis(request.at ?? clock.now()));
  const alert = redactAlert({ ...request.alert, source: 'generic', senderId: '', status: 'firing', labels: {} });
  const triage = triageAlerts([alert], (await settings.read(tenant, 'triage')).value);
  const { cluster, namespace } = alert;
  const target = { cluster, demo: cluster === 'demo', ...(namespace && { namespace }) };
  const outcomes = listAssumedPlans(request.plan).map((plan) => {
    const facts = { ...plan, ...target, severity: triage.severity, hasRollback: true, dryRunPassed: true };
    const outcome = getOutcome(policy, facts, at);
    const needsApproval = outcome.verdict === 'needs_approval' || outcome.verdict === 'frozen';
    const hourlyLimits = listHourlyLimits(policy.value, facts).map(({ name }) => name);
    return { ...outcome, plan, requiredApprovals: needsApproval ? (approvals?.[plan.risk] ?? 1) : 0, hourlyLimits };
  });
  return { at, triage, outcomes: triage.actionable ? outcomes : [] };
}

function listAssumedPlans(given: SimulationRequest['plan'] = {}) {
  const {
    action = '',
    cause = '',
    confidence = 0.9,
    workloads = 1,
    replicas = 1,
    steps = 1,
    irreversible = false,
  } = given;
  const problem =
    (action && findUnknownValue('plan.action', action)) || (cause && findUnknownValue('plan.cause', cause));
  if (problem) throw new MendgateError('InvalidInput', problem, 'List the IDs with `mendgate catalog`.');
  const knownRisk = given.risk ?? findAction(action)?.risk;
  const plan = { action, cause, confidence, workloads, replicas, steps, irreversible };
  return (knownRisk ? [knownRisk] : Risk.options).map((risk) => ({ ...plan, risk }));
}

/**
 * Evaluates the saved policy and a draft for the plans of one page of incidents, each at the time that it was made.
 *
 * @throws MendgateError `InvalidInput` for an invalid draft.
 */
export async function replayPolicy(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  tenant: string,
  { policy, limit, cursor }: ReplayRequest,
): Promise<ReplayPage> {
  const saved = await settings.read(tenant, 'policy');
  const draft = toDraft(policy, saved);
  const page = await store.queryIndex({
    list: indexes.incidents(tenant),
    newestFirst: true,
    limit,
    ...(cursor && { cursor }),
  });
  const plans = (await pMap(page.items, (item) => loadEvaluatedPlans(store, item), { concurrency: 25 })).flat();
  const changes: ReplayPage['changes'] = [];
  const starts: ReplayPage['starts'] = [];
  const matched = new Set<string>();
  for (const { proposal, facts } of plans) {
    const { incident, plan, status, createdAt: at } = proposal;
    const before = getOutcome(saved, facts, at);
    const after = getOutcome(draft, facts, at);
    matched.add(after.matched);
    if (before.verdict !== after.verdict || before.band !== after.band)
      changes.push({ incident, title: plan.title, at, before, after });
    if (after.verdict === 'allow' || (after.verdict === 'needs_approval' && status === 'executed'))
      starts.push(...listHourlyLimits(policy, facts).map(({ name }) => ({ limit: name, at })));
  }
  return {
    incidents: page.items.length,
    plans: plans.length,
    changes,
    starts,
    matched: [...matched],
    cursor: page.cursor ?? null,
  };
}

async function loadEvaluatedPlans(store: Store, item: Item) {
  const incident = parseItem(schemas.incident, item);
  const proposals = await loadItems(store, schemas.proposal, item.pk, prefixes.proposal);
  return proposals
    .filter(({ value }) => value.policy !== undefined)
    .map((proposal) => ({ proposal: proposal.value, facts: getProposalFacts({ incident, proposal }) }));
}
