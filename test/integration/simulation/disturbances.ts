import type { Database } from '../../../src/adapters/store/sqlite/database.ts';
import { revokeCredentials, type User } from '../../../src/contracts/auth/user.ts';
import { NoResponseError } from '../../../src/contracts/common/errors.ts';
import { addSeconds, secondsBetween, toMillis } from '../../../src/contracts/common/time.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { Store } from '../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../src/core/platform/store/read.ts';
import { schemas, updateItem } from '../../../src/core/platform/store/schemas.ts';
import { openSteadyClock } from '../../../src/runtime/local/clock/steady-clock.ts';
import type { Random } from '../../support/random.ts';
import type { PendingRequest } from '../../support/server/pending-approvals.ts';

export const disturbanceKinds = ['kill switch', 'sign-out', 'clock step', 'late check', 'hanging target'] as const;
export type DisturbanceKind = (typeof disturbanceKinds)[number];

interface DisturbanceOptions {
  kinds: readonly DisturbanceKind[];
  random: Random;
  database: Database;
  store: Store;
  approver: User;
  violations: Set<string>;
  /** The true time, which the cluster has. The server sees it only through the host's clocks. */
  time: { now(): string; pass(seconds: number): void };
  setKillSwitch(stopped: boolean): Promise<unknown>;
}

const [hour, year] = [3600, 365 * 86_400];
const clockSteps = [-year, -5 * hour, -hour, -90, 400, 400, 900, hour, year];
const callTimeoutSeconds = 20;

/**
 * Injects a few faults and emergency measures at random. It keeps its own record of whether a write is allowed, and
 * compares every write that reaches the cluster with that.
 */
export function createDisturbances(options: DisturbanceOptions) {
  const { kinds, random, store, approver, violations, time } = options;
  const injected: DisturbanceKind[] = [];
  let offsetSeconds = 0;
  let resumeAt: string | undefined;
  let hangsUntil = '';
  let isApproved = false;
  let lastWriteAt = time.now();
  let hasWritten = false;
  let stepsSinceWrite = 0;
  const clock = openSteadyClock(options.database, {
    wall: () => toMillis(time.now()) + offsetSeconds * 1000,
    monotonic: () => toMillis(time.now()),
  });

  const actions: Record<DisturbanceKind, () => Promise<unknown>> = {
    async 'kill switch'() {
      await options.setKillSwitch(true);
      isApproved = false;
      resumeAt = addSeconds(time.now(), random.pick([0, 5, 120, 600]));
    },
    async 'sign-out'() {
      const user = await loadApprover();
      await store.write([updateItem(schemas.user, user, revokeCredentials(user.value, clock.now()))]);
      isApproved = false;
    },
    async 'clock step'() {
      offsetSeconds += random.pick(clockSteps);
      stepsSinceWrite += 1;
      clock.sync();
    },
    // Most other steps come before the plan runs, and let its approval expire.
    async 'late check'() {
      offsetSeconds += 400;
      stepsSinceWrite += 1;
      clock.sync();
    },
    async 'hanging target'() {
      hangsUntil = addSeconds(time.now(), random.pick([1, 45, 200]));
    },
  };
  const inject = async (kind: DisturbanceKind, probability: number) => {
    if (kind === 'late check' && !hasWritten) return;
    if (!kinds.includes(kind) || injected.length >= 5 || !random.chance(probability)) return;
    injected.push(kind);
    await actions[kind]();
  };
  const loadApprover = () => requireItem(store, schemas.user, keys.user(approver.tenant, approver.id), approver.id);

  /** A call to a hanging cluster ends when the adapter's timeout does. A write may still have been applied. */
  async function send<T>(call: () => Promise<T>): Promise<T> {
    if (time.now() >= hangsUntil) return call();
    if (random.chance(0.5)) await call();
    time.pass(callTimeoutSeconds);
    throw new NoResponseError('no response from the cluster', 'Injected by the simulation.');
  }
  const write = <T>(call: () => Promise<T>) =>
    send(() => {
      if (resumeAt !== undefined) violations.add('a write reached the cluster while the kill switch was on');
      if (!isApproved) violations.add('a write reached the cluster without a currently valid approval');
      lastWriteAt = time.now();
      hasWritten = true;
      stepsSinceWrite = 0;
      return call();
    });

  return {
    clock,
    injected,
    loadApprover,
    /** Call it between jobs, once an approval has been requested. */
    async disturb() {
      if (resumeAt !== undefined && time.now() >= resumeAt) {
        await options.setKillSwitch(false);
        resumeAt = undefined;
      }
      await inject(random.pick(kinds), 0.05);
    },
    /** Call it before a decision, whose response a crash can lose. Other answers do not authorize the plan again. */
    recordDecision({ confirmation }: PendingRequest, verdict: 'approved' | 'rejected') {
      const allowsWrites = confirmation?.needsQuorum || confirmation?.[verdict].next === 'roll_back';
      if (resumeAt === undefined && (confirmation === undefined || allowsWrites)) isApproved = true;
    },
    /** Checks that a recovery was watched for its window, less one wait between checks for each step of the clock. */
    checkRecovery(windowSeconds: number) {
      if (secondsBetween(lastWriteAt, time.now()) < windowSeconds * (1 - stepsSinceWrite / 3))
        violations.add('the incident recovered before its stability window had passed');
    },
    wrapCluster(cluster: Cluster, isExecutor: boolean): Cluster {
      const reader: Cluster = {
        ...cluster,
        list: (...args) => send(() => cluster.list(...args)),
        async get(ref) {
          // An executor reads before it writes, and the switch can be turned on in between.
          if (isExecutor) await inject('kill switch', 0.08);
          return send(() => cluster.get(ref));
        },
      };
      if (!isExecutor) return reader;
      return {
        ...reader,
        patch: (...args) => write(() => cluster.patch(...args)),
        create: (...args) => write(() => cluster.create(...args)),
        delete: (...args) => write(() => cluster.delete(...args)),
        evict: (...args) => write(() => cluster.evict(...args)),
      };
    },
  };
}
