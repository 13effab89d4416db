import pMap from 'p-map';
import type {
  PolicyOutcome,
  ReplayPage,
  ReplayRequest,
  RulesDraft,
  Simulation,
  SimulationRequest,
} from '../../../contracts/api/policy.ts';
import { isRevertAction, undoActionId } from '../../../contracts/changes/revert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { simulatedClusterId } from '../../../contracts/deployment/simulation.ts';
import { hasCaution } from '../../../contracts/notes/note.ts';
import { Risk } from '../../../contracts/remediation/plan.ts';
import { describePolicy } from '../../../views/remediation/approval-reasons.ts';
import { findAction } from '../../actions/registry.ts';
import { redactAlert } from '../../alerts/parse-delivery.ts';
import { triageAlerts } from '../../alerts/triage/triage.ts';
import { assertValidPolicy, findUnknownValue, reviewDraft } from '../../approvals/policy-review/validate.ts';
import { listNotes } from '../../notes/lookup.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Item, Page, Store } from '../../platform/ports/storage.ts';
import { indexes, prefixes } from '../../platform/store/keys.ts';
import { loadItems } from '../../platform/store/read.ts';
import { parseItem, schemas } from '../../platform/store/schemas.ts';
import { findApprovingRule, findAskingRule } from '../../policy/asking-rules.ts';
import { estimatePolicyCost, maxPolicyCost } from '../../policy/conditions.ts';
import { type Decision, decide } from '../../policy/decide.ts';
import { listHourlyLimits } from '../../policy/limits.ts';
import { type ApprovalRules, loadRules } from '../../policy/stage.ts';
import { loadDecisionInput } from './decide.ts';

/** Limits the evaluation of one page of a replay, during which the server does nothing else. */
const maxPageCost = 4 * maxPolicyCost;

/** A simulation has no incident, so the doubts about one do not apply to it. */
const monitorAssumption =
  'This assumes that a monitor sent the alert and identified its target. The same alert from a user can need approval, with or without a severity.';

function applyDraft(saved: ApprovalRules, { policy, autonomy }: RulesDraft): ApprovalRules {
  if (policy) assertValidPolicy(policy);
  return { ...saved, policy: policy ?? saved.policy, autonomy: autonomy ?? saved.autonomy };
}

function toOutcome({ policy, freeze }: Decision): PolicyOutcome {
  const { band, matched, verdict, reason } = describePolicy(policy);
  if (freeze === undefined || verdict === 'refuse') return { band, matched, verdict, reason };
  return {
    band,
    matched,
    verdict: 'frozen',
    reason: `This plan cannot start while ${freeze}. You can approve it to run later.`,
  };
}

/**
 * Triages a monitor's alert and decides on an assumed plan that passed its dry run and has no track record. It reads only settings and notes.
 *
 * @throws MendgateError `InvalidInput` for an invalid draft, or an unknown action or cause.
 */
