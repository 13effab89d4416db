// Limits a tenant's concurrent investigations, so that a storm does not spread the provider's quota over all of them.
import { isMoreSevere } from '../../../contracts/alerts/alert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { Incident } from '../../../contracts/incidents/incident.ts';
import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import type { LlmTurn, LlmTurns } from '../../../contracts/llm/turns.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas, upsertItem } from '../../platform/store/schemas.ts';
import type { AgentPause } from './loop.ts';

type TurnPorts = Pick<Ports, 'store' | 'settings' | 'clock'>;
type Applicant = Pick<Incident, 'tenant' | 'id' | 'openedAt'> & { triage?: Pick<LlmTurn, 'severity'> | undefined };

/** How often an investigation waits for its turn, however long the time limit is. Each adds to the workflow's history. */
export const maxPolls = 30;
const minPollSeconds = 5;
/** The step's timeout. After this time, another investigation takes the turn of one that has crashed. */
const leaseSeconds = 600;
/** How late a paused workflow may return and still keep its place. */
const graceSeconds = 30;
/** Keeps the item small, and its writers few. Investigations further back only read it until they are among these. */
const maxWaiting = 50;
const maxAttempts = 10;

/**
 * Runs `work` if the incident has a turn or gets one: the most severe incident first, then the oldest. The incident keeps
 * its turn while `work` is paused, so that throttling does not let more investigations start.
 *
 * @param pauses - How often this investigation has paused so far.
 * @returns A pause until it is the incident's turn, and a result without a finding once it has waited for the time limit.
 */
export async function runInTurn(
  ports: TurnPorts,
  { tenant, id, openedAt, triage }: Applicant,
  pauses: number,
  work: () => Promise<InvestigationResult | AgentPause>,
): Promise<InvestigationResult | AgentPause> {
  const { maxConcurrent, timeLimitSeconds } = (await ports.settings.read(tenant, 'llm')).value.agent;
  const pollSeconds = Math.max(minPollSeconds, Math.ceil(timeLimitSeconds / maxPolls));
  const canWait = pauses * pollSeconds < timeLimitSeconds;
  const createTurn = (seconds: number): LlmTurn => ({
    incident: id,
    ...(triage?.severity && { severity: triage.severity }),
    openedAt,
    until: addSeconds(ports.clock.now(), seconds),
  });
  const isOwn = ({ incident }: LlmTurn) => incident === id;
  const omitOwn = (turns: readonly LlmTurn[]) => turns.filter((turn) => !isOwn(turn));

  const turns = await updateTurns(ports, tenant, ({ running, waiting }) => {
    const others = { running: omitOwn(running), waiting: omitOwn(waiting) };
    const queue = [...others.waiting, createTurn(pollSeconds + graceSeconds)].sort(compareTurns);
    if (running.some(isOwn) || running.length + queue.findIndex(isOwn) < maxConcurrent)
      return { ...others, running: [...others.running, createTurn(leaseSeconds)] };
    return canWait ? { running, waiting: queue.slice(0, maxWaiting) } : others;
  });
  if (!turns?.running.some(isOwn)) {
    if (canWait) return { status: 'paused', retryAfterSeconds: pollSeconds };
    const failure = `other investigations used the model for all of the ${timeLimitSeconds} seconds that this one waited. If the provider's quota allows more than ${maxConcurrent} at once, raise agent.maxConcurrent in the llm setting.`;
    return { status: 'time_limit', failure, steps: [], observations: [], finding: null };
  }

  let keepSeconds: number | undefined;
  try {
    const result = await work();
    if (result.status === 'paused') keepSeconds = result.retryAfterSeconds + graceSeconds;
    return result;
  } finally {
    await updateTurns(ports, tenant, ({ running, waiting }) => ({
      running: running.flatMap((turn) => (!isOwn(turn) ? turn : keepSeconds ? createTurn(keepSeconds) : [])),
      waiting,
    })).catch((error: unknown) => {
      // The result is paid for, so it is used. The lease expires.
      if (!(error instanceof MendgateError)) throw error;
    });
  }
}

const compareTurns = (a: LlmTurn, b: LlmTurn): number =>
  Number(isMoreSevere(b.severity, a.severity)) - Number(isMoreSevere(a.severity, b.severity)) ||
  compareStrings(a.openedAt, b.openedAt) ||
  compareStrings(a.incident, b.incident);

/** Applies a change to the turns that have not expired. Returns undefined if every attempt conflicts. */
async function updateTurns(
  { store, clock }: TurnPorts,
  tenant: string,
  change: (turns: LlmTurns) => LlmTurns,
): Promise<LlmTurns | undefined> {
  const key = keys.llmTurns(tenant);
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    try {
      const stored = await loadItem(store, schemas.llmTurns, key);
      const { running = [], waiting = [] } = stored?.value ?? {};
      const isCurrent = ({ until }: LlmTurn) => until > clock.now();
      const current = { running: running.filter(isCurrent), waiting: waiting.filter(isCurrent) };
      const next = change(current);
      if (isJsonEqual(next, current) || (await store.write([upsertItem(schemas.llmTurns, key, stored, next)])).ok)
        return next;
    } catch (error) {
      if (!(error instanceof MendgateError && error.code === 'Contended')) throw error;
    }
  }
  return undefined;
}
