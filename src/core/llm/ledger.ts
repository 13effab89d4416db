import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { LlmSettings } from '../../contracts/config/llm.ts';
import type {
  Demotion,
  LlmCall,
  LlmCharge,
  LlmCounter,
  LlmFailure,
  LlmHealth,
  Refusal,
} from '../../contracts/llm/call.ts';
import { isRecording } from '../../shared/llm/recording.ts';
import type { Key, Store } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { addCharges, addTotals, checkBudget, emptyCounter, noCharge } from './cost.ts';

/** A call record. `seq` is assigned when it is first saved. */
export type CallDraft = Omit<LlmCall, 'seq'> & { seq?: number };
type SaveResult = { ok: true; call: LlmCall } | { ok: false; failure: LlmFailure };

/** All calls of a tenant update the same daily counter, so conflicts are common during an alert storm. */
const maxAttempts = 100;
const maxRefusals = 100;

/**
 * Saves a call record and applies the change in its charge to the usage counters, in one transaction. The counters
 * therefore always equal the sum of the records. A call belongs to the day on which it started.
 *
 * @param budget - If given, nothing is saved unless the change fits.
 * @throws MendgateError `Contended` if every attempt conflicts.
 */
export async function saveCall(store: Store, draft: CallDraft, budget?: LlmSettings['budget']): Promise<SaveResult> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    if (attempt > 0) await store.backOff?.(attempt);
    try {
      const result = await trySaveCall(store, draft, budget);
      if (result !== undefined) return result;
    } catch (error) {
      if (!(error instanceof MendgateError && error.code === 'Contended')) throw error;
    }
  }
  throw new MendgateError('Contended', 'too many concurrent updates to the LLM budget', 'Wait and retry.');
}

async function trySaveCall(
  store: Store,
  draft: CallDraft,
  budget?: LlmSettings['budget'],
): Promise<SaveResult | undefined> {
  const { tenant, incident, tier } = draft;
  const day = draft.at.slice(0, 10);
  const [previous, perIncident, perDay, share] = await Promise.all([
    draft.seq === undefined ? undefined : loadItem(store, schemas.llmCall, keys.llmCall(tenant, incident, draft.seq)),
    loadCounter(store, keys.llmIncidentUsage(tenant, incident)),
    loadCounter(store, keys.llmDayUsage(tenant, day)),
    loadCounter(store, keys.llmShare(tenant, day, incident)),
  ]);
  const change = { ...addCharges(draft, previous?.value ?? noCharge, -1), calls: previous === undefined ? 1 : 0 };
  const failure = budget && checkBudget(budget, { perIncident: perIncident.value, perDay: perDay.value }, change);
  if (failure !== undefined) return { ok: false, failure };
  const call = { ...draft, seq: draft.seq ?? countCalls(perIncident.value) + 1 };
  // The incident's counter numbers its calls. The other two are reported as usage, which a recording does not cause.
  const counters = isRecording(draft.model) ? [perIncident] : [perIncident, perDay, share];
  const { ok } = await store.write([
    upsertItem(schemas.llmCall, keys.llmCall(tenant, incident, call.seq), previous, call),
    ...counters.map(({ key, stored, value }) =>
      upsertItem(schemas.llmCounter, key, stored, { ...value, [tier]: addTotals(value[tier], change) }),
    ),
  ]);
  return ok ? { ok, call } : undefined;
}

/** Says why the budget would not cover a further charge now, if it would not. It reserves nothing. */
export async function checkCharge(
  store: Store,
  { tenant, incident, at }: Pick<LlmCall, 'tenant' | 'incident' | 'at'>,
  budget: LlmSettings['budget'],
  charge: LlmCharge,
): Promise<LlmFailure | undefined> {
  const [perIncident, perDay] = await Promise.all([
    loadCounter(store, keys.llmIncidentUsage(tenant, incident)),
    loadCounter(store, keys.llmDayUsage(tenant, at.slice(0, 10))),
  ]);
  return checkBudget(budget, { perIncident: perIncident.value, perDay: perDay.value }, charge);
}

const countCalls = ({ cheap, strong }: LlmCounter) => cheap.calls + strong.calls;

async function loadCounter(store: Store, key: Key) {
  const stored = await loadItem(store, schemas.llmCounter, key);
  return { key, stored, value: stored?.value ?? emptyCounter };
}

/** Records whether the provider answered, for the health endpoint. Writes only if the status has changed. */
export async function saveHealth(store: Store, status: LlmHealth['status']): Promise<void> {
  const stored = await loadItem(store, schemas.llmHealth, keys.llmHealth());
  if (stored?.value.status === status) return;
  // A conflict means that a concurrent call has recorded an equally recent status.
  await store.write([upsertItem(schemas.llmHealth, keys.llmHealth(), stored, { ...stored?.value, status })]);
}

/** Lists the models that have failed lately. All functions and tenants share this list, as they share the provider. */
export async function loadDemotions(store: Store, now: Instant): Promise<Demotion[]> {
  const stored = await loadItem(store, schemas.llmHealth, keys.llmHealth());
  return (stored?.value.demotions ?? []).filter(({ until }) => until > now);
}

/** Adds models to that list, and removes one that has answered. */
export function saveDemotions(store: Store, added: readonly Demotion[], restored?: string): Promise<void> {
  const replaced = [restored, ...added.map(({ model }) => model)];
  return updateHealth(store, ({ demotions = [] }) => ({
    demotions: [...demotions.filter(({ model }) => !replaced.includes(model)), ...added],
  }));
}

/** Lists the prompts that models have refused lately. */
export async function loadRefusals(store: Store, now: Instant): Promise<Refusal[]> {
  const stored = await loadItem(store, schemas.llmHealth, keys.llmHealth());
  return (stored?.value.refusals ?? []).filter(({ until }) => until > now);
}

/** Adds a prompt to that list, which keeps only the latest ones. */
export const saveRefusal = (store: Store, refusal: Refusal): Promise<void> =>
  updateHealth(store, ({ refusals = [] }) => ({ refusals: [...refusals, refusal].slice(-maxRefusals) }));

/** A lost update only costs one more failed request. */
async function updateHealth(store: Store, change: (health: LlmHealth) => Partial<LlmHealth>): Promise<void> {
  try {
    const stored = await loadItem(store, schemas.llmHealth, keys.llmHealth());
    const health = stored?.value ?? { status: 'ok' };
    await store.write([upsertItem(schemas.llmHealth, keys.llmHealth(), stored, { ...health, ...change(health) })]);
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
  }
}