export async function simulatePolicy(
  { store, settings, clock }: Pick<Ports, 'store' | 'settings' | 'clock'>,
  tenant: string,
  request: SimulationRequest,
): Promise<Simulation> {
  const rules = applyDraft(await loadRules(settings, tenant), request);
  const at = toInstant(toMillis(request.at ?? clock.now()));
  const alert = redactAlert({ ...request.alert, source: 'generic', senderId: '', status: 'firing', labels: {} });
  const triage = triageAlerts([alert], (await settings.read(tenant, 'triage')).value);
  const { cluster, namespace } = alert;
  const target = {
    cluster,
    name: alert.workload,
    isSimulated: cluster === simulatedClusterId,
    ...(namespace && { namespace }),
  };
  const resource = { kind: '', name: '', ...(namespace && { namespace }) };
  const record = { cluster: cluster ?? '', failing: resource, target: resource, changed: [], successes: 0 };
  const resources = [{ ...resource, name: alert.workload ?? '' }];
  const hasNote = hasCaution(await listNotes(store, { tenant, projects: 'all' }, { cluster, resources }));
  const outcomes = listAssumedPlans(request.plan).map((plan) => {
    const facts = { ...plan, ...target, severity: triage.severity, hasRollback: true, dryRunPassed: true };
    const canEarnAutonomy = !plan.irreversible && !isRevertAction(plan.action) && plan.action !== undoActionId;
    const decision = decide(rules, {
      facts,
      record: { ...record, confidence: plan.confidence, canEarnAutonomy },
      hasNote,
      now: at,
    });
    const { requiredApprovals, notBefore } = decision;
    const hourlyLimits = listHourlyLimits(rules.policy, facts).map(({ name }) => name);
    const outcome = toOutcome(decision);
    const reason = outcome.verdict === 'allow' ? `${outcome.reason} ${monitorAssumption}` : outcome.reason;
    return { ...outcome, reason, plan, requiredApprovals, notBefore, hourlyLimits };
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
 * Decides on the plans of one page of incidents with the saved rules and with a draft. Each plan is decided at the time
 * that it was made, but with today's track record of its fix, because earlier records are not kept. A page has
 * fewer incidents than `limit` if the conditions are complex.
 *
 * @throws MendgateError `InvalidInput` for an invalid draft.
 */
export async function replayPolicy(
  { store, settings, clock, inventory }: Pick<Ports, 'store' | 'settings' | 'clock' | 'inventory'>,
  tenant: string,
  { limit, cursor, ...edits }: ReplayRequest,
): Promise<ReplayPage> {
  const saved = await loadRules(settings, tenant);
  const draft = applyDraft(saved, edits);
  const costPerIncident = estimatePolicyCost(saved.policy) + estimatePolicyCost(draft.policy);
  const page = await store.queryIndex({
    list: indexes.incidents(tenant),
    newestFirst: true,
    limit: Math.min(limit, Math.ceil(maxPageCost / costPerIncident)),
    ...(cursor && { cursor }),
  });
  const shared = shareQueries(store);
  const plans = (
    await pMap(page.items, (item) => loadDecidedPlans(shared, item, clock.now()), { concurrency: 25 })
  ).flat();
  const changes: ReplayPage['changes'] = [];
  const starts: ReplayPage['starts'] = [];
  const matched = new Set<string>();
  const overruled: ReplayPage['overruled'] = [];
  for (const { proposal, input } of plans) {
    const { incident, plan, status, createdAt: at } = proposal;
    const before = toOutcome(decide(saved, input));
    const after = toOutcome(decide(draft, input));
    matched.add(after.matched);
    if (after.verdict !== 'allow') {
      matched.add(findAskingRule(draft.policy, input.facts)?.id ?? after.matched);
      const approving = findApprovingRule(draft.policy, input.facts);
      if (approving) overruled.push({ rule: approving.id, reason: after.reason });
    }
    if (before.verdict !== after.verdict || before.band !== after.band)
      changes.push({ incident, title: plan.title, at, before, after });
    if (after.verdict === 'allow' || (after.verdict === 'needs_approval' && status === 'executed'))
      starts.push(...listHourlyLimits(draft.policy, input.facts).map(({ name }) => ({ limit: name, at })));
  }
  return {
    incidents: page.items.length,
    plans: plans.length,
    changes,
    starts,
    matched: [...matched],
    overruled,
    warnings: cursor ? [] : await reviewDraft({ store, inventory }, tenant, draft),
    cursor: page.cursor ?? null,
  };
}

/** Returns a store that sends each query once, because the plans of a page share most of their strategies. */
function shareQueries(store: Store): Store {
  const pages = new Map<string, Promise<Page>>();
  return {
    ...store,
    query(query) {
      const key = JSON.stringify(query);
      const page = pages.get(key) ?? store.query(query);
      pages.set(key, page);
      return page;
    },
  };
}

async function loadDecidedPlans(store: Store, item: Item, today: Instant) {
  const incident = parseItem(schemas.incident, item).value;
  const stored = await loadItems(store, schemas.proposal, item.pk, prefixes.proposal);
  const decided = stored.map(({ value }) => value).filter(({ policy }) => policy !== undefined);
  return pMap(decided, async (proposal) => {
    const { createdAt } = proposal;
    // The plan's own outcome, and those after it, were not known when it was decided.
    const isEarlier = (endedAt: Instant | undefined) => endedAt !== undefined && endedAt <= createdAt;
    const input = await loadDecisionInput(store, incident, { ...proposal, createdAt: today }, createdAt, isEarlier);
    return { proposal, input };
  });
}
