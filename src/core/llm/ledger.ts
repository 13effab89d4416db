import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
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
import { addCharges, addTotals, type Budgets, checkBudget, emptyCounter, noCharge } from './cost.ts';

/** A call record. `seq` is assigned when it is first saved. */
export type CallDraft = Omit<LlmCall, 'seq'> & { seq?: number };
type Payer = Pick<LlmCall, 'tenant' | 'incident' | 'question' | 'at'>;
type SaveResult = { ok: true; call: LlmCall } | { ok: false; failure: LlmFailure };

/** Stands in for an incident's ID in a day's usage by all questions outside incidents. */
export const questionsShareId = 'questions';

/** All calls of a tenant update the same daily counter, so conflicts are common during an alert storm. */
const maxAttempts = 100;
const maxRefusals = 100;

/**
 * Saves a call record and applies the change in its charge to the usage counters, in one transaction. The counters
 * therefore always equal the sum of the records. A call belongs to the day on which it started.
 *
 * @param budgets - If given, nothing is saved unless the change fits.
 * @throws MendgateError `Contended` if every attempt conflicts.
 */
export async function saveCall(store: Store, draft: CallDraft, budgets?: Budgets): Promise<SaveResult> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    if (attempt > 0) await store.backOff?.(attempt);
    try {
      const result = await trySaveCall(store, draft, budgets);
      if (result !== undefined) return result;
    } catch (error) {
      if (!(error instanceof MendgateError && error.code === 'Contended')) throw error;
    }
  }
  throw new MendgateError('Contended', 'too many concurrent updates to the LLM budget', 'Wait and retry.');
}

async function trySaveCall(store: Store, draft: CallDraft, budgets?: Budgets): Promise<SaveResult | undefined> {
  const { tenant, incident, tier, question } = draft;
  const [previous, { counters, own, spending }, share] = await Promise.all([
    draft.seq === undefined ? undefined : loadItem(store, schemas.llmCall, keys.llmCall(tenant, incident, draft.seq)),
    loadSpending(store, draft),
    loadCounter(store, keys.llmShare(tenant, draft.at.slice(0, 10), question ? questionsShareId : incident)),
  ]);
  const change = { ...addCharges(draft, previous?.value ?? noCharge, -1), calls: previous === undefined ? 1 : 0 };
  const failure = budgets && checkBudget(budgets, spending, change);
  if (failure !== undefined) return { ok: false, failure };
  const call = { ...draft, seq: draft.seq ?? countCalls(own.value) + 1 };
  // The incident's counter numbers its calls. The others are reported as usage, which a recording does not cause.
  const changed = isRecording(draft.model) ? [own] : [...counters, share];
  const { ok } = await store.write([
    upsertItem(schemas.llmCall, keys.llmCall(tenant, incident, call.seq), previous, call),
    ...changed.map(({ key, stored, value }) =>
      upsertItem(schemas.llmCounter, key, stored, { ...value, [tier]: addTotals(value[tier], change) }),
    ),
  ]);
  return ok ? { ok, call } : undefined;
}

/** Says why the budget would not cover a further charge now, if it would not. It reserves nothing. */
export const checkCharge = async (
  store: Store,
  payer: Payer,
  budgets: Budgets,
  charge: LlmCharge,
): Promise<LlmFailure | undefined> => checkBudget(budgets, (await loadSpending(store, payer)).spending, charge);

/** Loads the counters that limit a call. `own` is that of the incident or thread. */
async function loadSpending(store: Store, { tenant, incident, at, question }: Payer) {
  const day = at.slice(0, 10);
  const counters = await Promise.all([
    loadCounter(store, keys.llmIncidentUsage(tenant, incident)),
    loadCounter(store, keys.llmDayUsage(tenant, day)),
    question && loadCounter(store, keys.llmQuestionUsage(tenant, incident, question.id)),
    question && loadCounter(store, keys.llmUserUsage(tenant, day, question.by)),
  ]);
  const [own, perDay, perQuestion, perUser] = counters;
  return {
    own,
    counters: counters.filter((counter) => counter !== undefined),
    spending: {
      perIncident: own.value,
      perDay: perDay.value,
      perQuestion: perQuestion?.value,
      perUser: perUser?.value,
    },
  };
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
